/**
 * Decides how often brokers use an archive whose store is metered (charges for each request, as S3 does). While any partition of the
 * cluster gets records, everything runs at full pace. An idle cluster polls less often, and writes fewer marks: the documents that confirm
 * up to which time the log is archived.
 */
import type { Clock } from '../../platform/clock.ts';

/** A cluster is idle after so long without a record, in milliseconds. */
const IDLE_AFTER_MS = 5_000;
/** Polling slows down after this silence. A busy cluster uploads log each second, so a shorter one means nothing. In milliseconds. */
const SLOW_AFTER_MS = 2_000;
/**
 * Time between two marks of an idle cluster, in milliseconds. Even with a standby's polling, the lag stays well below the alerts' minute.
 */
export const IDLE_MARK_MS = 25_000;
/**
 * How often a leader polls for a fence, the document that says that its cluster was replaced, and the longest pause in an idle cluster. In
 * milliseconds.
 */
export const FENCE_POLL_MS = 1_000;
export const IDLE_FENCE_POLL_MS = 10_000;

/**
 * The pause between two polls of the store. It grows with the quiet time, so a change is never delayed by more than the silence before it.
 */
export function pauseAfter(quietMs: number, busyMs: number, idleMs: number): number {
  return quietMs < SLOW_AFTER_MS ? busyMs : Math.min(idleMs, Math.max(busyMs, quietMs));
}

/** When the cluster has last got a record, as far as one broker knows. */
export class Activity {
  readonly #clock: Clock;
  readonly #isMetered: boolean;
  readonly #positions: () => readonly number[];
  #seen = '';
  /** By the monotonic clock. */
  #ownAtMs: number;
  #otherAtMs = Number.NEGATIVE_INFINITY;

  /** `positions`: the ends of the logs of the broker's replicas. */
  constructor(clock: Clock, isMetered: boolean, positions: () => readonly number[]) {
    this.#clock = clock;
    this.#isMetered = isMetered;
    this.#positions = positions;
    this.#ownAtMs = clock.monotonicMs();
  }

  /** Time since a replica of this broker has got a record. Always 0 with a store whose requests are free. */
  get ownQuietMs(): number {
    if (!this.#isMetered) return 0;
    const [nowMs, seen] = [this.#clock.monotonicMs(), this.#positions().join()];
    if (seen !== this.#seen) [this.#seen, this.#ownAtMs] = [seen, nowMs];
    return nowMs - this.#ownAtMs;
  }

  /** Time since any broker has got a record. */
  get quietMs(): number {
    return Math.min(this.ownQuietMs, this.#clock.monotonicMs() - this.#otherAtMs);
  }

  get isIdle(): boolean {
    return this.quietMs >= IDLE_AFTER_MS;
  }

  /** Takes the {@link ownQuietMs} of another broker. */
  noteOther(quietMs: number): void {
    this.#otherAtMs = Math.max(this.#otherAtMs, this.#clock.monotonicMs() - quietMs);
  }
}
