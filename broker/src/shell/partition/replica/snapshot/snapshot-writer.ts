/**
 * Writes the state of a partition to the store in the background. Each batch has the changed rows
 * and the processed position, so the store is a snapshot at that position. The log
 * before the newest durable snapshot is deleted.
 *
 * A process instance that waits for long is written as one row, a "page", after which it can leave the memory. A batch is a "commit" to the
 * store, and becomes durable at the next "flush".
 */

import type { PageChange } from '../../../../core/engine/state/instance-pages.ts';
import type { RowChange } from '../../../../core/engine/state/table.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { Log } from '../../log/log.ts';
import type { StateBatch, StateStore, StoreProblem } from '../../store/state-store.ts';
import { StoreShrinker } from '../budgets/store-shrinker.ts';
import type { LogRetentions } from '../log-retentions.ts';
import type { ReplicaHealth } from '../replica-health.ts';
import type { Purge } from '../state/purge.ts';
import type { StateMachine } from '../state/state-machine.ts';

/** Time between two batches, in milliseconds. Instances that end earlier never reach the store. */
const COMMIT_INTERVAL_MS = 5_000;
/** The same while more instances must become pages than one batch takes. */
const BUSY_INTERVAL_MS = 5;
/** Instances that become pages with one batch. They are collected at once: up to 10 ms. */
const PAGES_PER_COMMIT = 1_000;
/**
 * So many changed rows are written at once, without a wait for the interval. The thread does nothing else while it
 * gives a batch to the database, about 1 us for each row.
 */
const ROWS_PER_COMMIT = 6_000;
/** The upper limit of that number. It rises while rows are added and deleted at the same rate: see {@link rowsBeforeNextCommit}. */
const ROWS_PER_COMMIT_MAX = 24_000;
/** Records after which the changed rows are counted again. A count goes through all tables. */
const POSITIONS_PER_COUNT = 256;
/** Periods of {@link COMMIT_INTERVAL_MS} that a new instance stays without a page: 10 to 15 seconds. */
const PERIODS_WITHOUT_PAGE = 3;
/** Number of batches between two flushes. The log is deleted after a flush. */
const COMMITS_PER_FLUSH = 6;
/**
 * The store is also flushed when the log has grown by so many bytes. That limits what a start after a crash must read,
 * and a busy log uses the same few files again and again.
 */
const LOG_BYTES_PER_FLUSH = 32 * 1024 * 1024;

/** What the snapshot writer needs of its partition. */
export interface SnapshotWriterParts {
  readonly machine: StateMachine;
  readonly log: Log;
  readonly store: StateStore;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly retentions: LogRetentions;
  readonly health: ReplicaHealth;
  readonly purge: Purge;
  /** Called when the log was deleted up to its new first position. */
  logDeleted(): void;
  /** Asks the partition to call {@link SnapshotWriter.eventsCommitted} soon. */
  wake(): void;
}

/** What changed up to a position, to be written as one batch. */
interface Changes {
  readonly level: number;
  readonly position: number;
  readonly rows: readonly RowChange[];
  readonly pages: readonly PageChange[];
  /** The log position of the last erasure whose data has left the state, and can be purged from the files; 0 if there is none. */
  readonly erasedPosition: number;
}

/** The snapshot writer of one partition. It runs until {@link stop}. */
export class SnapshotWriter {
  readonly #parts: SnapshotWriterParts;
  readonly #shrinker: StoreShrinker;
  #cancel: Cancel | undefined;
  #running: Promise<void> = Promise.resolve();
  #phase: 'waiting' | 'due' | 'writing' | 'stopped' = 'waiting';
  #commits = 0;
  /** Until this time, the number of batches alone causes no flush. */
  #unflushedUntilMs = 0;
  #flushedAtMs: number;
  /** The total bytes that the log had taken when the last flush began, or became due. */
  #flushedAtBytes = 0;
  #isFlushDue = false;
  /** The total bytes of payload that had entered the state at the last batch, and at the last batch that was flushed. */
  readonly #payloadBytes = { taken: 0, flushed: 0 };
  /** The position at which the changed rows were counted last. */
  #countedAt = 0;
  #rowsPerCommit = ROWS_PER_COMMIT;
  /**
   * A batch that the disk refused. Its rows no longer count as changed, so it must be written
   * before any later batch.
   */
  #refused: { readonly batch: StateBatch; readonly pages: readonly PageChange[] } | undefined;
  #isDelayed = false;
  /** The highest key at the end of each of the last periods, the oldest first. */
  readonly #lastKeys: number[] = [];
  #periodStartedMs: number;

  constructor(parts: SnapshotWriterParts) {
    this.#parts = parts;
    this.#shrinker = new StoreShrinker(parts.machine.engine.state, parts.store, parts.health.disk);
    this.#periodStartedMs = parts.clock.monotonicMs();
    this.#flushedAtMs = this.#periodStartedMs;
    this.#setTimer();
  }

