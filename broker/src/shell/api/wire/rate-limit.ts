/** Finds peers that flood the server with cheap frames. */
import type { Clock } from '../../platform/clock.ts';

/**
 * Allows a number of events in a period. It looks at the clock only when the number is reached, so
 * that an event costs next to nothing.
 */
export class RateLimit {
  readonly #eventsMax: number;
  readonly #periodMs: number;
  readonly #clock: Clock;
  #events = 0;
  #sinceMs: number;

  constructor(eventsMax: number, periodMs: number, clock: Clock) {
    this.#eventsMax = eventsMax;
    this.#periodMs = periodMs;
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Counts an event. Returns false when there were too many. */
  allows(): boolean {
    if (++this.#events <= this.#eventsMax) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs < this.#periodMs) return false;
    this.#sinceMs = nowMs;
    this.#events = 1;
    return true;
  }
}
