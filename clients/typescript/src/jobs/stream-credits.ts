/**
 * Grants and takes back credits on a job stream. Each credit lets the gateway send one job. They belong to one subscription, or to the pool
 * that the stream's subscriptions share.
 */
import type { WorkRequest } from '@millrace/proto/v1/job_stream';
import type { MillraceError } from '../errors/errors.ts';
import type { JobStreamPool } from './job-stream-types.ts';

/** The number by which messages address the pool in place of a subscription. */
export const POOL = 0;

export class StreamCredits implements JobStreamPool {
  creditsMax = 0;
  /** Credits are sent only while this is true, because the gateway ends the whole stream if they name an unknown subscription. */
  isOpen = false;
  /**
   * Only for the pool, and set by `@millrace/worker`. While `isWanted`, outcome batches ask the gateway to put the credits of finished jobs
   * back into the pool by itself. `onAdded` reports how many it did.
   */
  refill: { isWanted(): boolean; onAdded(count: number): void } | undefined = undefined;
  readonly #number: number;
  readonly #send: (message: WorkRequest) => void;
  /** Calls of `takeCredits` without an answer, oldest first. */
  readonly #waiters: { resolve(count: number): void; reject(error: MillraceError): void }[] = [];

  constructor(number: number, send: (message: WorkRequest) => void) {
    this.#number = number;
    this.#send = send;
  }

  addCredits(count: number): void {
    if (count > 0 && this.isOpen) this.#send({ credit: { subscription: this.#number, count } });
  }

  takeCredits(count: number): Promise<number> {
    if (count <= 0 || !this.isOpen) return Promise.resolve(0);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#send({ credit: { subscription: this.#number, count: -count } });
    });
  }

  /** Answers the oldest call of `takeCredits`. */
  creditsReturned(count: number): void {
    this.#waiters.shift()?.resolve(count);
  }

  /** Stops sending credits, and settles the pending `takeCredits` calls. Pass an error if the whole stream has ended. */
  close(error?: MillraceError): void {
    this.isOpen = false;
    for (const { resolve, reject } of this.#waiters.splice(0)) {
      if (error) reject(error);
      else resolve(0);
    }
  }
}
