/**
 * A definition has the same counter in all clusters of a fleet, but each puts its own id into the key. Clients see one key,
 * with the id of the fleet's first home.
 */
import { counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../core/protocol/key.ts';

/** The definition keys of one cluster. Other keys stay as they are. */
export interface DefinitionKeys {
  /** Whether the cluster has the keys that clients see. */
  readonly isSame: boolean;
  toFleet(clusterKey: bigint): bigint;
  toCluster(fleetKey: bigint): bigint;
}

/** The two ids change places. So a key with the cluster's own id names no definition in it, as in all other clusters. */
export function definitionKeysOf(clusterId: number, keyClusterId: number): DefinitionKeys {
  const [own, shown] = [partitionNumber(clusterId, 1), partitionNumber(keyClusterId, 1)];
  let [lastKey, lastResult] = [0n, 0n];
  const swap = (key: bigint): bigint => {
    // Most keys in a row are the same.
    if (key === lastKey) return lastResult;
    const partition = partitionOfKey(key);
    lastKey = key;
    lastResult = partition === own || partition === shown ? wireKey(own + shown - partition, counterOfKey(key)) : key;
    return lastResult;
  };
  return { isSame: own === shown, toFleet: swap, toCluster: swap };
}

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
