/**
 * Carries out the writes of Raft: entries go to the log, term and vote to the Raft file. Writes happen
 * in order, and those that come during a sync share the next one.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { SnapshotState, Write } from '../../../../core/raft/types.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';
import type { Log } from '../../log/log.ts';
import { diskFailure, type LogProblem } from '../../log/problem.ts';
import type { OpenPartitionProblem } from '../open-options.ts';
import { batchOf } from './raft-entries.ts';
import type { RaftFile } from './raft-file.ts';

/** Pause after a write that found the disk full, in milliseconds. */
const DISK_FULL_PAUSE_MS = 500;

/** What the writer needs of its replica. */
export interface RaftWriterParts {
  readonly file: RaftFile;
  readonly timers: Timers;
  /**
   * Puts a received snapshot in the place of log and state. Resolves with the new log. After the problem
   * `disk-full` nothing has changed, and the writer tries it again.
   */
  install(snapshot: SnapshotState): Promise<Log | OpenPartitionProblem>;
  /** A write and all before it are durable. */
  stored(write: Write): void;
  /** Called after one or more calls of {@link stored}. */
  groupStored(): void;
  /** Called when entries or a snapshot wait because the disk has no space for them, and when they are stored. */
  waitsForSpace(isWaiting: boolean): void;
  /** The disk has failed. The writer does nothing more. */
  failed(problem: LogProblem): void;
}

/** The writer of one replica. */
export class RaftWriter {
  readonly #parts: RaftWriterParts;
  #log: Log;
  /** Writes that are not in the log yet, in order. */
  #waiting: Write[] = [];
  /** Writes that are in the log and not durable yet, in order. */
  #unsynced: Write[] = [];
  /** `heldUp`: by a truncation, an installation or a pause. */
  #phase: 'writing' | 'heldUp' | 'stopped' = 'writing';
  /** The newest write whose snapshot is in place. */
  #installed: Write | undefined;
  #isSyncing = false;
  #isVoteChanged = false;
  #waitsForSpace = false;

  constructor(log: Log, parts: RaftWriterParts) {
    this.#log = log;
    this.#parts = parts;
  }

  /** The log as it is now: a snapshot gets a new one. */
  get log(): Log {
    return this.#log;
  }

  /** Whether {@link add} cannot write to the log at once. */
  get isHeldUp(): boolean {
    return this.#phase === 'heldUp';
  }

  /** Writes to the log at once if possible. Call {@link sync} to make it durable. */
  add(write: Write): void {
    this.#waiting.push(write);
    this.#append();
  }

  /** Makes all writes durable. */
  sync(): void {
    if (!this.#isSyncing && this.#unsynced.length > 0 && this.#phase !== 'stopped') void this.#sync();
  }

  stop(): void {
    this.#phase = 'stopped';
  }

  /** Moves writes to the log, as far as that needs no waiting. */
  #append(): void {
    while (this.#phase === 'writing') {
      const write = this.#waiting[0];
      if (write === undefined) return;
      const first = write.entries[0]?.first ?? Number.POSITIVE_INFINITY;
      const mustInstall = write.snapshot !== null && write !== this.#installed;
      if (mustInstall || first <= this.#log.lastPosition) return this.#holdUp(this.#makeWay(write, first));
      const problem = this.#appendEntries(write);
      this.#setWaitsForSpace(problem?.kind === 'disk-full');
      if (problem?.kind === 'disk-full') return this.#holdUp(this.#pause());
      if (problem !== undefined) return this.#fail(problem);
      this.#waiting.shift();
      const isDurable = !write.mustSync && write.responses.length === 0 && this.#unsynced.length === 0 && !this.#isSyncing;
      if (isDurable) this.#parts.stored(write);
      else this.#unsynced.push(write);
    }
  }

  #appendEntries({ entries, hardState }: Write): LogProblem | undefined {
    for (const entry of entries) {
      const problem = this.#log.appendPacked(batchOf(entry), entry.term);
      if (problem !== undefined) return problem;
    }
    const { file } = this.#parts;
    const known = file.record.hardState;
    // The commit index is learned again from the others, so only the first commit of each term is worth a write. After a crash, it lets
    // this replica recognize a candidate whose log stems from a restored or re-created group.
    if (hardState === null) return undefined;
    const isNewTerm = hardState.commitTerm > known.commitTerm && file.record.members.configuration.voters.length > 1;
    if (hardState.term === known.term && hardState.vote === known.vote && !isNewTerm) return undefined;
    try {
      file.write({ hardState });
    } catch (error) {
      return diskFailure('store its vote', error);
    }
    this.#isVoteChanged = true;
    return undefined;
  }

  /** Removes what the write replaces: entries of an earlier leader, or all, for a snapshot. */
  async #makeWay(write: Write, first: number): Promise<LogProblem | undefined> {
    if (write.snapshot === null || write === this.#installed) return this.#log.truncateAfter(first - 1);
    const log = await this.#parts.install(write.snapshot);
    if (isProblem(log)) {
      if (log.kind !== 'disk-full') return { kind: 'io', problem: log.problem };
      this.#setWaitsForSpace(true);
      return this.#pause();
    }
    this.#log = log;
    this.#installed = write;
    return undefined;
  }

  #setWaitsForSpace(isWaiting: boolean): void {
    if (isWaiting === this.#waitsForSpace) return;
    this.#waitsForSpace = isWaiting;
    this.#parts.waitsForSpace(isWaiting);
  }

  async #pause(): Promise<undefined> {
    await sleep(this.#parts.timers, DISK_FULL_PAUSE_MS);
  }

  #holdUp(reason: Promise<LogProblem | undefined>): void {
    if (this.#phase === 'writing') this.#phase = 'heldUp';
    void reason.then((problem) => {
      if (this.#phase === 'heldUp') this.#phase = 'writing';
      if (problem !== undefined) return this.#fail(problem);
      this.#append();
      this.sync();
    });
  }

  async #sync(): Promise<void> {
    this.#isSyncing = true;
    while (this.#unsynced.length > 0 && this.#phase !== 'stopped') {
      const group = this.#unsynced;
      this.#unsynced = [];
      const problem = await this.#makeDurable(group);
      if (problem !== undefined) return this.#fail(problem);
      for (const write of group) this.#parts.stored(write);
      this.#parts.groupStored();
    }
    this.#isSyncing = false;
  }

  async #makeDurable(group: readonly Write[]): Promise<LogProblem | undefined> {
    if (this.#isVoteChanged) {
      this.#isVoteChanged = false;
      try {
        await this.#parts.file.sync();
      } catch (error) {
        return diskFailure('store its vote', error);
      }
    }
    return group.some(({ entries }) => entries.length > 0) ? this.#log.sync() : undefined;
  }

  #fail(problem: LogProblem): void {
    if (this.#phase === 'stopped') return;
    this.#phase = 'stopped';
    this.#parts.failed(problem);
  }
}
