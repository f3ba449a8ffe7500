/** Warnings about definitions that are valid, but may not do what their author expects. */

// This package runs in Node and in browsers, so it is compiled without the global types of either.
declare const process: { emitWarning?(message: string, options: { readonly code: string }): void } | undefined;
declare const console: { warn(message: string): void };

/** Node prints the warning on standard error, unless `--disable-warning` names its code. */
export function warn(code: 'millrace-endless-join' | 'millrace-loop-variables', message: string): void {
  if (typeof process === 'object' && process.emitWarning) process.emitWarning(message, { code });
  else console.warn(`[${code}] ${message}`);
}
