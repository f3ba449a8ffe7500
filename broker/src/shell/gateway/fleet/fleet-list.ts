/** The list of clusters between its value, which `core/protocol/fleet-list.ts` reads, and its message in the contract. */
import { type ClusterEntry, type ClusterList, ClusterState } from '@millrace/proto/v1/fleet';
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';

const STATES = {
  joining: ClusterState.CLUSTER_STATE_JOINING,
  active: ClusterState.CLUSTER_STATE_ACTIVE,
  draining: ClusterState.CLUSTER_STATE_DRAINING,
  lost: ClusterState.CLUSTER_STATE_LOST,
} as const;

export function listMessage({ clusters, ...numbers }: FleetList): ClusterList {
  return {
    ...numbers,
    clusters: clusters.map(({ timeline, addresses, state, isForeign, routedCount, formerSets, heldHashes, ...rest }) => ({
      ...rest,
      timeline: BigInt(timeline),
      addresses: [...addresses],
      formerSets: [...formerSets],
      heldHashes: [...heldHashes],
      state: STATES[state],
      foreign: isForeign,
      routedPartitionCount: routedCount,
    })),
  };
}

export function listOfMessage({ clusters, ...rest }: ClusterList): FleetList {
  return { ...rest, clusters: clusters.map(entryOfMessage) };
}

function entryOfMessage({ timeline, state, foreign, routedPartitionCount, ...rest }: ClusterEntry): FleetEntry {
  // A state of a later release gets no new work.
  const name = (Object.keys(STATES) as FleetEntry['state'][]).find((known) => STATES[known] === state) ?? 'draining';
  return { ...rest, timeline: Number(timeline), state: name, isForeign: foreign, routedCount: routedPartitionCount };
}
