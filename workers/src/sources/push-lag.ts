/**
 * Detects a worker that cannot keep up with a push stream. While reading is paused, jobs wait in the transport's buffers, and nobody renews
 * their leases. `onLag` is called when the buffers may not have been empty for `lagMsMax` milliseconds.
 */
import type { Cancel, Timing } from '../time/timing.ts';

/** A stream that was read for so long without a pause has empty buffers, in milliseconds. */
const CAUGHT_UP_MS = 50;

export class PushLag {
  readonly #timing: Timing;
  readonly #lagMsMax: number;
  readonly #onLag: () => void;
  /** Undefined while the stream is paused. */
  #readingSinceMs: number | undefined = Number.NEGATIVE_INFINITY;
  #behindSinceMs = 0;
  #cancel: Cancel | undefined;

  constructor(timing: Timing, lagMsMax: number, onLag: () => void) {
    this.#timing = timing;
    this.#lagMsMax = lagMsMax;
    this.#onLag = onLag;
  }

  paused(): void {
    if (this.#hasCaughtUp) this.#behindSinceMs = this.#timing.now();
    this.#readingSinceMs = undefined;
    this.#cancel ??= this.#timing.after(this.#leftMs, () => this.#check());
  }

  resumed(): void {
    this.#readingSinceMs ??= this.#timing.now();
  }

  stop(): void {
    this.#cancel?.();
  }

  get #hasCaughtUp(): boolean {
    return this.#readingSinceMs !== undefined && this.#timing.now() - this.#readingSinceMs >= CAUGHT_UP_MS;
  }

  get #leftMs(): number {
    return this.#behindSinceMs + this.#lagMsMax - this.#timing.now();
  }

  #check(): void {
    if (this.#hasCaughtUp) this.#cancel = undefined;
    else if (this.#leftMs >= 1) this.#cancel = this.#timing.after(this.#leftMs, () => this.#check());
    else this.#onLag();
  }
}
