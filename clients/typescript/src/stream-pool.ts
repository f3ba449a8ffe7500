/** The credits that the pooled subscriptions of one job stream share. */
import type { WorkRequest } from '@millrace/proto/v1/job_stream';
import type { MillraceError } from './errors.ts';
import type { JobStreamPool } from './job-stream-types.ts';

/** The number by which messages address the pool in place of a subscription. */
export const POOL = 0;

export class StreamPool implements JobStreamPool {
  readonly creditsMax: number;
  readonly #send: (message: WorkRequest) => void;
  /** Calls of `takeCredits` without an answer, oldest first. */
  readonly #waiters: { resolve(count: number): void; reject(error: MillraceError): void }[] = [];
  #isClosed = false;

  constructor(creditsMax: number, send: (message: WorkRequest) => void) {
    this.creditsMax = creditsMax;
    this.#send = send;
  }

  addCredits(count: number): void {
    if (count > 0) this.#send({ credit: { subscription: POOL, count } });
  }

  takeCredits(count: number): Promise<number> {
    if (count <= 0 || this.#isClosed) return Promise.resolve(0);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#send({ credit: { subscription: POOL, count: -count } });
    });
  }

  /** Answers the oldest call of `takeCredits`. */
  creditsReturned(count: number): void {
    this.#waiters.shift()?.resolve(count);
  }

  /** Ends it because the stream has ended. */
  fail(error: MillraceError): void {
    this.#isClosed = true;
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }
}