  /**
   * Call it when the state is that of `position`, and the log has all its events. Begins a batch if it is time, or if many rows have
   * changed. Returns whether the caller must yield before it goes on: because collecting the rows took some milliseconds, or because
   * instances arrive faster than they are paged out.
   */
  eventsCommitted(position: number): boolean {
    const { memory } = this.#parts.machine.pages;
    memory?.logGrown(this.#parts.log.appendedBytes);
    this.#notePayload();
    // After the disk has refused a batch, the next try waits for the interval.
    const mayWriteEarly = this.#phase === 'waiting' && this.#refused === undefined;
    const isEarly = mayWriteEarly && (this.#askForFlush() || memory?.wantsWrite === true || this.#hasBatch(position));
    if (this.#phase !== 'due' && !isEarly) return this.#phase === 'writing' && this.#parts.machine.pages.hasTooManyNew;
    this.#cancel?.();
    this.#phase = 'writing';
    const changes = this.#refused === undefined ? this.#take(position) : undefined;
    this.#running = this.#running.then(() => this.#writeNext(changes)).then(() => this.#setTimer());
    return true;
  }

  /** Resolves when the current batch is written. */
  written(): Promise<void> {
    return this.#running;
  }

  /** Stops the timer. Resolves when the current batch is written. */
  async stop(): Promise<void> {
    this.#phase = 'stopped';
    this.#cancel?.();
    await this.#running;
  }

  /**
   * Writes a last snapshot and deletes the log before it. Call it after {@link stop}, when the log
   * has all events up to `position`.
   */
  async finish(position: number): Promise<void> {
    if (this.#refused !== undefined) await this.#writeNext();
    // A later batch without the refused one would leave a gap. The log still has everything.
    if (this.#refused !== undefined) return;
    await this.#writeNext(this.#take(position));
    await this.#flush();
  }

  #setTimer(): void {
    if (this.#phase === 'stopped') return;
    this.#phase = 'waiting';
    const { engine, pages } = this.#parts.machine;
    const hasMore = engine.state.pages.hasMore || (this.#refused === undefined && pages.memory?.wantsWrite === true);
    this.#cancel = this.#parts.timers.schedule(hasMore ? BUSY_INTERVAL_MS : COMMIT_INTERVAL_MS, () => {
      this.#phase = 'due';
      this.#parts.wake();
    });
  }

  /** Makes the next batch end with a flush if the log has grown enough for that. Returns whether it has. */
  #askForFlush(): boolean {
    const { appendedBytes } = this.#parts.log;
    const { disk, unflushedPayloadBytes } = this.#parts.health;
    const logBytes = appendedBytes - this.#flushedAtBytes;
    if (logBytes < LOG_BYTES_PER_FLUSH && (this.#isDelayed || Math.max(logBytes, unflushedPayloadBytes) < disk.stepBytes)) return false;
    this.#flushedAtBytes = appendedBytes;
    this.#isFlushDue = true;
    return true;
  }

  #notePayload(): void {
    const { health, machine } = this.#parts;
    health.unflushedPayloadBytes = (machine.pages.memory?.payloadBytes ?? 0) - this.#payloadBytes.flushed;
  }

  /**
   * Whether enough has changed for an early batch. If more instances awaited paging than one batch takes, they would be written twice: row
   * by row first, and later as pages.
   */
  #hasBatch(position: number): boolean {
    return this.#parts.machine.pages.excess >= PAGES_PER_COMMIT || this.#countChangedRows(position) >= this.#rowsPerCommit;
  }

  /** Returns the number of changed rows, or 0 if they were counted only a few records ago. */
  #countChangedRows(position: number): number {
    if (Math.abs(position - this.#countedAt) < POSITIONS_PER_COUNT) return 0;
    this.#countedAt = position;
    let rows = 0;
    for (const { dirtyCount } of this.#parts.machine.engine.state.tables.values()) rows += dirtyCount;
    return rows;
  }

  /** Returns the highest key of an instance that is not new any more; -1 if all are new. */
  #lastOldKey(): number {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#periodStartedMs >= COMMIT_INTERVAL_MS) {
      this.#periodStartedMs = nowMs;
      if (this.#lastKeys.push(this.#parts.machine.engine.state.partition.lastKey) > PERIODS_WITHOUT_PAGE) this.#lastKeys.shift();
    }
    return this.#lastKeys.length < PERIODS_WITHOUT_PAGE ? -1 : (this.#lastKeys[0] ?? -1);
  }

  #take(position: number): Changes {
    const lastOldKey = this.#lastOldKey();
    // A page is a second copy of its rows until a compaction. Without room for it, only a lack of memory makes new ones.
    const hasRoom = this.#parts.health.disk.hasRoomFor(this.#parts.machine.engine.state.pages.bytes);
    const pages = this.#parts.machine.pages.take(PAGES_PER_COMMIT, hasRoom ? lastOldKey : -1);
    const rows: RowChange[] = [];
    for (const table of this.#parts.machine.engine.state.tables.values()) table.takeDirty(rows);
    const { memory } = this.#parts.machine.pages;
    memory?.taken();
    this.#shrinker.taken();
    // Little memory makes many small batches. Each flush leaves a file that the store must merge with much larger ones.
    if (memory?.budget.isShort === true) this.#unflushedUntilMs = this.#flushedAtMs + COMMITS_PER_FLUSH * COMMIT_INTERVAL_MS;
    this.#payloadBytes.taken = memory?.payloadBytes ?? 0;
    this.#rowsPerCommit = rowsBeforeNextCommit(rows);
    const { partition, erasures } = this.#parts.machine.engine.state;
    return { position, rows, pages, level: partition.level, erasedPosition: erasures.duePosition(this.#parts.clock.nowMs()) };
  }

  /** Writes the batch that the disk has refused, or the next one. */
  async #writeNext(changes?: Changes): Promise<void> {
    if (this.#refused !== undefined) return this.#write(this.#refused.batch, this.#refused.pages);
    if (changes === undefined) return;
    const { position, rows, pages, level, erasedPosition } = changes;
    const { machine } = this.#parts;
    const batch = { position, level, changes: rows.concat(await machine.pages.changesOf(pages)) };
    await this.#write(await machine.summaries.addTo(batch), pages);
    if (this.#refused !== undefined) return;
    this.#parts.purge.look(erasedPosition);
    if (this.#phase !== 'stopped') await this.#shrinker.look(rows.length + pages.length === 0);
  }

  async #write(batch: StateBatch, pages: readonly PageChange[]): Promise<void> {
    const { store, health } = this.#parts;
    if (store.failure !== undefined) return;
    // On a full disk every batch is flushed, so the log is deleted early. Those without changes are written, too: RocksDB
    // frees the space of deleted rows when it merges files, and it merges after some writes.
    const isUrgent = this.#isDelayed || health.disk.isFull;
    // The batch may need the space of log segments that were kept only while the disk had room.
    if (isUrgent) await this.#deleteLog();
    if (isUrgent || batch.position !== store.committedPosition || batch.changes.length > 0) {
      const problem = await store.commit(batch);
      this.#refused = problem?.kind === 'repeat' ? { batch, pages } : undefined;
      if (problem !== undefined) return this.#report(problem);
      this.#commits++;
      await this.#parts.machine.pages.stored(pages);
    }
    if (this.#parts.machine.pages.memory !== undefined) await this.#parts.machine.pages.evict();
    const hasEnough = this.#commits >= COMMITS_PER_FLUSH && this.#parts.clock.monotonicMs() >= this.#unflushedUntilMs;
    if (hasEnough || this.#isFlushDue || isUrgent) await this.#flush();
  }

  async #flush(): Promise<void> {
    const { log, store, health } = this.#parts;
    if (store.failure !== undefined || this.#commits === 0) return;
    this.#flushedAtBytes = log.appendedBytes;
    this.#isFlushDue = false;
    const problem = await store.flush();
    if (problem !== undefined) return this.#report(problem);
    this.#commits = 0;
    this.#flushedAtMs = this.#parts.clock.monotonicMs();
    this.#payloadBytes.flushed = this.#payloadBytes.taken;
    this.#notePayload();
    if (this.#isDelayed) health.storeResumed();
    this.#isDelayed = false;
    // A follower admits no commands, so nothing else measures its disk during a burst.
    health.disk.check();
    await this.#deleteLog();
  }

  async #deleteLog(): Promise<void> {
    const { log, store, retentions, health } = this.#parts;
    const { firstPosition } = log;
    const deleted = await log.deleteBefore(Math.min(store.durablePosition, retentions.releasedPosition(log, health.disk.isFull)) + 1);
    retentions.logShortened(firstPosition, log);
    if (!isProblem(deleted)) this.#parts.logDeleted();
    else if (deleted.kind !== 'closed') this.#parts.health.storeFailed(deleted.problem);
  }

  #report({ kind, problem }: StoreProblem): void {
    if (kind !== 'repeat') return this.#parts.health.storeFailed(problem);
    if (!this.#isDelayed) this.#parts.health.storeDelayed(problem);
    this.#isDelayed = true;
  }
}

/**
 * Returns after how many changed rows the next batch is written early. A batch that both adds and deletes many rows shows
 * that instances end as fast as they begin. Then an early batch only stores rows that the next one deletes, so the limit
 * rises above their number.
 */
export function rowsBeforeNextCommit(batch: readonly RowChange[]): number {
  let deleted = 0;
  for (const { row } of batch) if (row === null) deleted++;
  const replaced = Math.min(deleted, batch.length - deleted);
  return Math.min(Math.max(ROWS_PER_COMMIT, 4 * replaced), ROWS_PER_COMMIT_MAX);
}
