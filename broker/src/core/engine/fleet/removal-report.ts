/**
 * Reports how far a partition is with a removal of partitions from its cluster: what it still holds, and what is under way. Partition 1
 * takes the next step of the removal when all reports allow it. A report travels between brokers as JSON.
 */
import { PARTITIONS_PER_CLUSTER, partitionNumber, partitionOfKey } from '../../protocol/key.ts';
import type { OpenRemoval } from '../state/partition-removal.ts';
import type { State } from '../state/state.ts';

export interface RemovalReport {
  readonly instances: number;
  readonly messages: number;
  /** A broker of an earlier release reports none. */
  readonly failedRuns?: number;
  /** Whether it hashes correlation keys only over the partitions that stay, asks no former one, and sends no start to one. */
  readonly isSettled: boolean;
  readonly isClosed: boolean;
  /** Whether a request from or to a partition that is removed has no answer yet. */
  readonly hasOpenRequests: boolean;
  readonly lastKey: number;
}

export function isInFleet({ fleet: { value } }: State): boolean {
  return value?.list.clusters.some(({ identity }) => identity === value.identity) === true;
}

/** On the deployment partition: why the number of partitions cannot go from `present` to `wanted`. */
export function removalProblem(state: State, present: number, wanted: number): string | undefined {
  if (state.partition.addition?.isComplete === false)
    return `Expected to remove partitions, but those up to ${present} are still being added`;
  if (state.removal.open?.isClosed === true)
    return "Expected to change the removal, but its partitions are being deleted: see 'millrace status'";
  if (wanted < 1 || wanted > present) return `Expected a number of partitions from 1 to ${present}, but it is ${wanted}`;
  if (wanted >= (state.removal.open?.partitionCount ?? present) || !isInFleet(state)) return undefined;
  return "Expected a cluster outside a fleet, because other clusters address its partitions: add a smaller cluster, and empty this one with 'millrace clusters drain ID --move'";
}

export function instanceCount({ definitions, elements }: State): number {
  let instances = 0;
  for (const [key] of definitions.table.entries()) instances += elements.instanceCount(key);
  return instances;
}

/** `partition`: the number that this partition has in keys, which includes its cluster's id. */
export function removalReport(state: State, partition: number): RemovalReport {
  const { open } = state.removal;
  return {
    instances: instanceCount(state),
    messages: state.messages.table.size + state.runIds.table.size,
    failedRuns: state.failedRuns.totals.count,
    isSettled: open !== undefined && isSettled(state, open),
    isClosed: open?.isClosed === true,
    hasOpenRequests: open !== undefined && hasOpenRequests(state, partition, open.partitionCount),
    lastKey: state.partition.lastKey,
  };
}

function isSettled({ routing: { row }, fleetDeliveries }: State, { partitionCount, previousCount }: OpenRemoval): boolean {
  for (let id = partitionCount + 1; id <= previousCount; id++) if (fleetDeliveries.firstFor(id) !== undefined) return false;
  return row?.partitionCount === partitionCount && row.previousCount === partitionCount;
}

function hasOpenRequests(state: State, partition: number, stayingCount: number): boolean {
  const isRemoved = (id: number): boolean => id > stayingCount;
  if (isRemoved(partition % PARTITIONS_PER_CLUSTER))
    return state.moves.openCount + state.schedules.size > 0 || state.repeatIndexes.some((index) => index.next() !== undefined);
  const first = partitionNumber(Math.floor(partition / PARTITIONS_PER_CLUSTER), 0);
  for (let id = stayingCount + 1; id < PARTITIONS_PER_CLUSTER; id++)
    if (state.moves.isOpenTo(first + id) || state.distributions.oldestFor(id) !== undefined) return true;
  return (
    [...state.signals.table.entries()].some(([, { value }]) => value.deliverTo.some(isRemoved)) ||
    [...state.messageDeliveries.table.entries()].some(([, { value }]) => isRemoved(value.askedPartitionId)) ||
    [...state.fullQueues.table.entries()].some(([, { value }]) => isRemoved(partitionOfKey(value.processInstanceKey) - first))
  );
}
