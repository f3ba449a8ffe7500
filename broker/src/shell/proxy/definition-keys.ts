/**
 * Each cluster numbers its definitions itself. Clients see one key for a definition, its key in the fleet: the one that
 * its deployment was answered with.
 */

/** The definition keys of one cluster. A key that is not in the table stands for itself. */
export interface DefinitionKeys {
  /** Returns the key that clients see. Undefined: it is not known yet; call {@link DefinitionKeys.learn}. */
  toFleet(clusterKey: bigint): bigint | undefined;
  /** Returns the key in the cluster. Undefined: the cluster lacks the definition, or it is not known yet. */
  toCluster(fleetKey: bigint): bigint | undefined;
  /** Fetches the table. Afterwards `toFleet` knows each of `clusterKeys`, unless the cluster did not answer. It never rejects. */
  learn(clusterKeys?: readonly bigint[]): Promise<void>;
}
