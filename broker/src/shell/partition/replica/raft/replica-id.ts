/**
 * Numbers of replicas in their groups. A broker whose disk was lost gets a new number: what the
 * replica with the old one has promised is gone, so nothing that was meant for it may reach the new
 * one (Raft thesis 11.7.3).
 */

/** More than the brokers of a cluster. */
const NODE_IDS = 256;
/** Numbers of disks are drawn below this. */
export const DISKS_MAX = 2 ** 23;

/** Returns the number for a replica. `disk` is 0 for the first members of a group. */
export function replicaIdOf(nodeId: number, disk: number): number {
  return disk * NODE_IDS + nodeId + 1;
}

/** Returns the broker that has a replica. */
export function nodeIdOf(replicaId: number): number {
  return (replicaId - 1) % NODE_IDS;
}
