/**
 * A rate limit on the demand: tokens are taken before jobs are activated, so jobs above the limit
 * stay in the broker.
 */

import { checkNames, type NamesOf, readDurationMs } from '@millrace/client/internal';
import type { Timing } from '../time/timing.ts';
import type { DemandLimit } from './demand-limit.ts';

/** A rate of jobs. */
export interface Rate {
  /** Jobs per `perMs`, above 0. */
  readonly jobs: number;
  /** Length of the period, in milliseconds, above 0. */
  readonly perMs: number;
  /** Tokens the bucket can hold; default `jobs`, at least 1. */
  readonly burst?: number;
  /** True when each tenant has a bucket of its own. */
  readonly perTenant?: boolean;
}

/** Reads `'50/s'`, `'10/2s'`, `'100/m per tenant'`. Throws a RangeError for anything else. */
export function parseRate(text: string): Rate {
  const [, count, period = '', perTenant] = /^(\d+(?:\.\d+)?)\s*\/([^/]+?)(per tenant)?$/.exec(text.trim()) ?? [];
  const jobs = Number(count);
  const perMs = readDurationMs(/^(ms|s|m|min|h|d)$/.test(period.trim()) ? `1${period}` : period) ?? 0;
  if (!(jobs > 0 && perMs > 0)) throw new RangeError(`Expected a rate like '50/s' or '100/m per tenant', but got '${text}'`);
  return { jobs, perMs, perTenant: perTenant !== undefined };
}

const rateNames: NamesOf<Rate> = { jobs: true, perMs: true, burst: true, perTenant: true };

/** Reads a rate as users write it. Throws for what is none. */
export function readRate(rate: string | Rate): Rate {
  if (typeof rate === 'string') return parseRate(rate);
  checkNames('options of a rate', rate, rateNames);
  const { jobs, perMs, burst = 1 } = rate;
  if (jobs > 0 && perMs > 0 && burst > 0) return rate;
  throw new RangeError(`Expected jobs, perMs of the rate and its burst to be above 0, but got ${jobs}, ${perMs} and ${burst}`);
}

/** Tokens that grow back at a rate. They may fall below 0. */
class Tokens {
  readonly #burst: number;
  readonly #perMs: number;
  readonly #timing: Timing;
  #tokens: number;
  #filledAtMs: number;

  constructor(rate: Rate, timing: Timing) {
    this.#burst = Math.max(1, rate.burst ?? rate.jobs);
    this.#perMs = rate.jobs / rate.perMs;
    this.#timing = timing;
    this.#tokens = this.#burst;
    this.#filledAtMs = timing.now();
  }

  get whole(): number {
    this.add(0);
    // A sum of fractions may stay a hair under the whole token.
    return Math.floor(this.#tokens + 1e-6);
  }

  /** Milliseconds until there are so many; Infinity for more than the bucket holds. */
  msUntil(count: number): number {
    if (this.whole >= count) return 0;
    return count > this.#burst ? Number.POSITIVE_INFINITY : Math.ceil((count - this.#tokens) / this.#perMs);
  }

  add(count: number): void {
    const nowMs = this.#timing.now();
    const filled = Math.min(this.#burst, this.#tokens + (nowMs - this.#filledAtMs) * this.#perMs);
    this.#tokens = Math.min(this.#burst, filled + count);
    this.#filledAtMs = nowMs;
  }
}

/**
 * Creates a full bucket. Requests and starts have separate tokens, because a request may wait at the broker for any time before its job
 * arrives. No single poll or stream requests more jobs than may start, so a job waits in the worker only when several deliver at once.
 */
export function createTokenBucket(rate: Rate, timing: Timing): DemandLimit {
  const requests = new Tokens(rate, timing);
  const starts = new Tokens(rate, timing);
  return {
    allowance: (requested = 0) => Math.max(0, Math.min(requests.whole, starts.whole - requested)),
    resumesInMs(requested = 0) {
      const waitMs = Math.max(requests.msUntil(1), starts.msUntil(requested + 1));
      return waitMs === Number.POSITIVE_INFINITY ? undefined : waitMs;
    },
    reserve: (jobs) => requests.add(-jobs),
    refund: (jobs) => requests.add(jobs),
    admit(waitMsMax) {
      const waitMs = starts.msUntil(1);
      if (waitMs <= waitMsMax) starts.add(-1);
      return waitMs;
    },
  };
}
