/**
 * How a partition addresses another cluster of its fleet. A pairing is an unbroken period in which two clusters are both members of the
 * fleet. It is identified by the version of the list of clusters with which it began.
 *
 * A lost cluster may come back with its data, and a removed one may leave its id to another. So commands between two clusters name their
 * pairing, and count only while it lasts.
 */
import { CLUSTERS_MAX, entryOf, type FleetEntry, type FleetList, pairingIn } from '../../protocol/fleet-list.ts';
import { clusterOfKey, PARTITIONS_PER_CLUSTER } from '../../protocol/key.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { clusterIdOf } from './membership.ts';

/** The id under which `Processing.send` reaches a partition of another cluster. `distance`: its cluster id minus the own one. */
export function partitionIn(distance: number, partitionId: number): number {
  return distance * PARTITIONS_PER_CLUSTER + partitionId;
}

/** The pairing of this cluster with another one; 0 if there is none, or it has ended here. */
export function pairingWith(p: Processing, clusterId: number): number {
  const { value } = p.state.fleet;
  const pairing = value === undefined ? 0 : pairingIn(value.list, clusterIdOf(p.config), clusterId);
  return pairing === value?.endedPairings[clusterId] ? 0 : pairing;
}

/**
 * Call it before adopting the list of a cluster that has become the home (the keeper of the list) by force. That one may not know that the
 * former home has given a cluster up. Such a pairing stays ended until the home renews it, because the other cluster relies on rows that
 * were deleted here.
 */
export function endedPairings(p: Processing, known: Value<'FLEET'>, next: FleetList): Partial<Value<'FLEET'>> {
  const ended = Array.from({ length: CLUSTERS_MAX }, (_, clusterId) => {
    const pairing = pairingIn(next, clusterIdOf(p.config), clusterId);
    // A cluster that was removed and added again has no identity either, but a later `joinedAt`.
    const isFirstJoin = (entry: FleetEntry | undefined): boolean => entry?.identity === '' && entry.joinedAt <= pairing;
    const hasBegun =
      pairing <= known.list.version && ![clusterIdOf(p.config), clusterId].some((id) => isFirstJoin(entryOf(known.list, id)));
    return hasBegun && pairing !== pairingWith(p, clusterId) ? pairing : 0;
  });
  return ended.some((pairing) => pairing > 0) ? { endedPairings: ended } : {};
}

/** Whether the list has a pairing that has ended here, and that the home has not renewed yet. */
export function hasEndedPairing(p: Processing): boolean {
  const { value } = p.state.fleet;
  return value?.endedPairings.some((pairing, id) => pairing > 0 && pairing === pairingIn(value.list, clusterIdOf(p.config), id)) === true;
}

/** Whether the end of a pairing can be undone: this cluster and the other one have joined, and neither was removed. */
export function mayPairAgain(p: Processing, clusterId: number): boolean {
  const { list } = p.state.fleet;
  const ownId = clusterIdOf(p.config);
  if (list === undefined || clusterId === ownId) return false;
  return [entryOf(list, ownId), entryOf(list, clusterId)].every((entry) => entry?.isForeign === false && entry.identity !== '');
}

/** Whether a command from the partition of `key` belongs to the present pairing. One that comes too early is repeated by its sender. */
export function isOfPairing(p: Processing, key: bigint, pairing: number): boolean {
  return pairing === 0 || p.state.linkedClusters.accepts(clusterOfKey(key), pairing);
}

/** Whether this partition knows that the pairing with the cluster of `key` is over. */
export function isPairingOver(p: Processing, key: bigint, pairing: number): boolean {
  return pairing > 0 && pairingWith(p, clusterOfKey(key)) !== pairing && pairing <= (p.state.fleet.list?.version ?? 0);
}
