/** Ends calls whose time is over. */
import type { Clock } from '../../platform/clock.ts';
import type { Timers } from '../../platform/timers.ts';
import { TransientMap } from '../../platform/transient-map.ts';

/**
 * Time between two checks of the open calls, ms. Clients normally enforce their own deadlines, so one coarse timer for all calls is enough.
 */
const STEP_MS = 250;

/** A call that may have a deadline. */
interface Expiring {
  expire(): void;
}

export class Deadlines {
  readonly #clock: Clock;
  readonly #timers: Timers;
  /** When each call ends, ms of the monotonic clock. */
  readonly #endsAtMs = new TransientMap<Expiring, number>();
  #isWaiting = false;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  add(call: Expiring, timeoutMs: number): void {
    this.#endsAtMs.set(call, this.#clock.monotonicMs() + timeoutMs);
    if (!this.#isWaiting) this.#wait();
  }

  remove(call: Expiring): void {
    this.#endsAtMs.delete(call);
  }

  #wait(): void {
    this.#isWaiting = true;
    this.#timers.schedule(STEP_MS, () => {
      this.#isWaiting = false;
      const nowMs = this.#clock.monotonicMs();
      for (const [call, endsAtMs] of this.#endsAtMs.entries()) {
        if (endsAtMs > nowMs) continue;
        this.#endsAtMs.delete(call);
        call.expire();
      }
      if (this.#endsAtMs.size > 0) this.#wait();
    });
  }
}
