/**
 * What a replica has on its disk and in memory: the log, the state that results from applying it, and the store, which is that state's copy
 * on disk. Log entries are applied one after the other, and these parts are replaced, as by a snapshot, only between two entries.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Entry, SnapshotState } from '../../../../core/raft/types.ts';
import { Pieces, turn } from '../../../platform/event-loop.ts';
import type { Log } from '../../log/log.ts';
import type { StateStore } from '../../store/state-store.ts';
import { LogRetentions } from '../log-retentions.ts';
import type { OpenPartitionOptions, OpenPartitionProblem } from '../open-options.ts';
import { entryOf } from '../raft/raft-entries.ts';
import { ReplicaHealth } from '../replica-health.ts';
import { installSnapshot, keepIfRestored, removeOtherFolders } from '../snapshot/snapshot-install.ts';
import { SnapshotWriter, type SnapshotWriterParts } from '../snapshot/snapshot-writer.ts';
import type { ReplicaParts } from './log-and-state.ts';
import { Purge } from './purge.ts';
import { StateMachine } from './state-machine.ts';

/** Bytes of entries that are applied before other work gets a turn: some milliseconds. */
const PIECE_BYTES = 256 * 1024;

/** What the contents need of their replica. */
export interface ReplicaContentsParts {
  readonly options: OpenPartitionOptions;
  readonly replica: ReplicaParts;
  readonly snapshots: Pick<SnapshotWriterParts, 'logDeleted' | 'wake'>;
  /** A part cannot be read, or the program has a fault. The replica must not go on. */
  failed(reason: string): void;
}

export class ReplicaContents {
  readonly retentions = new LogRetentions();
  readonly health: ReplicaHealth;
  readonly #parts: ReplicaContentsParts;
  readonly #pieces: Pieces;
  #log: Log;
  #store: StateStore;
  #machine: StateMachine;
  #snapshots: SnapshotWriter;
  #purge: Purge;
  #queue: Promise<void> = Promise.resolve();
  #hasFailed = false;
  #stopCountingLeases: (() => void) | undefined;
  /** Bytes that were applied since other work had a turn. Calls of {@link apply} may follow each other without one. */
  #pieceBytes = 0;

  constructor(parts: ReplicaContentsParts) {
    const { log, store, machine } = parts.replica.data;
    this.#parts = parts;
    this.#pieces = new Pieces(parts.options.platform.clock);
    this.#log = log;
    this.#store = store;
    this.#machine = machine;
    this.#countLeases();
    this.health = new ReplicaHealth(
      parts.options,
      () => this.#log,
      () => this.#store,
      this.retentions,
    );
    this.#purge = this.#createPurge();
    this.#snapshots = this.#createSnapshotWriter();
  }

  /** The log as it is now: a snapshot of another replica may take its place. */
  get log(): Log {
    return this.#log;
  }

  get store(): StateStore {
    return this.#store;
  }

