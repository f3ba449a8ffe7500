/**
 * The archiver of a broker. It keeps one `PartitionArchiver` for each replica, which copies the log and bases (full backups) to the archive
 * while the replica leads, and it passes requests on to them.
 */

import type { Problem } from '../../../../core/protocol/problem.ts';
import { getPromotion } from '../format/promotions.ts';
import { Activity } from '../pace.ts';
import type { ArchivedReplica, ArchiverParts } from './archiver-parts.ts';
import type { InTurn } from './base-schedule.ts';
import { type ArchiveStatus, PartitionArchiver, type TakenBase } from './partition-archiver.ts';
import { Takeover } from './takeover.ts';

/** It follows the replicas as a `ReplicaObserver`. */
export class Archiver {
  readonly activity: Activity;
  readonly #parts: ArchiverParts;
  readonly #partitions = new Map<number, PartitionArchiver>();
  readonly #takeover: Takeover;
  #hasPrepared = false;
  #fenceProblem = '';
  #bases: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(parts: ArchiverParts) {
    this.#takeover = new Takeover(parts);
    this.#parts = parts;
    const positions = (): readonly number[] => [...this.#partitions.values()].map(({ lastPosition }) => lastPosition);
    this.activity = new Activity(parts.platform.clock, parts.store.isMetered === true, positions);
  }

  get store(): ArchiverParts['store'] {
    return this.#parts.store;
  }

  opened(replica: ArchivedReplica): void {
    if (this.#isClosed) return;
    this.#partitions.set(replica.partition.id, new PartitionArchiver(this.#parts, replica, this.#inTurn, this.activity));
    if (this.#hasPrepared || replica.partition.status().isPaused !== true) return;
    this.#hasPrepared = true;
    void this.#takeover.prepare();
  }

  /**
   * Records in the archive that this restored cluster replaces the former ones. Resolves with a reason if the cluster must not resume. An
   * error of the store is only logged, because a broken store must not keep a cluster from its work.
   */
  takeOver(): Promise<string | undefined> {
    return this.#takeover.run().catch((error: Error) => {
      this.#parts.log.error(
        {},
        `the archive does not record that this timeline is the cluster, so former brokers may run: repeat 'millrace admin resume' when it works (${error.message})`,
      );
      return undefined;
    });
  }

  /**
   * Uploads the committed log before the leadership is handed over. Nobody archives meanwhile, and a failed hand-over takes over a second.
   */
  async willHandOver(partitionId: number): Promise<void> {
    await this.#partitions.get(partitionId)?.flush();
  }

  removed(partitionId: number): void {
    this.#partitions.get(partitionId)?.close();
    this.#partitions.delete(partitionId);
  }

  /**
   * Takes the outcome of each poll for the fence, the document that says that this cluster was replaced. It is reported apart from the
   * uploads, which can work while these polls fail.
   */
  noteFenceError(error: Error | undefined): void {
    const problem = error === undefined ? '' : `the broker cannot check that it has not been replaced: ${error.message}`;
    if (problem !== '' && this.#fenceProblem === '') this.#parts.log.warn({}, problem);
    this.#fenceProblem = problem;
  }

  status(): readonly ArchiveStatus[] {
    const { keepLogMs, baseIntervalMs, keepBasesMs } = this.#parts.settings;
    // The log is deleted only up to a base, so it can stay one interval longer than `keepLogMs`.
    const keptMs = Math.max(keepLogMs + baseIntervalMs, keepBasesMs);
    return [...this.#partitions.values()].map((partition) => {
      const status = partition.status();
      return { ...status, keptMs, problem: status.problem || this.#fenceProblem };
    });
  }

  lacksRecords(partitionId: number): boolean {
    return this.#partitions.get(partitionId)?.lacksRecords ?? true;
  }

  /** Takes a base of a partition, and resolves when it can be restored. */
  async backUp(partitionId: number): Promise<TakenBase | Problem> {
    return (await this.#partitions.get(partitionId)?.backUp()) ?? notHere(partitionId);
  }

  /** Checks that the store has all that a partition's restore to `timeMs` needs. */
  async confirm(partitionId: number, timeMs: number): Promise<Problem | undefined> {
    const partition = this.#partitions.get(partitionId);
    return partition === undefined ? notHere(partitionId) : partition.confirm(timeMs);
  }

  /** Checks that this broker's store can restore all partitions to `timeMs`, which shows that the brokers share one store. */
  async confirmShared(partitionId: number, timeMs: number, partitionCount: number): Promise<Problem | undefined> {
    const partition = this.#partitions.get(partitionId);
    return partition === undefined ? notHere(partitionId) : partition.confirmShared(timeMs, partitionCount);
  }

  /**
   * Resolves when all that the partition has processed is archived. It fails if a standby was promoted, because that standby may have read
   * the archive before this upload.
   */
  async barrier(partitionId: number): Promise<Problem | undefined> {
    const partition = this.#partitions.get(partitionId);
    const refusal = partition === undefined ? notHere(partitionId) : await partition.barrier();
    if (refusal !== undefined) return refusal;
    return getPromotion(this.store, this.#parts.identity() ?? '').then(
      (promotion) => (promotion?.state === 'promoted' ? { problem: 'a standby or a restored copy has replaced this cluster' } : undefined),
      (error: Error) => ({ problem: error.message }),
    );
  }

  /** Archives what is committed, within a few seconds. */
  async flush(): Promise<void> {
    await Promise.all([...this.#partitions.values()].map((partition) => partition.flush()));
  }

  /** Gives up bases that are under way. It does not wait for the store. */
  close(): void {
    this.#isClosed = true;
    for (const partition of this.#partitions.values()) partition.close();
    this.#parts.store.close();
  }

  readonly #inTurn: InTurn = (run) => {
    const result = this.#bases.then(run);
    this.#bases = result.catch(() => undefined);
    return result;
  };
}

function notHere(partitionId: number): Problem {
  return { problem: `this broker has no replica of partition ${partitionId} any more: try again` };
}
