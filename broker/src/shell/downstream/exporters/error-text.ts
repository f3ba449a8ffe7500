/** Turns what an exporter has thrown into a reason for operators. */

/** Errors within errors that are looked at. */
const CAUSES_MAX = 8;

/** Returns an error and those that have caused it, the outermost first. */
export function causesOf(error: unknown): readonly Error[] {
  const found = error instanceof Error ? [error] : [];
  for (const one of found) {
    const inner: readonly unknown[] = one instanceof AggregateError ? [one.cause, ...(one.errors as unknown[])] : [one.cause];
    for (const cause of inner) if (cause instanceof Error && found.length < CAUSES_MAX) found.push(cause);
  }
  return found;
}

/** Returns the message with its causes: `fetch` says only "fetch failed", and a refused connection may have no message at all. */
export function errorText(error: unknown): string {
  let text = '';
  for (const { message } of causesOf(error)) if (!text.includes(message)) text += text === '' ? message : `: ${message}`;
  return text === '' ? String(error) || 'an error without a message' : text;
}
