/** The pauses between the tries of something that keeps failing: exponential back-off with jitter. */
import type { Random } from './random.ts';

/** The first and the longest pause, in milliseconds. */
export interface BackoffLimits {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * Each pause has a ceiling that doubles, and lasts between half of it and all of it. So those who failed together do not try
 * again together.
 */
export class Backoff {
  readonly #limits: BackoffLimits;
  readonly #random: Pick<Random, 'fraction'>;
  #failures = 0;

  constructor(limits: BackoffLimits, random: Pick<Random, 'fraction'>) {
    this.#limits = limits;
    this.#random = random;
  }

  /** Whether the next pause has the highest ceiling. */
  get isAtMax(): boolean {
    return this.#ceilingMs() === this.#limits.maxMs;
  }

  /** Counts a failure, and returns the pause after it in whole milliseconds. */
  nextMs(): number {
    const ceilingMs = this.#ceilingMs();
    this.#failures++;
    return Math.ceil(ceilingMs * (0.5 + this.#random.fraction() / 2));
  }

  /** Begins again with the first pause. Call it after a success. */
  reset(): void {
    this.#failures = 0;
  }

  #ceilingMs(): number {
    return Math.min(this.#limits.maxMs, this.#limits.firstMs * 2 ** this.#failures);
  }
}
