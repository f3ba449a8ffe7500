/** Time limits that are all equally long and are mostly cancelled, such as those of calls. */
import type { Clock } from './clock.ts';
import type { Cancel, Timers } from './timers.ts';

/** A call that waits, between the one before it and the one behind it. */
interface Waiting {
  readonly dueAtMs: number;
  readonly run: () => void;
  earlier: Waiting | undefined;
  later: Waiting | undefined;
}

/**
 * Schedules calls after one delay. They become due in the order in which they came, so one timer serves them all. A timer
 * for each would cost a few percent of a command.
 */
export class SameDelay {
  /** Milliseconds. */
  readonly delayMs: number;
  readonly #clock: Clock;
  readonly #timers: Timers;
  #first: Waiting | undefined;
  #last: Waiting | undefined;
  #hasTimer = false;

  constructor(delayMs: number, clock: Clock, timers: Timers) {
    this.delayMs = delayMs;
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Calls `run` once after the delay. */
  schedule(run: () => void): Cancel {
    const waiting: Waiting = { dueAtMs: this.#clock.monotonicMs() + this.delayMs, run, earlier: this.#last, later: undefined };
    if (this.#last === undefined) this.#first = waiting;
    else this.#last.later = waiting;
    this.#last = waiting;
    if (!this.#hasTimer) this.#setTimer(this.delayMs);
    return () => this.#remove(waiting);
  }

  #remove(waiting: Waiting): void {
    const { earlier, later } = waiting;
    if (earlier === undefined && waiting !== this.#first) return;
    if (earlier === undefined) this.#first = later;
    else earlier.later = later;
    if (later === undefined) this.#last = earlier;
    else later.earlier = earlier;
    waiting.earlier = undefined;
    waiting.later = undefined;
  }

  #setTimer(delayMs: number): void {
    this.#hasTimer = true;
    this.#timers.schedule(delayMs, () => this.#runDue());
  }

  #runDue(): void {
    const nowMs = this.#clock.monotonicMs();
    for (let due = this.#first; due !== undefined && due.dueAtMs <= nowMs; due = this.#first) {
      this.#remove(due);
      due.run();
    }
    if (this.#first === undefined) this.#hasTimer = false;
    else this.#setTimer(Math.ceil(this.#first.dueAtMs - nowMs));
  }
}
