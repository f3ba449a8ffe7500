/** Archives the replicas of a broker. */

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

  /** See {@link Takeover.run}. A store that does not work must not keep a cluster from its work. */
  takeOver(): Promise<string | undefined> {
    return this.#takeover.run().catch((error: Error) => {
      this.#parts.log.error(
        {},
        `the archive does not record that this timeline is the cluster, so former brokers may run: repeat 'millrace admin resume' when it works (${error.message})`,
      );
      return undefined;
    });
  }

  /** Nobody archives during a hand-over, which takes over a second if it fails. */
  async willHandOver(partitionId: number): Promise<void> {
    await this.#partitions.get(partitionId)?.flush();
  }

  removed(partitionId: number): void {
    this.#partitions.get(partitionId)?.close();
    this.#partitions.delete(partitionId);
  }

  /** Takes the outcome of each look for the fence. Uploads can work while these looks fail. */
  noteFenceError(error: Error | undefined): void {
    const problem = error === undefined ? '' : `the broker cannot check that it has not been replaced: ${error.message}`;
    if (problem !== '' && this.#fenceProblem === '') this.#parts.log.warn({}, problem);
    this.#fenceProblem = problem;
  }

  status(): readonly ArchiveStatus[] {
    const { keepLogMs, baseIntervalMs, keepBasesMs } = this.#parts.settings;
    // The log is deleted only up to a base.
    const keptMs = Math.max(keepLogMs + baseIntervalMs, keepBasesMs);
    return [...this.#partitions.values()].map((partition) => {
      const status = partition.status();
      return { ...status, keptMs, problem: status.problem || this.#fenceProblem };
    });
  }

  lacksRecords(partitionId: number): boolean {
    return this.#partitions.get(partitionId)?.lacksRecords ?? true;
  }

  /** See {@link PartitionArchiver.backUp}. */
  async backUp(partitionId: number): Promise<TakenBase | Problem> {
    return (await this.#partitions.get(partitionId)?.backUp()) ?? notHere(partitionId);
  }

  /** See {@link PartitionArchiver.confirm}. */
  async confirm(partitionId: number, timeMs: number): Promise<Problem | undefined> {
    const partition = this.#partitions.get(partitionId);
    return partition === undefined ? notHere(partitionId) : partition.confirm(timeMs);
  }

  /** See {@link PartitionArchiver.confirmShared}. */
  async confirmShared(partitionId: number, timeMs: number, partitionCount: number): Promise<Problem | undefined> {
    const partition = this.#partitions.get(partitionId);
    return partition === undefined ? notHere(partitionId) : partition.confirmShared(timeMs, partitionCount);
  }

  /** See {@link PartitionArchiver.barrier}. It fails if a standby was promoted, which may have read the archive before. */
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
