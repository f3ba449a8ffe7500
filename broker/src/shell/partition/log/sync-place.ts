/** Decides where an fsync of the log runs: on the event loop's thread, which is cheaper and faster but blocks it, or in the thread pool. */
import type { Clock } from '../../platform/clock.ts';
import type { DiskFile } from '../../platform/disk.ts';
import { turn } from '../../platform/event-loop.ts';

/**
 * Syncs may block a thread that has other work only if they take at most so many milliseconds. While the thread is busy, background syncs
 * seem slow too, because it learns of their end late.
 */
const SHARED_MS_MAX = 0.5;
/** The same for a thread whose work waits for the sync anyway. Only queries and health checks are held up. */
const ALONE_MS_MAX = 10;
/**
 * The sync of a batch with more bytes never counts as the thread's only work. About as many new commands arrive during that sync, and the
 * thread can read them meanwhile.
 */
const ALONE_BYTES_MAX = 256 * 1024;
/** So many syncs must be fast before one may block the thread. */
const FAST_SYNCS_MIN = 16;
/** Further fast syncs that are counted. They make up for single slow ones, which every disk has. */
const FAST_SYNCS_MAX = 2 * FAST_SYNCS_MIN;
/** One slow sync cancels so many fast ones. A sync that takes more than so many times the limit resets the count. */
const SLOW_SYNC_WEIGHT = 4;

/**
 * Where syncs run.
 *
 * - `background`: in the thread pool, so the thread does other work meanwhile.
 * - `blocking`: on the thread. `test/bench/log.ts` on two cores, batches of 10 entries: 136 us of CPU
 *   and 0.24 ms a sync, in the background 248 us and 0.34 ms. But ordinary disks take 1 to 10 ms, in
 *   which the event loop stands still.
 * - `adaptive`: on the thread while the disk is fast, or while no other work waits for the thread.
 */
export type SyncMode = 'background' | 'blocking' | 'adaptive';

/** What the syncs of a log have needed. */
export interface SyncTimes {
  /** Number of the syncs that have ended, and their time together, in milliseconds. */
  readonly count: number;
  readonly totalMs: number;
  /** For how long the present one runs, in milliseconds; 0 if none does. */
  readonly runningMs: number;
}

/** Tells whether the last syncs were shorter than a limit. */
class FastSyncs {
  readonly #msMax: number;
  #count = 0;

  constructor(msMax: number) {
    this.#msMax = msMax;
  }

  get areEnough(): boolean {
    return this.#count >= FAST_SYNCS_MIN;
  }

  add(tookMs: number): void {
    if (tookMs <= this.#msMax) this.#count = Math.min(FAST_SYNCS_MAX, this.#count + 1);
    else this.#count = tookMs > SLOW_SYNC_WEIGHT * this.#msMax ? 0 : Math.max(0, this.#count - SLOW_SYNC_WEIGHT);
  }
}

/** Syncs the files of one log. */
export class SyncPlace {
  readonly #clock: Clock;
  readonly #mode: SyncMode;
  readonly #isOnlyPartition: () => boolean;
  readonly #whenShared = new FastSyncs(SHARED_MS_MAX);
  readonly #whenAlone = new FastSyncs(ALONE_MS_MAX);
  /** A sync has blocked the thread in this turn of the event loop. The next one must not, so that other work gets its turn. */
  #hasBlocked = false;
  #ended = 0;
  #totalMs = 0;
  /** When the sync in the thread pool has begun. */
  #runningSinceMs: number | undefined;

  /** `isOnlyPartition`: whether the broker has no other partition and no cluster, so that all commands wait for the sync anyway. */
  constructor(clock: Clock, mode: SyncMode, isOnlyPartition = (): boolean => false) {
    this.#clock = clock;
    this.#mode = mode;
    this.#isOnlyPartition = isOnlyPartition;
  }

  /** Only the mode `adaptive` measures its syncs. */
  get times(): SyncTimes {
    const runningMs = this.#runningSinceMs === undefined ? 0 : this.#clock.monotonicMs() - this.#runningSinceMs;
    return { count: this.#ended, totalMs: this.#totalMs, runningMs };
  }

  /** Returns no promise when the file is durable already. `bytes`: how much was written since its last sync, if that is known. */
  sync(file: DiskFile, bytes = Number.POSITIVE_INFINITY): Promise<void> | void {
    if (this.#mode === 'adaptive') return this.#adaptive(file, bytes);
    return this.#mode === 'blocking' ? file.syncNow() : file.sync();
  }

  #adaptive(file: DiskFile, bytes: number): Promise<void> | void {
    const startedMs = this.#clock.monotonicMs();
    const mayBlock = (bytes <= ALONE_BYTES_MAX && this.#whenAlone.areEnough && this.#isOnlyPartition()) || this.#takeSharedTurn();
    this.#runningSinceMs = startedMs;
    if (!mayBlock) return file.sync().then(() => this.#count(startedMs));
    file.syncNow();
    this.#count(startedMs);
  }

  /** Returns whether a sync may block a thread that has other work. */
  #takeSharedTurn(): boolean {
    if (!this.#whenShared.areEnough || this.#hasBlocked) return false;
    this.#hasBlocked = true;
    void turn().then(() => {
      this.#hasBlocked = false;
    });
    return true;
  }

  #count(startedMs: number): void {
    const tookMs = this.#clock.monotonicMs() - startedMs;
    this.#runningSinceMs = undefined;
    this.#ended++;
    this.#totalMs += tookMs;
    this.#whenShared.add(tookMs);
    this.#whenAlone.add(tookMs);
  }
}
