/** Opens connections to addresses: one attempt at a time for each, with a pause after a failure. */
import type { Clock } from '../../platform/clock.ts';
import type { Random } from '../../platform/random.ts';

/** Pause after the first failure, in milliseconds. It doubles with each further one. */
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 1000;
/** An address that nobody asked for is forgotten after this time, in milliseconds. */
const FORGET_MS = 60_000;

/** Why an attempt has failed. */
export interface DialProblem {
  readonly problem: string;
  /** See `ConnectionEnd`. */
  readonly isRefused: boolean;
}

interface Attempts {
  /** The attempt that is under way. */
  current: Promise<DialProblem | undefined> | undefined;
  failures: number;
  /** No attempt begins before this time of the monotonic clock. */
  nextMs: number;
  last: DialProblem | undefined;
}

export class Dialer {
  readonly #attempt: (address: string) => Promise<DialProblem | undefined>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #addresses = new Map<string, Attempts>();

  /** `attempt` resolves with undefined when there is a connection to the address. */
  constructor(attempt: (address: string) => Promise<DialProblem | undefined>, { clock, random }: { clock: Clock; random: Random }) {
    this.#attempt = attempt;
    this.#clock = clock;
    this.#random = random;
  }

  isDialing(address: string): boolean {
    return this.#addresses.get(address)?.current !== undefined;
  }

  /**
   * Opens a connection, or waits for the attempt that is under way. During the pause after a
   * failure it resolves at once with that failure.
   */
  dial(address: string): Promise<DialProblem | undefined> {
    const known = this.#addresses.get(address) ?? { current: undefined, failures: 0, nextMs: 0, last: undefined };
    this.#addresses.set(address, known);
    if (known.current === undefined && known.last !== undefined && this.#clock.monotonicMs() < known.nextMs)
      return Promise.resolve(known.last);
    known.current ??= this.#attempt(address).then((problem) => {
      known.current = undefined;
      known.last = problem;
      known.failures = problem === undefined ? 0 : known.failures + 1;
      const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** (known.failures - 1));
      // A random part, so that two members do not go on to call each other at the same time.
      known.nextMs = this.#clock.monotonicMs() + pauseMs * (0.5 + this.#random.fraction() / 2);
      return problem;
    });
    return known.current;
  }

  /** Forgets addresses that are no longer in use. */
  tick(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [address, { current, nextMs }] of this.#addresses)
      if (current === undefined && nextMs + FORGET_MS < nowMs) this.#addresses.delete(address);
  }
}
