/**
 * How often a metered store is used. While any partition of the cluster gets records, everything runs at its full pace. In an idle
 * cluster, marks only prove that nothing has happened, and every look finds the same.
 */
import type { Clock } from '../../platform/clock.ts';

/** A cluster is idle after so long without a record, in milliseconds. */
const IDLE_AFTER_MS = 5_000;
/** A busy cluster writes a chunk each second, so a shorter silence means nothing. In milliseconds. */
const SLOW_AFTER_MS = 2_000;
/** Time between two marks of an idle cluster, in milliseconds. With a standby's pause it stays well below the minute of the alerts. */
export const IDLE_MARK_MS = 25_000;
/** Pause between two looks of a leader for its fence, and the longest one in an idle cluster. In milliseconds. */
export const FENCE_POLL_MS = 1_000;
export const IDLE_FENCE_POLL_MS = 10_000;

/** The pause between two looks at the store. It grows with the time without news, so news waits no longer than the silence before it. */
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

  /** The same for all brokers. */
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
