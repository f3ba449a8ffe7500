/** The timer behind an attempt's timeout. It is paused while the job waits for its turn, as in a batch or a pipeline's queue. */
import type { JobContext } from '../job/context.ts';
import type { Outcome } from '../job/outcome.ts';
import type { Cancel, Timing } from '../time/timing.ts';

/** The member of a context that has its clock. It survives `{ ...ctx }`. */
export const clockKey: unique symbol = Symbol.for('millrace.clock');

/** The clock of the innermost time-out around a context. */
export function clockOf(ctx: JobContext): AttemptClock | undefined {
  return (ctx as { [clockKey]?: AttemptClock })[clockKey];
}

export class AttemptClock {
  readonly #timing: Timing;
  /** The clock of an enclosing timeout interceptor, if timeouts are nested. */
  readonly #outer: AttemptClock | undefined;
  readonly #onTimeUp: () => void;
  #leftMs: number;
  #resumedAtMs = 0;
  #cancel: Cancel | undefined;
  #isStopped = false;
  #verdict: Outcome | undefined;

  /** Starts the clock. `ctx` is the context outside of its time-out. */
  constructor(timing: Timing, limitMs: number, ctx: JobContext, onTimeUp: () => void) {
    this.#timing = timing;
    this.#outer = clockOf(ctx);
    this.#onTimeUp = onTimeUp;
    this.#leftMs = limitMs;
    this.resume();
  }

  /** The outcome that replaces the handler's own, once this timeout or an enclosing one has expired. */
  get verdict(): Outcome | undefined {
    return this.#verdict ?? this.#outer?.verdict;
  }

  set verdict(verdict: Outcome) {
    this.#verdict = verdict;
  }

  pause(): void {
    this.#outer?.pause();
    if (this.#cancel === undefined) return;
    this.#cancel();
    this.#cancel = undefined;
    this.#leftMs -= this.#timing.now() - this.#resumedAtMs;
  }

  resume(): void {
    this.#outer?.resume();
    if (this.#cancel !== undefined || this.#isStopped) return;
    this.#resumedAtMs = this.#timing.now();
    this.#cancel = this.#timing.after(this.#leftMs, () => {
      this.#isStopped = true;
      this.#onTimeUp();
    });
  }

  /** The attempt has ended. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }
}
