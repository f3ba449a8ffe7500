/**
 * Pauses the jobs of a push stream when its client stops reading. A receipt is the client's answer to an HTTP/2 ping that is sent after
 * jobs. Without this, a frozen client would get job after job, and use up the concurrency limits of their types.
 */
import { type Cancel, scheduleAnswerTimeout, type Timers } from '../../platform/timers.ts';

/** A client that sends no receipt for this long is silent, ms. With a short lease, the limit is a quarter of the lease. */
const SILENCE_MS_MAX = 1_000;

export class ReceiptWatch {
  readonly #timers: Timers;
  readonly #silenceMs: number;
  readonly #demand: { pause(): void; resume(): void };
  #awaited = 0;
  #hasReceived = false;
  #cancel: Cancel | undefined;

  /** `demand` is paused while the client is silent. */
  constructor(timers: Timers, leaseMs: number, demand: { pause(): void; resume(): void }) {
    this.#timers = timers;
    this.#silenceMs = Math.min(SILENCE_MS_MAX, Math.ceil(leaseMs / 4));
    this.#demand = demand;
  }

  requested(): void {
    this.#awaited++;
    this.#watch();
  }

  received(): void {
    this.#awaited--;
    this.#hasReceived = true;
    this.#demand.resume();
    this.#watch();
  }

  stop(): void {
    this.#awaited = Number.NEGATIVE_INFINITY;
    this.#cancel?.();
  }

  /** The timer is not cancelled by a receipt, because a busy stream has thousands each second. */
  #watch(): void {
    if (this.#cancel !== undefined || this.#awaited <= 0) return;
    this.#hasReceived = false;
    this.#cancel = scheduleAnswerTimeout(this.#timers, this.#silenceMs, () => {
      this.#cancel = undefined;
      if (this.#hasReceived) this.#watch();
      else this.#demand.pause();
    });
  }
}
