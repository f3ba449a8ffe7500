/**
 * Decides how long the broker collects a partition's new records before it sends them to an exporter as one batch. The history (the
 * database that answers queries) is written by an exporter too, and its delay adapts to whether anybody reads it.
 */
import type { Clock } from '../../platform/clock.ts';
import type { BatchSize } from './exporter.ts';

/** Longest delay of a history that nobody reads, in milliseconds. */
export const UNREAD_DELAY_MS_MAX = 2_000;
/** So long after its last reader, a history counts as read, in milliseconds. Each scrape of the metrics is a reader, too. */
const READ_FOR_MS = 1_000;
/** Longest wait of readers for the records that a long delay has held back, in milliseconds. */
const CATCH_UP_MS_MAX = 1_000;
/** The part of a batch that a delay aims at. What exceeds a batch needs a transaction of its own. */
const BATCH_SHARE = 0.75;

/** What a reader waits for. */
export interface CatchUp {
  readonly position: number;
  /** Longest time that the reader waits, because the history may be paused or failing. */
  readonly waitMs: number;
}

/**
 * The delay is the one that the exporter asks for. For the history, it grows while records keep coming and nobody reads, as on most
 * followers: more rows are then created and finished within one transaction, and are written only once. A reader ends the long delay, and
 * waits for the records that it has held back.
 */
export class CollectionDelay {
  readonly #batch: BatchSize;
  readonly #maxMs: number;
  readonly #clock: Clock;
  #ms: number;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #owed = { position: 0, untilMs: 0 };

  /** `mayGrow`: whether the delay may grow. That is safe only if all readers of the exporter's target call {@link read}. */
  constructor(batch: BatchSize, mayGrow: boolean, clock: Clock) {
    this.#batch = batch;
    this.#maxMs = mayGrow ? UNREAD_DELAY_MS_MAX : batch.delayMs;
    this.#clock = clock;
    this.#ms = batch.delayMs;
  }

  /** Returns the next delay in milliseconds. `bytes`: what the last one has collected. `idleMs`: how long no record came after it. */
  next(bytes: number, idleMs: number): number {
    const { delayMs } = this.#batch;
    const isUnread = this.#clock.monotonicMs() - this.#readAtMs >= READ_FOR_MS;
    if (!isUnread || bytes === 0 || idleMs >= delayMs) return (this.#ms = delayMs);
    const factor = Math.min(2, (BATCH_SHARE * this.#batch.bytes) / bytes);
    return (this.#ms = Math.max(delayMs, Math.min(this.#ms * factor, this.#maxMs)));
  }

  /** Somebody reads the target. Returns what the feed must send at once; undefined if no long delay has held anything back. */
  read(committedPosition: number): CatchUp | undefined {
    const nowMs = this.#clock.monotonicMs();
    this.#readAtMs = nowMs;
    if (this.#ms > this.#batch.delayMs) this.#owed = { position: committedPosition, untilMs: nowMs + CATCH_UP_MS_MAX };
    this.#ms = this.#batch.delayMs;
    const { position, untilMs } = this.#owed;
    return nowMs < untilMs ? { position, waitMs: untilMs - nowMs } : undefined;
  }
}
