/** Replaces keys in requests and responses. */

/** Returns a message in which the members with these names are translated, at any depth. A key is a bigint or its digits. */
export function withKeys<T>(message: T, names: ReadonlySet<string>, translate: (key: bigint) => bigint): T {
  if (typeof message !== 'object' || message === null || message instanceof Uint8Array) return message;
  let result = message;
  for (const name in message) {
    const before: unknown = message[name];
    let after = before;
    if (typeof before === 'object') after = withKeys(before, names, translate);
    else if (typeof before === 'bigint' && names.has(name)) after = translate(before);
    else if (typeof before === 'string' && names.has(name) && /^\d+$/.test(before)) after = String(translate(BigInt(before)));
    if (after === before) continue;
    // The request may still go to another cluster, so it is not changed.
    if (result === message) result = (Array.isArray(message) ? [...message] : { ...message }) as typeof message;
    result[name] = after as (typeof message)[typeof name];
  }
  return result;
}
