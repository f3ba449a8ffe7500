/** Restores the binary values of a row for a relay with a codec, so that they arrive as they do from `client.enqueue`. */

type Members = Readonly<Record<string, unknown>>;

const isByte = (item: unknown): boolean => typeof item === 'number' && (item & 0xff) === item;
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
  const { type, data, 'millrace:codec': fields } = value as Members;
  // The row is the result of `codec.encode`.
  if (isInlineBinary(Object(fields) as Members)) return { ...value, 'millrace:codec': { ...(fields as Members), encoded: true } };
  const isBuffer = type === 'Buffer' && Object.keys(value).length === 2 && Array.isArray(data) && data.every(isByte);
  return isBuffer ? Buffer.from(data as number[]) : withBinaryValues(value);
}
