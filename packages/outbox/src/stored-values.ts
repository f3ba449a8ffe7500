/**
 * Protects the values that the payload codec has offloaded to an object store, if an outbox row refers to them. The store's garbage
 * collection (`sweep`) asks only the cluster which objects are needed, and does not see the table. So this leaves a marker in the store,
 * after which a sweep insists on being given the rows.
 */

const REFERENCE = /"object":"([0-9a-f]{32})"/g;
/** The global under which `@millrace/codec` maps the id of an object to a function that marks its store and never rejects. */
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
