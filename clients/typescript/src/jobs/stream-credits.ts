/** The credits of one subscription of a job stream, or of the pool that its subscriptions share. */
import type { WorkRequest } from '@millrace/proto/v1/job_stream';
import type { MillraceError } from '../errors/errors.ts';
import type { JobStreamPool } from './job-stream-types.ts';

/** The number by which messages address the pool in place of a subscription. */
export const POOL = 0;

export class StreamCredits implements JobStreamPool {
  creditsMax = 0;
  /** The gateway ends the whole stream when credits come for a subscription that it does not have. */
  isOpen = false;
  /** Of a pool. Our worker sets it to ask for `OutcomeBatch.refill`. */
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

  /** Ends it. With an error, the stream has ended. */
  close(error?: MillraceError): void {
    this.isOpen = false;
    for (const { resolve, reject } of this.#waiters.splice(0)) {
      if (error) reject(error);
      else resolve(0);
    }
  }
}
