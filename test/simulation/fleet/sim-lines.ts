/** The lines between the processes of a simulated fleet. As with TCP, what is sent arrives in order, or waits while it cannot. */

import type { SimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import type { Timers } from '../../../broker/src/shell/platform/timers.ts';

/** One run of a process. */
export interface Endpoint {
  readonly host: string;
  readonly timers: Timers;
  state: 'running' | 'frozen' | 'dead';
}

export class Lines {
  readonly scheduler: SimScheduler;
  /** Returns the delay of a message, in milliseconds. */
  readonly delayMs: (from: string, to: string) => number;
  /** Pipes with messages that wait for a line or a process. */
  readonly stalled = new Set<Pipe>();
  /** As "from>to", with the number of faults that interrupt it. */
  readonly #cuts = new Map<string, number>();

  constructor(scheduler: SimScheduler, delayMs: Lines['delayMs']) {
    this.scheduler = scheduler;
    this.delayMs = delayMs;
  }

  /** Interrupts one direction. Returns a function that repairs it. */
  cut(from: string, to: string): () => void {
    const count = (change: number): void => void this.#cuts.set(`${from}>${to}`, (this.#cuts.get(`${from}>${to}`) ?? 0) + change);
    count(1);
    return () => {
      count(-1);
      this.wake();
    };
  }

  isCut(from: string, to: string): boolean {
    return (this.#cuts.get(`${from}>${to}`) ?? 0) > 0;
  }

  /** Lets waiting messages try again. */
  wake(): void {
    for (const pipe of this.stalled) pipe.retry();
    this.stalled.clear();
  }
}

/** One direction of a connection. A message is what happens when it arrives. */
export class Pipe {
  readonly #lines: Lines;
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #onStall: () => void;
  /** Messages whose time has come. */
  #due: (() => void)[] = [];
  #lastArrivalMs = 0;
  #isBroken = false;

  constructor(lines: Lines, from: Endpoint, to: Endpoint, onStall: () => void) {
    this.#lines = lines;
    this.#from = from;
    this.#to = to;
    this.#onStall = onStall;
  }

  get isStalled(): boolean {
    return this.#due.length > 0;
  }

  send(arrive: () => void): void {
    if (this.#from.state === 'dead') return;
    this.#later(() => {
      if (!this.#isBroken) this.#due.push(arrive);
    });
  }

  /** Sends what the kernel sends when a process ends. With `losesRest`, nothing else arrives any more. */
  close(arrive: () => void, losesRest: boolean): void {
    if (losesRest) [this.#isBroken, this.#due] = [true, []];
    this.#later(() => this.#due.push(arrive));
  }

  retry(): void {
    this.#later(() => undefined);
  }

  #later(becomeDue: () => void): void {
    const { scheduler, delayMs } = this.#lines;
    // Calls that are due at the same time run in any order.
    this.#lastArrivalMs = Math.max(scheduler.elapsedMs() + delayMs(this.#from.host, this.#to.host), this.#lastArrivalMs + 1e-6);
    scheduler.at(this.#lastArrivalMs, () => {
      becomeDue();
      this.#deliver();
    });
  }

  #deliver(): void {
    if (this.#to.state === 'frozen' || this.#lines.isCut(this.#from.host, this.#to.host)) {
      this.#lines.stalled.add(this);
      return this.#onStall();
    }
    for (const arrive of this.#due.splice(0)) if (this.#to.state !== 'dead') arrive();
  }
}
