/**
 * Translates the keys of deployed definitions between one cluster and the clients of its fleet. A definition has the same counter in all
 * clusters, but each cluster puts its own id into the key. Clients see a single key, with the id of the fleet's first home (the cluster
 * that takes deployments).
 */
import { counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../../core/protocol/key.ts';

/** The definition keys of one cluster. Other keys stay as they are. */
export interface DefinitionKeys {
  /** Whether the cluster has the keys that clients see. */
  readonly isSame: boolean;
  toFleet(clusterKey: bigint): bigint;
  toCluster(fleetKey: bigint): bigint;
}

/**
 * The translation swaps the two cluster ids. So a client's key with this cluster's own id names no definition here, as in all other
 * clusters.
 */
export function definitionKeysOf(clusterId: number, keyClusterId: number): DefinitionKeys {
  const [own, shown] = [partitionNumber(clusterId, 1), partitionNumber(keyClusterId, 1)];
  let [lastKey, lastResult] = [0n, 0n];
  const swap = (key: bigint): bigint => {
    // Consecutive keys are mostly the same, so the last result is cached.
    if (key === lastKey) return lastResult;
    const partition = partitionOfKey(key);
    lastKey = key;
    lastResult = partition === own || partition === shown ? wireKey(own + shown - partition, counterOfKey(key)) : key;
    return lastResult;
  };
  return { isSame: own === shown, toFleet: swap, toCluster: swap };
}
