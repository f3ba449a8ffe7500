/** The partitions that clients can use. Their number can change at any time. */
import type { MemberProperties } from '../../../core/membership/properties.ts';
import type { Partition } from './partition.ts';

/** A new partition, by its id from 1, and the node ids of the brokers that begin it. */
export interface AddedPartition {
  readonly partitionId: number;
  readonly nodeIds: readonly number[];
}

/** The progress of moving buffered messages to added partitions, to which their correlation keys now belong. */
export interface MessageMove {
  /** Number of partitions that have messages afterwards. */
  readonly partitionCount: number;
  /** How many partitions had messages before, and how many of them have sent away what moves. */
  readonly senders: number;
  readonly done: number;
}

export class PartitionList {
  #all: readonly Partition[];
  /**
   * Correlation keys and request ids are hashed over so many partitions: a command goes first to the one that
   * the hash names, and that one may name another. 0: over those that the cluster began with.
   */
  routedCount = 0;
  /** The removal of partitions that is under way, if any. */
  removal: MemberProperties['removal'];
  readonly #removalListeners = new Set<(partition: Partition) => void>();
  readonly #listeners = new Set<(partition: Partition) => void>();

  constructor(partitions: readonly Partition[] = []) {
    this.#all = ordered(partitions);
  }

  /** Ordered by id. */
  get all(): readonly Partition[] {
    return this.#all;
  }

  /** So many partitions get new work. The others are being removed. */
  get stayingCount(): number {
    return this.removal?.stayingCount || this.#all.length;
  }

  add(partition: Partition): void {
    this.#all = ordered([...this.#all, partition]);
    for (const listener of [...this.#listeners]) listener(partition);
  }

  removeAbove(partitionCount: number): void {
    const removed = this.#all.slice(partitionCount);
    this.#all = this.#all.slice(0, partitionCount);
    for (const partition of removed) for (const listener of [...this.#removalListeners]) listener(partition);
  }

  /** As {@link onAdded}. The same object may be added again later. */
  onRemoved(listener: (partition: Partition) => void): () => void {
    this.#removalListeners.add(listener);
    return () => this.#removalListeners.delete(listener);
  }

  /** Calls the listener with each partition that is added. Returns a function that removes the listener. */
  onAdded(listener: (partition: Partition) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** As {@link onAdded}, for listeners that keep what they have of a removed partition: they hear of each object once. */
  onNew(listener: (partition: Partition) => void): () => void {
    let known = this.#all;
    return this.onAdded((partition) => {
      if (known.includes(partition)) return;
      known = [...known, partition];
      listener(partition);
    });
  }
}

function ordered(partitions: readonly Partition[]): readonly Partition[] {
  return [...partitions].sort((left, right) => left.id - right.id);
}
