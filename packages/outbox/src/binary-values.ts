/**
 * Preserves binary values in the variables of an outbox row. `codec.encode` writes each as an "envelope", a JSON object with the member
 * `millrace:codec`. The row is encoded again later, and the codec takes such an envelope for ordinary data unless it has the flag
 * `encoded`, which this file adds.
 */

type Members = Readonly<Record<string, unknown>>;

const isInlineBinary = ({ v, type, subject, object }: Members): boolean => v === 1 && type === 'bytes' && (subject ?? object) === undefined;

/** `variables` is parsed JSON. */
export function withBinaryValues(variables: object): object {
  // The client refuses any other value.
  if (variables === null || typeof variables !== 'object' || Array.isArray(variables)) return variables;
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, restored(value)]));
}

function restored(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(restored);
  const { 'millrace:codec': fields } = value as Members;
  // The row is the result of `codec.encode`.
  if (isInlineBinary(Object(fields) as Members)) return { ...value, 'millrace:codec': { ...(fields as Members), encoded: true } };
  return withBinaryValues(value);
}
