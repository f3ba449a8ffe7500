/**
 * Converts partition numbers to the ids that people see. An id counts from 1 in each cluster. The API gives the partition's number, which
 * also encodes the cluster id. JSON output keeps the API's numbers.
 */
import type { ClusterState } from '@millrace/client';
import { PARTITIONS_PER_CLUSTER } from '../core/protocol/key.ts';

/** Returns the id of a partition, given its id or its number. */
export function shownId(partition: number): number {
  return partition % PARTITIONS_PER_CLUSTER;
}

/** Returns the state with the ids of the partitions in place of their numbers. */
export function withShownIds(state: ClusterState): ClusterState {
  const brokers = state.brokers.map((broker) => ({
    ...broker,
    replicas: broker.replicas.map((replica) => ({ ...replica, partitionId: shownId(replica.partitionId) })),
  }));
  return { ...state, brokers };
}
