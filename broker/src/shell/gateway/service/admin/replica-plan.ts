/** Plans which brokers shall have the replicas of which partitions. */
import type { Location } from '../../../../core/membership/properties.ts';
import { fitsBeside, replicasPerZoneMax } from '../../../cluster/plan/zones.ts';

/** A broker that may have replicas. */
export interface LocatedBroker extends Location {
  readonly nodeId: number;
}

/** A partition and the node ids of the brokers that have a replica. */
export interface PlacedPartition {
  readonly partitionId: number;
  readonly nodeIds: readonly number[];
}

/** One change. */
export interface ReplicaStep {
  readonly change: 'add' | 'remove';
  readonly partitionId: number;
  readonly nodeId: number;
}

/**
 * Returns the steps after which each partition has `replicas` replicas, all of them on `brokers`, spread over their zones,
 * and one of them in the preferred zone. As far as the zones allow it, no broker has more than one replica more than another.
 * Replicas stay where they are if possible. A new replica is added before an old one is removed.
 */
export function planReplicas(
  partitions: readonly PlacedPartition[],
  brokers: readonly LocatedBroker[],
  replicas: number,
): readonly ReplicaStep[] {
  const perZoneMax = replicasPerZoneMax(brokers, replicas);
  const places = partitions.map(({ nodeIds }) => brokers.filter(({ nodeId }) => nodeIds.includes(nodeId)));
  for (const [index, before] of places.entries()) {
    const ordered = byLoad(brokers, places).map(({ broker }) => broker);
    const candidates = [...ordered.filter((broker) => before.includes(broker)), ...ordered];
    const place = candidates.filter(isPreferred).slice(0, 1);
    for (const broker of candidates) if (place.length < replicas && fitsBeside(place, broker, perZoneMax)) place.push(broker);
    places[index] = place;
  }
  // Each move lowers the sum of the squares of the loads, so this ends.
  while (moveOne(places, brokers, perZoneMax));
  return partitions.flatMap(({ partitionId, nodeIds: before }, index) => {
    const after = places[index]?.map(({ nodeId }) => nodeId) ?? [];
    const added = after.filter((nodeId) => !before.includes(nodeId));
    const removed = before.filter((nodeId) => !after.includes(nodeId));
    return [
      ...added.map((nodeId): ReplicaStep => ({ change: 'add', partitionId, nodeId })),
      ...removed.map((nodeId): ReplicaStep => ({ change: 'remove', partitionId, nodeId })),
    ];
  });
}

/** Moves one replica to a broker that has at least two less. False: there is no such move. */
function moveOne(places: readonly LocatedBroker[][], brokers: readonly LocatedBroker[], perZoneMax: number): boolean {
  const loads = byLoad(brokers, places);
  for (const { broker: from, load } of loads.toReversed())
    for (const { broker: to } of loads.filter((other) => load - other.load >= 2))
      for (const place of places.filter((candidate) => candidate.includes(from))) {
        const staying = place.filter((broker) => broker !== from);
        if (!fitsBeside(staying, to, perZoneMax) || (isPreferred(from) && ![...staying, to].some(isPreferred))) continue;
        place[place.indexOf(from)] = to;
        return true;
      }
  return false;
}

/** The brokers with their numbers of replicas, the one with the fewest first. */
function byLoad(
  brokers: readonly LocatedBroker[],
  places: readonly (readonly LocatedBroker[])[],
): readonly { readonly broker: LocatedBroker; readonly load: number }[] {
  const loads = brokers.map((broker) => ({ broker, load: places.filter((place) => place.includes(broker)).length }));
  return loads.sort((left, right) => left.load - right.load || left.broker.nodeId - right.broker.nodeId);
}

function isPreferred({ leaderRank }: LocatedBroker): boolean {
  return leaderRank === 'preferred';
}