  /** What a read has proven to be damaged in the store or the log. */
  get damage(): string | undefined {
    if (this.#store.damage !== undefined) return `the state store is damaged (${this.#store.damage})`;
    const { damage, firstPosition } = this.#log;
    return damage && damage.position >= firstPosition ? `segment ${damage.segment} is damaged at byte ${damage.offset}` : undefined;
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /**
   * Queues a task that needs log, store and state to itself. "In turn" in this file means inside such a task. After a fault, no task runs
   * any more: the state may have only a part of an entry, and must not be stored.
   */
  inTurn(run: () => Promise<void>): void {
    this.#queue = this.#queue
      .then(() => (this.#hasFailed ? undefined : run()))
      .catch((fault: unknown) =>
        this.#fail(`the partition stopped after a fault: ${fault instanceof Error ? fault.stack : String(fault)}`),
      );
  }

  /** Reads the state after all queued tasks have ended, so that no entry is half applied. */
  betweenEntries<T>(read: () => T | Promise<T>): Promise<T> {
    return this.#queue.then(read);
  }

  /**
   * Call it when the state is that of `position` and all of it is committed, so that it may be stored. Returns whether the caller should
   * {@link pause}.
   */
  stateCommitted(position: number): boolean {
    return this.#snapshots.eventsCommitted(position);
  }

  /** Lets other work go first. A follower cannot refuse entries, so it waits for the store while memory is short. */
  pause(): Promise<void> {
    return this.#machine.pages.memory?.wantsWrite === true ? this.#snapshots.written() : turn();
  }

  /** Splits entries into slices, between which rows can be paged out if memory is small. There is at least one slice. */
  slicesOf(entries: readonly Entry[]): (readonly Entry[])[] {
    const bytesMax = this.#machine.pages.memory?.batchBytes ?? Number.POSITIVE_INFINITY;
    const slices = [];
    let [from, bytes] = [0, 0];
    for (const [index, entry] of entries.entries()) {
      if (bytes > bytesMax) {
        slices.push(entries.slice(from, index));
        [from, bytes] = [index, 0];
      }
      bytes += entry.bytes.length;
    }
    return [...slices, entries.slice(from)];
  }

  /** Applies committed entries to the state. Call it in turn. `before` gets each of them first. */
  async apply(entries: readonly Entry[], before: (entry: Entry) => void): Promise<void> {
    for (const entry of entries) {
      before(entry);
      await this.#machine.apply(entry, this.#pieces);
      this.#pieceBytes += entry.bytes.length;
      if (this.#pieceBytes < PIECE_BYTES) continue;
      this.#pieceBytes = 0;
      await this.#pieces.next();
    }
  }

  /** Applies the log again, from the position of the state up to `position`. Call it in turn. */
  async replay(position: number): Promise<void> {
    const reader = this.#log.readFrom(Math.max(this.#log.firstPosition, this.#machine.processedPosition + 1));
    while (!this.#hasFailed && reader.nextPosition <= position) {
      const read = reader.next(PIECE_BYTES);
      if (read === undefined) break;
      if (isProblem(read)) {
        this.#fail(read.problem);
        break;
      }
      for (const batch of read.batches) if (batch.firstPosition <= position) await this.#machine.apply(entryOf(batch), this.#pieces);
      await this.#pieces.next();
    }
    reader.close();
  }

  /** Drops the state and loads the stored one. Call it in turn. */
  async reload(): Promise<void> {
    const { options, replica } = this.#parts;
    await this.#snapshots.stop();
    const machine = await StateMachine.load(replica.engineConfig, this.#store, options.waitingInMemoryMax, options);
    if (isProblem(machine)) return this.#fail(machine.problem);
    this.#machine = machine;
    this.#countLeases();
    this.#snapshots = this.#createSnapshotWriter();
  }

  /** Waits for what is under way, and ends the writing of snapshots. */
  async stop(): Promise<void> {
    await this.#queue;
    this.#purge.stop();
    await this.#snapshots.stop();
  }

  /** Writes a last snapshot. Call it after {@link stop}, when the log has all events up to `position`. */
  finish(position: number): Promise<void> {
    return this.#snapshots.finish(position);
  }

  /** Closes all files. */
  async close(): Promise<void> {
    this.#purge.stop();
    this.#stopCountingLeases?.();
    await this.#store.close();
    await this.#log.close();
    const { id, budgets } = this.#parts.options;
    budgets?.memory.release(id);
    budgets?.disk.release(id);
  }

  #fail(reason: string): void {
    this.#hasFailed = true;
    this.#parts.failed(reason);
  }

  /**
   * Puts a received snapshot in the place of log and state. Call it in turn. `closeReaders` is called before the former
   * store is closed. Resolves with the new log, or with the problem, and then nothing has changed.
   */
  async install(snapshot: SnapshotState, closeReaders: () => Promise<void>): Promise<Log | OpenPartitionProblem> {
    const { options, replica } = this.#parts;
    await this.#snapshots.stop();
    const data = await installSnapshot(options, replica, snapshot);
    if (isProblem(data)) return data;
    await closeReaders();
    await this.close();
    keepIfRestored(options, this.#log, replica.file.record.origin);
    removeOtherFolders(options, replica.file.record.origin.generation);
    const { firstPosition } = this.#log;
    this.#log = data.log;
    this.#store = data.store;
    this.#machine = data.machine;
    this.#countLeases();
    this.#purge = this.#createPurge();
    this.#snapshots = this.#createSnapshotWriter();
    this.retentions.logShortened(firstPosition, data.log);
    return data.log;
  }

  #countLeases(): void {
    this.#stopCountingLeases?.();
    this.#stopCountingLeases = this.#parts.options.leaseHolders?.follow(this.#machine.engine.state.jobs.table);
  }

  #createPurge(): Purge {
    const { options, snapshots } = this.#parts;
    const { retentions, health } = this;
    return new Purge({ options, retentions, health, log: this.#log, store: this.#store, logDeleted: snapshots.logDeleted });
  }

  #createSnapshotWriter(): SnapshotWriter {
    const { options, snapshots } = this.#parts;
    const { timers, clock } = options.platform;
    const { retentions, health } = this;
    const contents = { machine: this.#machine, log: this.#log, store: this.#store, purge: this.#purge };
    return new SnapshotWriter({ ...snapshots, ...contents, retentions, health, timers, clock });
  }
}
