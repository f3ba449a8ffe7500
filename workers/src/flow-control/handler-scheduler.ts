/**
 * Decides when handlers begin. Handlers that compute without a wait block the event loop; the
 * scheduler makes a break between them, so that commands and lease renewals of other jobs are sent
 * in time.
 */
import type { Timing } from '../time/timing.ts';

/** Time that handlers may compute before there is a break, in milliseconds. */
const BUSY_MS_MAX = 100;
/** Length of a break, in milliseconds: a command needs some turns of the event loop to be sent. */
const BREAK_MS = 5;
/**
 * Handlers that compute for less are not counted, in milliseconds: most only start a call and wait
 * for it.
 */
const COUNTED_MS_MIN = 1;

type Begin = (nowMs: number) => void;

/** Starts the handlers of one worker, in the order of their jobs. */
export class HandlerScheduler {
  readonly #timing: Timing;
  readonly #waiting: Begin[] = [];
  /** When the first handler began that was counted in this turn of the event loop. */
  #busySinceMs: number | undefined;
  #busyMs = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /**
   * The earliest time at which a message that is read now can have arrived, in milliseconds since 1970. It may have waited in the socket
   * while a handler blocked the event loop.
   */
  arrivedAtMs(): number {
    return this.#busySinceMs ?? this.#timing.now();
  }

  /** Calls `begin` now, or after a break when earlier handlers have computed for long. */
  run(begin: Begin): void {
    if (this.#busyMs >= BUSY_MS_MAX) this.#waiting.push(begin);
    else this.#call(begin);
  }

  #call(begin: Begin): void {
    const beganAtMs = this.#timing.now();
    begin(beganAtMs);
    const tookMs = this.#timing.now() - beganAtMs;
    if (tookMs < COUNTED_MS_MIN) return;
    this.#busyMs += tookMs;
    if (this.#busySinceMs === undefined) this.#timing.soon(() => this.#endTurn());
    this.#busySinceMs ??= beganAtMs;
  }

  #endTurn(): void {
    this.#busySinceMs = undefined;
    if (this.#busyMs >= BUSY_MS_MAX) this.#timing.after(BREAK_MS, () => this.#endBreak());
    else this.#busyMs = 0;
  }

  #endBreak(): void {
    this.#busyMs = 0;
    while (this.#busyMs < BUSY_MS_MAX) {
      const begin = this.#waiting.shift();
      if (!begin) return;
      this.#call(begin);
    }
  }
}
