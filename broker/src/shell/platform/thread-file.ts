/** Finds the program of a thread. */

/**
 * Returns the address of a compiled file beside the caller's file. When the sources run as they are (in tests), it is the
 * bundle of the same name, because Node cannot run TypeScript in a thread.
 */
export function threadFile(callerUrl: string, name: string): URL {
  const compiled = callerUrl.endsWith('.ts') ? callerUrl.replace(/\/src\/shell\/[^?]*$/, '/dist/start/') : callerUrl;
  return new URL(`./${name}.js`, compiled);
}
