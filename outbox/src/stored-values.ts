/** A sweep asks the cluster which objects are needed, so it may delete one that only a waiting or failed row refers to. */

const REFERENCE = /"object":"[0-9a-f]{32}"/;
let hasWarned = false;

/** Warns once in a process. `variables`: the JSON of a new row. */
export function warnOfStoredValues(variables: string): void {
  if (hasWarned || !variables.includes('"millrace:codec":') || !REFERENCE.test(variables)) return;
  hasWarned = true;
  const cure = 'Give each sweep the rows with --keep, or encode them with a codec that only seals.';
  process.emitWarning(`An outbox row refers to a stored value, which a sweep deletes if the row waits beyond --older-than. ${cure}`, {
    code: 'MILLRACE_OUTBOX_STORED_VALUE',
  });
}
