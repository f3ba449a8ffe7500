/**
 * A definition has the same counter in all clusters of a fleet, but each puts its own id into the key. Clients see one key,
 * with the id of the fleet's first home.
 */
import { counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../../core/protocol/key.ts';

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
