/**
 * The calls that are under way. A client that closes waits for some of them and cancels the others.
 */
import { timerMs } from './cancellation.ts';

/**
 * A class, not an object literal. V8 would see that such literals survive for long, and allocate them and their `cancel` closure in the old
 * generation. There they would keep the request alive after the call has ended.
 */
class RunningCall {
  /** Whether closing gives the call time to end by itself. */
  readonly hasGrace: boolean;
  /**
   * Cleared when the call ends. An old hash table of the set may still refer to this object, and would keep the request alive through it.
   */
  cancel: (() => void) | undefined;

  constructor(hasGrace: boolean, cancel: () => void) {
    this.hasGrace = hasGrace;
    this.cancel = cancel;
  }
}

/** Calls under way, each with a way to cancel it. */
export class RunningCalls {
  readonly #calls = new Set<RunningCall>();
  #isGraceOver = false;
  /** Called when the last call has ended; set while `end` waits. */
  #onEmpty: (() => void) | undefined;

  /** Whether the time that `end` gave is over. Calls that fail from now on were cancelled by it. */
  get isGraceOver(): boolean {
    return this.#isGraceOver;
  }

  /** Adds a call. The result removes it and must be called when the call has ended. */
  add(hasGrace: boolean, cancel: () => void): () => void {
    const call = new RunningCall(hasGrace, cancel);
    this.#calls.add(call);
    return () => {
      call.cancel = undefined;
      this.#calls.delete(call);
      if (this.#calls.size === 0) this.#onEmpty?.();
    };
  }

  /**
   * Cancels calls without grace, waits up to `graceMs` for the others, then cancels those too.
   * Always resolves.
   */
  async end(graceMs: number): Promise<void> {
    for (const call of [...this.#calls]) if (!call.hasGrace) call.cancel?.();
    if (this.#calls.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, timerMs(graceMs));
        this.#onEmpty = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    this.#isGraceOver = true;
    for (const call of [...this.#calls]) call.cancel?.();
  }
}
