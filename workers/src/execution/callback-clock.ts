/** Applies a task's timeout to the user callbacks that the worker awaits around the handler: schemas, codecs, stores and sinks. */
import { TimedOut } from '../job/errors.ts';
import type { Timing } from '../time/timing.ts';

export class CallbackClock {
  readonly #timing: Timing;
  readonly limitMs: number;
  #spentMs = 0;

  constructor(timing: Timing, limitMs: number) {
    this.#timing = timing;
    this.limitMs = limitMs;
  }

  /** Returns and resets the time used by calls before the handler, in milliseconds. So only the first attempt is charged for it. */
  takeSpentMs(): number {
    const spentMs = this.#spentMs;
    this.#spentMs = 0;
    return spentMs;
  }

  /** For a call before the handler, with which it shares the timeout. Rejects with `TimedOut`. */
  async before<T>(what: string, call: () => T): Promise<Awaited<T>> {
    const beganAtMs = this.#timing.now();
    try {
      return await this.#limited(what, call, this.limitMs - this.#spentMs);
    } finally {
      this.#spentMs += this.#timing.now() - beganAtMs;
    }
  }

  /** For a call after the handler. It gets a full timeout of its own, so that a slow handler keeps its result. Rejects with `TimedOut`. */
  after<T>(what: string, call: () => T): Promise<Awaited<T>> {
    return this.#limited(what, call, this.limitMs);
  }

  async #limited<T>(what: string, call: () => T, leftMs: number): Promise<Awaited<T>> {
    const { promise: timeUp, reject } = Promise.withResolvers<never>();
    const cancel = this.#timing.after(leftMs, () =>
      reject(new TimedOut(`Expected ${what} to end within the timeout of ${this.limitMs} ms, but it did not`)),
    );
    try {
      return await Promise.race([call(), timeUp]);
    } finally {
      cancel();
    }
  }
}

type Timed = { readonly callbacks?: CallbackClock | undefined } | undefined;

/** See {@link CallbackClock.before}. Without a timeout, it only makes the call. */
export function beforeHandler<T>(scope: Timed, what: string, call: () => T): T | Promise<Awaited<T>> {
  return scope?.callbacks ? scope.callbacks.before(what, call) : call();
}

/** See {@link CallbackClock.after}. Without a timeout, it only makes the call. */
export function afterHandler<T>(scope: Timed, what: string, call: () => T): T | Promise<Awaited<T>> {
  return scope?.callbacks ? scope.callbacks.after(what, call) : call();
}
