/** Virtual time for a worker and its broker. The worker can stand still while the broker goes on. */
import { setImmediate as turn } from 'node:timers/promises';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { Cancel, Timing } from '../../../workers/src/time/timing.ts';
import { EventQueue } from '../event-queue.ts';

/** Events of one seed. More mean a loop that never waits. */
const EVENTS_MAX = 200_000;

interface Timer {
  run: (() => void) | undefined;
  readonly isOfWorker: boolean;
}

export class Clock {
  readonly #queue = new EventQueue<Timer>();
  /** What fell due while the worker stood still. */
  readonly #missed: Timer[] = [];
  #isFrozen = false;
  /** The time of the worker, of its handlers, and of the messages that reach it. */
  readonly worker: Timing;
  events = 0;

  constructor(random: Random) {
    this.worker = {
      now: () => this.nowMs,
      after: (delayMs, run) => this.#add(delayMs, run, true),
      soon: (run) => void this.#add(0, run, true),
      random: () => random.fraction(),
    };
  }

  get nowMs(): number {
    return this.#queue.nowMs;
  }

  /** A timer of the broker. */
  after(delayMs: number, run: () => void): Cancel {
    return this.#add(delayMs, run, false);
  }

  freeze(spanMs: number): void {
    if (this.#isFrozen) return;
    this.#isFrozen = true;
    this.after(spanMs, () => {
      for (const timer of this.#missed.splice(0)) this.#queue.add(0, timer);
      this.#isFrozen = false;
    });
  }

  /** Runs events, and all promises after each, until `isDone` or the time. */
  async runUntil(endMs: number, isDone: () => boolean): Promise<void> {
    await turn();
    while (!isDone() && this.#queue.nextMs <= endMs) {
      const timer = this.#queue.take();
      if (timer.run === undefined) continue;
      if (timer.isOfWorker && this.#isFrozen) {
        this.#missed.push(timer);
        continue;
      }
      if (++this.events > EVENTS_MAX) throw new Error('The worker is in a loop that never waits');
      timer.run();
      await turn();
    }
  }

  #add(delayMs: number, run: () => void, isOfWorker: boolean): Cancel {
    const timer: Timer = { run, isOfWorker };
    this.#queue.add(Math.max(0, delayMs), timer);
    return () => {
      timer.run = undefined;
    };
  }
}
