/**
 * Decides how often a standby polls an archive whose store is metered (charges for each request). While the followed cluster is idle, it
 * polls rarely and reads only the marks: small documents that say how far each partition's log is archived. A round is a full check for new
 * log.
 */

import type { Clock } from '../../platform/clock.ts';
import { IDLE_MARK_MS, pauseAfter } from '../archive/pace.ts';
import type { ClusterCopy } from './cluster-copy.ts';

/** Pause between two looks: while the cluster is busy, and at most. In milliseconds. */
const POLL_MS = 500;
const IDLE_POLL_MS = 15_000;
/** A mark older than this is overdue, in milliseconds. After such a silence, a leader also updates its mark with its next upload. */
const MARK_AGE_MS_MAX = IDLE_MARK_MS + 5_000;
/** Longest time without a whole round, in milliseconds. With clocks that differ, the marks of a dead cluster can look fresh. */
const ROUND_MS_MAX = 300_000;

export class FollowPace {
  readonly #clock: Clock;
  readonly #isMetered: boolean;
  #ends = '';
  /** By the monotonic clock: the last round with news, and the last one at all. */
  #newsAtMs = 0;
  #roundAtMs = 0;

  constructor(clock: Clock, isMetered: boolean) {
    this.#clock = clock;
    this.#isMetered = isMetered;
    this.reset();
  }

  get pauseMs(): number {
    return pauseAfter(this.#quietMs, POLL_MS, IDLE_POLL_MS);
  }

  /** Goes back to the full pace. */
  reset(): void {
    this.#newsAtMs = this.#clock.monotonicMs();
  }

  noteRound({ partitions, untilMs }: ClusterCopy): void {
    const ends = partitions.map(({ mirror }) => mirror.lastPosition).join();
    if (ends !== this.#ends || untilMs === undefined) this.reset();
    [this.#ends, this.#roundAtMs] = [ends, this.#clock.monotonicMs()];
  }

  /** Resolves with whether the marks show that a round would find nothing. A cluster that was replaced writes none. */
  async isStillIdle({ partitions }: ClusterCopy): Promise<boolean> {
    if (this.#quietMs < MARK_AGE_MS_MAX || this.#clock.monotonicMs() - this.#roundAtMs > ROUND_MS_MAX) return false;
    const sinceMs = this.#clock.nowMs() - MARK_AGE_MS_MAX;
    return (await Promise.all(partitions.map(({ mirror }) => mirror.isCurrent(sinceMs)))).every(Boolean);
  }

  get #quietMs(): number {
    return this.#isMetered ? this.#clock.monotonicMs() - this.#newsAtMs : 0;
  }
}
