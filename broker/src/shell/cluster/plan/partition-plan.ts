/** Which partitions were added last, and which brokers begin them. The log of partition 1 has the plan. */
import type { Deletion } from '../../../core/engine/state/partition-removal.ts';
import type { State } from '../../../core/engine/state/state.ts';
import type { Location, MemberProperties } from '../../../core/membership/properties.ts';
import type { Value } from '../../../core/protocol/value-types.ts';
import type { MessageMove } from '../../partition/replica/partition-list.ts';
import { orderOf } from './leader-balance.ts';
import { chooseOverZones } from './zones.ts';

export type FirstReplicas = Value<'PARTITION_ADDITION'>['firstReplicas'];

export interface PartitionPlan {
  /** Number of partitions, with the added ones. */
  readonly partitionCount: number;
  /** Whether clients can use the added ones. */
  readonly isComplete: boolean;
  readonly firstReplicas: FirstReplicas;
  /** Gateways hash correlation keys and request ids over so many partitions. 0: over those that the cluster began with. */
  readonly routedCount: number;
  /** Undefined when all messages are where their correlation keys belong. */
  readonly messageMove: MessageMove | undefined;
  /** `isClosed`: clients can use only the partitions that stay. */
  readonly removal?: (MemberProperties['removal'] & { readonly isClosed: boolean }) | undefined;
  readonly deletion?: Deletion | undefined;
}

/** What is known of a broker when partitions are planned. */
export interface PlannedBroker extends Location {
  readonly nodeId: number;
  /** Id of its data folder. If the folder is lost later, the broker does not begin the partition. */
  readonly folderId: string;
  /** How many partitions it has a replica of, and how many of them it leads. */
  readonly replicas: number;
  readonly led: number;
}

/** Returns the plan that the state of partition 1 has. Undefined if the number of partitions has never changed. */
export function planOf(state: State): PartitionPlan | undefined {
  const { partition, routing } = state;
  const { addition } = partition;
  const { revision, open, deletion } = state.removal;
  if (addition === undefined) return undefined;
  const { partitionCount, firstReplicas } = addition.value;
  return {
    partitionCount,
    isComplete: addition.isComplete,
    firstReplicas,
    routedCount: routing.row?.previousCount ?? 0,
    messageMove: moveOf(state, open?.partitionCount ?? partitionCount),
    ...(revision > 0 && {
      removal: { revision, stayingCount: open?.partitionCount ?? 0, lastKey: deletion?.lastKey ?? 0, isClosed: open?.isClosed === true },
      deletion,
    }),
  };
}

function moveOf({ partition, routing, messageTransfers }: State, partitionCount: number): MessageMove | undefined {
  const previousCount = partition.addition?.value.previousCount ?? partitionCount;
  const { row = { partitionCount: previousCount, previousCount } } = routing;
  // No move is under way. If the number of partitions has changed again, the next move is reported as not yet begun.
  if (row.previousCount === row.partitionCount || row.completedAtMs !== undefined)
    return row.partitionCount === partitionCount ? undefined : { partitionCount, senders: row.partitionCount, done: 0 };
  const others = Array.from({ length: row.previousCount - 1 }, (_, index) => messageTransfers.takenFrom(index + 2));
  const done = others.filter((taken) => taken?.isComplete === true).length + (messageTransfers.sent === undefined ? 1 : 0);
  return { partitionCount: row.partitionCount, senders: row.previousCount, done };
}

/**
 * Gives each new partition to the brokers that have the fewest replicas, spread over their zones. Of these, the one of the best
 * rank that leads the fewest partitions comes first: it shall lead.
 */
export function placeNewPartitions(
  partitionIds: readonly number[],
  brokers: readonly PlannedBroker[],
  replicationFactor: number,
): FirstReplicas {
  const loads = brokers.map((broker) => ({ ...broker }));
  return partitionIds.flatMap((partitionId) => {
    loads.sort((left, right) => left.replicas - right.replicas || left.led - right.led || left.nodeId - right.nodeId);
    // Without a replica in the preferred zone, the partition could not be led there.
    const preferred = loads.find(({ leaderRank }) => leaderRank === 'preferred');
    const candidates = preferred === undefined ? loads : [preferred, ...loads.filter((broker) => broker !== preferred)];
    const chosen = chooseOverZones(candidates, replicationFactor).sort(
      (left, right) => orderOf(left.leaderRank) - orderOf(right.leaderRank) || left.led - right.led || left.nodeId - right.nodeId,
    );
    for (const broker of chosen) broker.replicas++;
    if (chosen[0] !== undefined) chosen[0].led++;
    return chosen.map(({ nodeId, folderId }) => ({ partitionId, nodeId, folderId }));
  });
}

/** What the leader of a partition says about it. */
export interface PartitionGroup {
  /** The brokers that have a replica, the leader first. */
  readonly nodeIds: readonly number[];
  /** How partitions were added last. Only partition 1 knows it; undefined if none was. */
  readonly plan: PartitionPlan | undefined;
}
