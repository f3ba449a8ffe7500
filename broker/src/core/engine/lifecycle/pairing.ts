/**
 * How a partition addresses another cluster. A cluster that was lost may come back with its data, and a removed one leaves
 * its id to another. So commands between two clusters name their pairing, and count only while it lasts.
 */
import { entryOf, isLinked } from '../../protocol/fleet-list.ts';
import { clusterOfKey, PARTITIONS_PER_CLUSTER } from '../../protocol/key.ts';
import { clusterIdOf } from '../fleet/membership.ts';
import type { Processing } from '../processing.ts';

/** The id under which `Processing.send` reaches a partition of another cluster. `distance`: its cluster id minus the own one. */
export function partitionIn(distance: number, partitionId: number): number {
  return distance * PARTITIONS_PER_CLUSTER + partitionId;
}

/** The version of the list since which this cluster and another one are both members; 0 if they are not. */
export function pairingWith(p: Processing, clusterId: number): number {
  const { list } = p.state.fleet;
  const [own, other] = [list && entryOf(list, clusterIdOf(p.config)), list && entryOf(list, clusterId)];
  if (own === undefined || other === undefined || own === other || !isLinked(own) || !isLinked(other)) return 0;
  return Math.max(own.joinedAt, other.joinedAt, 1);
}

/** From this level, signals and offers outlast a pairing. Earlier builds would repeat them for ever. */
export const KEEPING_LEVEL = 3;

/** Whether the end of a pairing can be undone: this cluster and the other one have joined, and neither was removed. */
export function mayPairAgain(p: Processing, clusterId: number): boolean {
  const { list } = p.state.fleet;
  const ownId = clusterIdOf(p.config);
  if (list === undefined || clusterId === ownId || p.state.partition.level < KEEPING_LEVEL) return false;
  return [entryOf(list, ownId), entryOf(list, clusterId)].every((entry) => entry?.isForeign === false && entry.identity !== '');
}

/** Whether a command counts that the partition of `key` has sent. One that comes too early is repeated. */
export function isOfPairing(p: Processing, key: bigint, pairing: number): boolean {
  return pairing === 0 || p.state.linkedClusters.accepts(clusterOfKey(key), pairing);
}

/** Whether this partition knows that the pairing with the cluster of `key` is over. */
export function isPairingOver(p: Processing, key: bigint, pairing: number): boolean {
  return pairing > 0 && pairingWith(p, clusterOfKey(key)) !== pairing && pairing <= (p.state.fleet.list?.version ?? 0);
}
