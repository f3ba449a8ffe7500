/** Converts the list of a fleet's clusters between its stored form (`core/protocol/fleet-list.ts`) and its protobuf message. */
import { type ClusterEntry, type ClusterList, ClusterState } from '@millrace/proto/v1/fleet';
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';
import { PLACE_OF_ALL } from '../../../core/protocol/message-places.ts';

const STATES = {
  joining: ClusterState.CLUSTER_STATE_JOINING,
  active: ClusterState.CLUSTER_STATE_ACTIVE,
  draining: ClusterState.CLUSTER_STATE_DRAINING,
  lost: ClusterState.CLUSTER_STATE_LOST,
} as const;

/** The message leaves out the fields that track where message subscriptions are being copied to, because only the clusters act on them. */
export function listMessage({ clusters, hasPlaces: _, nextWeights: __, ownerWeights, ...numbers }: FleetList): ClusterList {
  return {
    ...numbers,
    ...(ownerWeights.length > 0 && { ownerWeights: { weights: [...ownerWeights] } }),
    clusters: clusters.map(entryMessage),
  };
}

function entryMessage({ id, identity, site, weight, partitionCount, joinedAt, ...entry }: FleetEntry): ClusterEntry {
  return {
    ...{ id, identity, site, weight, partitionCount, joinedAt },
    timeline: BigInt(entry.timeline),
    addresses: [...entry.addresses],
    formerSets: [...entry.formerSets],
    ...(entry.formerWeights.length > 0 && { formerWeights: { eras: entry.formerWeights.map((weights) => ({ weights: [...weights] })) } }),
    heldHashes: [...entry.heldHashes],
    state: STATES[entry.state],
    foreign: entry.isForeign,
    routedPartitionCount: entry.routedCount,
  };
}

export function listOfMessage({ clusters, ...rest }: ClusterList): FleetList {
  const ownerWeights = rest.ownerWeights?.weights ?? [];
  return { ...rest, clusters: clusters.map(entryOfMessage), hasPlaces: false, ownerWeights, nextWeights: ownerWeights };
}

function entryOfMessage({ timeline, state, foreign, routedPartitionCount, ...rest }: ClusterEntry): FleetEntry {
  // A state of a later release gets no new work.
  const name = (Object.keys(STATES) as FleetEntry['state'][]).find((known) => STATES[known] === state) ?? 'draining';
  const converted = { timeline: Number(timeline), formerWeights: rest.formerWeights?.eras.map(({ weights }) => weights) ?? [] };
  return { ...rest, ...PLACE_OF_ALL, ...converted, state: name, isForeign: foreign, routedCount: routedPartitionCount, hasArchive: false };
}
