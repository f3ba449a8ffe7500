/** Warns if this broker's clock is ahead of another one that may lead. Due dates are times, so a change of leader then shortens all waits. */
import type { Logger } from '../../platform/logger.ts';

/** Twice the largest error of a reading, so that equal clocks never get a warning. In milliseconds. */
const LEAD_MS_MAX = 1_000;

export class ClockLead {
  readonly #log: Logger;
  #hasWarned = false;

  constructor(log: Logger) {
    this.#log = log;
  }

  /** `leadsMs`: by node id, how far this broker's clock is ahead of that broker's. */
  note(leadsMs: ReadonlyMap<number, number>): void {
    const [nodeId, leadMs = 0] = [...leadsMs].sort(([, left], [, right]) => right - left)[0] ?? [];
    // The warning is armed again only well below the limit, so that a lead near the limit does not cause a warning with every other
    // reading.
    if (leadMs <= LEAD_MS_MAX / 2) this.#hasWarned = false;
    if (leadMs <= LEAD_MS_MAX || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#log.warn(
      { nodeId, leadMs: Math.round(leadMs) },
      `the clock of this broker is ${(leadMs / 1000).toFixed(1)} s ahead of that of broker ${nodeId}, so leases and timers end that much early when it takes over a partition from there: synchronize the clocks with NTP`,
    );
  }
}
