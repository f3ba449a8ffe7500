/** Limits the wait for a result on the job stream by time and by a signal. */

import { InFlight } from '../execution/in-flight.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import { asGatewayError, type CallLimits, GatewayError } from './gateway.ts';

/**
 * A pair of callbacks, of which one is called once when a command ends. They must not throw. A promise is avoided because it would live
 * until the broker has answered, and be copied by every garbage collection in between.
 */
export interface Waiter<Result = void> {
  resolve(result: Result): void;
  reject(error: unknown): void;
}

type Reject = (error: GatewayError) => void;

/**
 * Those who wait, by the signal that ends their wait. A busy worker starts thousands of waits a
 * second with the same signal, so each signal gets one listener for all of them.
 */
const waitingBySignal = new WeakMap<AbortSignal, InFlight<number, Reject>>();
let lastGroup = 0;

function waitingFor(signal: AbortSignal): InFlight<number, Reject> {
  const known = waitingBySignal.get(signal);
  if (known) return known;
  const waiting = new InFlight<number, Reject>();
  waitingBySignal.set(signal, waiting);
  const abort = () => {
    for (const reject of waiting.values()) reject(new GatewayError('CANCELLED', 'The worker has stopped waiting for the result'));
  };
  signal.addEventListener('abort', abort, { once: true });
  return waiting;
}

/** A wait may end earlier by this part of its time, if it can then share a timer. */
const EARLY_SHARE_MAX = 0.001;

/** Waits that began together with equal limits. They have one timer, and one entry at their signal. */
class WaitGroup {
  readonly #limits: CallLimits;
  readonly #joinableUntilMs: number;
  readonly #id = ++lastGroup;
  readonly #cancelTimer: Cancel;
  /** An entry becomes undefined once its waiter has been called. */
  readonly #waiters: (Waiter<unknown> | undefined)[] = [];
  #open = 0;

  constructor(limits: CallLimits, timing: Timing, nowMs: number) {
    const { deadlineMs, signal } = limits;
    this.#limits = limits;
    this.#joinableUntilMs = nowMs + EARLY_SHARE_MAX * deadlineMs;
    this.#cancelTimer = timing.after(deadlineMs, () =>
      this.#fail(new GatewayError('DEADLINE_EXCEEDED', `No result came within ${deadlineMs} ms`)),
    );
    if (signal) waitingFor(signal).set(this.#id, (error) => this.#fail(error));
  }

  accepts({ deadlineMs, signal }: CallLimits, nowMs: number): boolean {
    const hasEnded = this.#open === 0;
    return !hasEnded && nowMs <= this.#joinableUntilMs && deadlineMs === this.#limits.deadlineMs && signal === this.#limits.signal;
  }

  add(result: Promise<unknown>, waiter: Waiter<unknown>): void {
    const index = this.#waiters.length;
    result.then(
      (value) => this.#take(index)?.resolve(value),
      (error: unknown) => this.#take(index)?.reject(asGatewayError(error)),
    );
    this.#waiters.push(waiter);
    this.#open++;
  }

  #take(index: number): Waiter<unknown> | undefined {
    const waiter = this.#waiters[index];
    this.#waiters[index] = undefined;
    if (waiter !== undefined && --this.#open === 0) this.#end();
    return waiter;
  }

  #fail(error: GatewayError): void {
    for (const index of this.#waiters.keys()) this.#take(index)?.reject(error);
  }

  #end(): void {
    const { signal } = this.#limits;
    this.#cancelTimer();
    if (signal) waitingFor(signal).delete(this.#id);
  }
}

/** The waits of one job stream. */
export class ResultWaits {
  readonly #timing: Timing;
  #latest: WaitGroup | undefined;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /**
   * Ends as `result` does, or with DEADLINE_EXCEEDED or CANCELLED when the time or the signal ends
   * the wait before. Rejects with a `GatewayError` only.
   */
  add<Result>(result: Promise<Result>, limits: CallLimits, waiter: Waiter<Result>): void {
    const nowMs = this.#timing.now();
    if (this.#latest?.accepts(limits, nowMs) !== true) this.#latest = new WaitGroup(limits, this.#timing, nowMs);
    this.#latest.add(result, waiter);
  }
}
