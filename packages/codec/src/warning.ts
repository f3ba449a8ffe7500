/** Process warnings for cases in which the payload codec cannot protect data, but which do not justify failing the call. */

const warned = new Set<string>();

/** Emits a process warning, once for each code. */
export function warnOnce(code: string, message: string): void {
  if (!warned.has(code)) process.emitWarning(message, { code });
  warned.add(code);
}

export function warnOfFailedMark(cause: unknown): void {
  const problem = `The object store has not taken a mark (${String(cause)}), so a sweep may delete objects that are still needed`;
  warnOnce('MILLRACE_CODEC_NO_MARK', `${problem}. Allow this program to create '.cluster-*' beside the objects`);
}
