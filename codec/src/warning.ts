/** Tells of what the codec cannot protect, and must not refuse because released programs do it. */

const warned = new Set<string>();

/** Emits a process warning, once for each code. */
export function warnOnce(code: string, message: string): void {
  if (!warned.has(code)) process.emitWarning(message, { code });
  warned.add(code);
}
