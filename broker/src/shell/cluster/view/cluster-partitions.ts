/** Which partitions the cluster has, as far as this member knows. */
import type { MemberProperties } from '../../../core/membership/properties.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import { type AddedPartition, PartitionList } from '../../partition/replica/partition-list.ts';
import type { PartitionPlan } from '../plan/partition-plan.ts';

/** What members tell each other. */
export type PartitionCounts = Pick<MemberProperties, 'partitionCount' | 'routedCount' | 'removal'>;

export class ClusterPartitions {
  /** The partitions that clients can use. */
  readonly usable = new PartitionList();
  readonly #reach: (id: number) => Partition | undefined;
  readonly #grown: () => void;
  /** Number of partitions, with those that are being added or deleted. */
  #plannedCount: number;

  /** `reach` returns the object through which clients use a partition. `grown` is called when they can use more partitions. */
  constructor(firstCount: number, reach: (id: number) => Partition | undefined, grown: () => void = () => undefined) {
    this.#plannedCount = firstCount;
    this.#reach = reach;
    this.#grown = grown;
  }

  /** Ids of all partitions, with those that are being added or deleted. */
  get plannedIds(): readonly number[] {
    return idsBetween(1, this.#plannedCount);
  }

  get counts(): PartitionCounts {
    const { all, routedCount, removal } = this.usable;
    return { partitionCount: all.length, routedCount, removal };
  }

  /** Lets clients use so many partitions. Returns false if the numbers are from before a removal that is known here. */
  use({ partitionCount, routedCount, removal }: PartitionCounts): boolean {
    const { usable } = this;
    const [revision, known] = [removal?.revision ?? 0, usable.removal?.revision ?? 0];
    if (revision < known) return false;
    if (revision > known) {
      this.#plannedCount = partitionCount;
      usable.routedCount = routedCount;
      usable.removal = removal;
      usable.removeAbove(partitionCount);
    }
    const before = usable.all.length;
    usable.routedCount = Math.max(usable.routedCount, routedCount);
    this.#plannedCount = Math.max(this.#plannedCount, partitionCount);
    for (const id of idsBetween(before + 1, partitionCount)) {
      const partition = this.#reach(id);
      if (partition !== undefined) usable.add(partition);
    }
    if (usable.all.length > before) this.#grown();
    return true;
  }

  /** Takes over the plan of partition 1. Returns the new partitions that a broker must begin, with all brokers that begin each. */
  follow(plan: PartitionPlan, nodeId: number | undefined, folderId: string | undefined): readonly AddedPartition[] {
    const { partitionCount, isComplete, firstReplicas, routedCount, removal } = plan;
    const completeCount = isComplete ? partitionCount : (firstReplicas[0]?.partitionId ?? 1) - 1;
    if (!this.use({ partitionCount: removal?.isClosed === true ? removal.stayingCount : completeCount, routedCount, removal })) return [];
    this.#plannedCount = Math.max(this.#plannedCount, partitionCount);
    if (isComplete) return [];
    // The data folder must be that of the plan. With another one, the broker may have had a replica and lost it, so it must join anew.
    const own = firstReplicas.filter((first) => first.nodeId === nodeId && first.folderId === folderId);
    return own.map(({ partitionId }) => ({
      partitionId,
      nodeIds: firstReplicas.flatMap((first) => (first.partitionId === partitionId ? [first.nodeId] : [])),
    }));
  }
}

/** The whole numbers from `first` to `last`. */
export function idsBetween(first: number, last: number): readonly number[] {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);
}
