/** A sweep asks the cluster which objects are needed, so it must hear of those that a waiting or failed row refers to. */

const REFERENCE = /"object":"([0-9a-f]{32})"/g;
/** `@millrace/codec` keeps there, by the id of an object, a function that marks its store and never rejects. */
const MARKERS = Symbol.for('millrace.codec.outboxMarkers');
let hasWarned = false;

/** Marks the stores of the objects of a new row, and warns once in a process. `variables`: its JSON. */
export async function markStoredValues(variables: string): Promise<void> {
  if (!variables.includes('"millrace:codec":')) return;
  const markers = (globalThis as Record<symbol, ReadonlyMap<string, () => Promise<void>> | undefined>)[MARKERS];
  for (const [, id = ''] of variables.matchAll(REFERENCE)) {
    warnOnce();
    await markers?.get(id)?.();
  }
}

function warnOnce(): void {
  if (hasWarned) return;
  hasWarned = true;
  const remedy = 'Give each sweep the rows with --keep, or encode them with a codec that only seals.';
  process.emitWarning(`An outbox row refers to a stored value, and a sweep does not see the table. ${remedy}`, {
    code: 'MILLRACE_OUTBOX_STORED_VALUE',
  });
}
