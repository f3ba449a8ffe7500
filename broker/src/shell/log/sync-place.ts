/** Decides where a sync runs: on the thread of the log, or in the thread pool. */
import type { Clock } from '../platform/clock.ts';
import type { DiskFile } from '../platform/disk.ts';
import { turn } from '../platform/event-loop.ts';

/**
 * A longer sync counts as slow, in milliseconds. While the thread is busy, those in the background
 * seem slow, too, because the thread hears of their end later.
 */
const FAST_MS_MAX = 0.5;
/** So many syncs must be fast before one may block the thread. */
const FAST_SYNCS_MIN = 16;
/** Further fast syncs that are counted. They make up for single slow ones, which every disk has. */
const FAST_SYNCS_MAX = 2 * FAST_SYNCS_MIN;
/** A slow sync takes so many fast ones from the count. */
const SLOW_SYNC_WEIGHT = 4;
/** After a longer sync the count begins anew, in milliseconds. */
const SLOW_MS_MAX = 2;

/**
 * Where syncs run.
 *
 * - `background`: in the thread pool, so the thread does other work meanwhile.
 * - `blocking`: on the thread. `test/bench/log.ts` on two cores, batches of 10 entries: 136 us of CPU
 *   and 0.24 ms a sync, in the background 248 us and 0.34 ms. But ordinary disks take 1 to 10 ms, in
 *   which the event loop stands still.
 * - `adaptive`: on the thread while the disk is fast and the thread has little else to do.
 */
export type SyncMode = 'background' | 'blocking' | 'adaptive';

/** Syncs the files of one log. */
export class SyncPlace {
  readonly #clock: Clock;
  readonly #mode: SyncMode;
  #fastSyncs = 0;
  /** No two syncs in one turn of the event loop block, so that others get their turn. */
  #hasBlocked = false;

  constructor(clock: Clock, mode: SyncMode) {
    this.#clock = clock;
    this.#mode = mode;
  }

  sync(file: DiskFile): Promise<void> | void {
    if (this.#mode === 'adaptive') return this.#adaptive(file);
    return this.#mode === 'blocking' ? file.syncNow() : file.sync();
  }

  #adaptive(file: DiskFile): Promise<void> | void {
    const startedMs = this.#clock.monotonicMs();
    if (this.#fastSyncs < FAST_SYNCS_MIN || this.#hasBlocked) return file.sync().then(() => this.#count(startedMs));
    this.#hasBlocked = true;
    void turn().then(() => {
      this.#hasBlocked = false;
    });
    file.syncNow();
    this.#count(startedMs);
  }

  #count(startedMs: number): void {
    const tookMs = this.#clock.monotonicMs() - startedMs;
    if (tookMs <= FAST_MS_MAX) this.#fastSyncs = Math.min(FAST_SYNCS_MAX, this.#fastSyncs + 1);
    else this.#fastSyncs = tookMs > SLOW_MS_MAX ? 0 : Math.max(0, this.#fastSyncs - SLOW_SYNC_WEIGHT);
  }
}
