/**
 * Spaces the commit rounds of a leader whose host lacks processors. Each round costs every replica a sync, packets and cold
 * caches. A thread that has a processor to itself makes its rounds larger by falling behind. One that shares it is woken for each
 * packet, and so keeps them small just when the time is needed most.
 */

/** Longest time from the beginning of one round to that of the next, in milliseconds. */
export const SPACING_MS_MAX = 100;
/**
 * Rounds are so many times as far apart as the thread has waited for a processor during one. So the spacing grows while the thread
 * waits for more than a third of the time, and shrinks otherwise.
 */
const SPACING_PER_WAIT = 3;
/** Few callers who each wait for their answer would only be slowed, so rounds with fewer commands are not spaced. */
const ROUND_COMMANDS_MIN = 8;
/** For the same reason, each command of a round allows only so much spacing, in milliseconds. */
const COMMAND_MS_MAX = 4;
/** The weight of the newest round in the averages. */
const NEWEST_WEIGHT = 1 / 4;
/** After so long without a round, the averages tell nothing about the load; in milliseconds. */
const FORGET_MS = 1_000;

export class RoundSpacing {
  readonly #processorWaitMs: () => number;
  #beganAtMs = 0;
  /** What `processorWaitMs` returned then. Undefined: rounds were too small to ask. */
  #waitedMs: number | undefined;
  #averageCommands = 0;
  #averageWaitMs = 0;

  /** `processorWaitMs`: see `Platform.processorWaitMs`. */
  constructor(processorWaitMs: () => number) {
    this.#processorWaitMs = processorWaitMs;
  }

  /** Returns how long the next round should still collect commands, in whole milliseconds. */
  remainingMs(nowMs: number): number {
    const spacingMs = Math.min(SPACING_MS_MAX, SPACING_PER_WAIT * this.#averageWaitMs, COMMAND_MS_MAX * this.#averageCommands);
    return Math.max(0, Math.floor(this.#beganAtMs + spacingMs - nowMs));
  }

  /** A round begins with so many commands of callers. */
  began(nowMs: number, commands: number): void {
    if (nowMs - this.#beganAtMs > FORGET_MS) this.#averageCommands = 0;
    else this.#averageCommands += NEWEST_WEIGHT * (commands - this.#averageCommands);
    this.#beganAtMs = nowMs;
    const before = this.#waitedMs;
    this.#waitedMs = this.#averageCommands < ROUND_COMMANDS_MIN ? undefined : this.#processorWaitMs();
    if (before === undefined || this.#waitedMs === undefined) this.#averageWaitMs = 0;
    else this.#averageWaitMs += NEWEST_WEIGHT * (this.#waitedMs - before - this.#averageWaitMs);
  }
}
