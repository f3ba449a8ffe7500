/** Which brokers have a replica of a partition, and which of them shall lead it. */
import type { Location } from '../../../core/membership/properties.ts';
import { placeNewPartitions } from './partition-plan.ts';

/** The size of a cluster. */
export interface ClusterShape {
  /** Number of brokers. Their node ids are 0, 1, 2 and so on. */
  readonly brokers: number;
  readonly partitions: number;
  /** Replicas of each partition, at most one for each broker. */
  readonly replicationFactor: number;
}

/**
 * Returns the node ids of the brokers that have a replica of a partition, the one that shall lead it
 * first, then the one that shall take its place, and so on. `partition` counts from 1.
 *
 * Partitions go round robin: partition 1 begins at broker 0, partition 2 at broker 1. The places
 * after the first rotate by one with each round, so the leaders of a broker that fails spread over
 * the others.
 */
export function replicasOf(partition: number, { brokers, replicationFactor }: ClusterShape): readonly number[] {
  const first = (partition - 1) % brokers;
  const round = Math.floor((partition - 1) / brokers);
  const others = replicationFactor - 1;
  return Array.from({ length: replicationFactor }, (_, place) => {
    const step = place === 0 ? 0 : 1 + ((place - 1 + round) % others);
    return (first + step) % brokers;
  });
}

/** The same for brokers with zones. `locations` has those of all brokers, by node id. */
export function zonedReplicasOf(partition: number, locations: readonly Location[], replicationFactor: number): readonly number[] {
  const brokers = locations.map((location, nodeId) => ({ ...location, nodeId, folderId: '', replicas: 0, led: 0 }));
  const upToIt = Array.from({ length: partition }, (_, index) => index + 1);
  return placeNewPartitions(upToIt, brokers, replicationFactor).flatMap(({ partitionId, nodeId }) =>
    partitionId === partition ? [nodeId] : [],
  );
}
