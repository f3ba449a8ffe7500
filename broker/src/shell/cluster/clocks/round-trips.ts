/** Warns if another broker is too far away for the election time-out. */
import type { Logger } from '../../platform/logger.ts';

/** A fifth of the default election time-out, in milliseconds. */
const ROUND_TRIP_MS_MAX = 100;
/** So many slow answers in a row mean distance, and not a busy moment. */
const SLOW_ANSWERS = 30;

export class RoundTrips {
  readonly #limitMs: number;
  readonly #log: Logger;
  /** By node id: the slow answers since the last quick one, and the time of the quickest of them. */
  readonly #slow = new Map<number, { readonly count: number; readonly leastMs: number }>();

  /** `timeoutFactor`: how many times longer than by default the election time-out is. */
  constructor(timeoutFactor: number, log: Logger) {
    this.#limitMs = timeoutFactor * ROUND_TRIP_MS_MAX;
    this.#log = log;
  }

  note(nodeId: number, tookMs: number): void {
    if (tookMs <= this.#limitMs) return void this.#slow.delete(nodeId);
    const before = this.#slow.get(nodeId);
    const [count, leastMs] = [(before?.count ?? 0) + 1, Math.min(before?.leastMs ?? tookMs, tookMs)];
    this.#slow.set(nodeId, { count, leastMs });
    if (count !== SLOW_ANSWERS) return;
    const roundTripMs = Math.ceil(leastMs);
    this.#log.warn(
      { nodeId, roundTripMs },
      `a round trip to broker ${nodeId} takes ${roundTripMs} ms or more, so healthy leaders can count as failed: unless it is overloaded, set --election-timeout-ms to at least ${5 * roundTripMs} on all brokers`,
    );
  }
}
