/** One subscription of a job stream: how it opens and closes, and its credits. */
import type { Subscribed, WorkRequest } from '@millrace/proto/v1/job_stream';
import { codeOf, MillraceError } from './errors.ts';
import type { Job } from './job.ts';
import type { JobStreamPool, JobSubscription } from './job-stream-types.ts';

interface CreditWaiter {
  readonly resolve: (count: number) => void;
  readonly reject: (error: MillraceError) => void;
}

/** What a subscription works with. */
export interface SubscriptionParts {
  /** Number of the subscription on its stream. */
  readonly number: number;
  readonly type: string;
  /** Gateway of the stream, host:port. */
  readonly address: string;
  readonly onJobs: (jobs: readonly Job[], waiting: number) => void;
  readonly send: (message: WorkRequest) => void;
}

/**
 * The subscription. It opens and closes by the answers of the gateway, which the stream passes on
 * to `update`.
 */
export class StreamSubscription implements JobSubscription {
  readonly type: string;
  /** Resolves when the gateway has accepted the subscription; rejects with its refusal. */
  readonly opened: Promise<void>;
  readonly #parts: SubscriptionParts;
  #accept: () => void = () => {};
  #refuse: (error: MillraceError) => void = () => {};
  /** Calls of `takeCredits` without an answer, oldest first. */
  readonly #creditWaiters: CreditWaiter[] = [];
  /** Calls of `unsubscribe` without an answer. */
  readonly #closeWaiters: (() => void)[] = [];
  pool: JobStreamPool | undefined;
  #creditsMax = 0;
  #state: 'opening' | 'open' | 'closing' | 'closed' = 'opening';

  constructor(parts: SubscriptionParts) {
    this.type = parts.type;
    this.#parts = parts;
    this.opened = new Promise<void>((resolve, reject) => {
      this.#accept = resolve;
      this.#refuse = reject;
    });
  }

  get creditsMax(): number {
    return this.#creditsMax;
  }

  addCredits(count: number): void {
    // The gateway ends the whole stream when credits come for a subscription that it no longer has.
    if (count > 0 && this.#state === 'open') this.#sendCredits(count);
  }

  takeCredits(count: number): Promise<number> {
    if (count <= 0 || this.#state !== 'open') return Promise.resolve(0);
    return new Promise((resolve, reject) => {
      this.#creditWaiters.push({ resolve, reject });
      this.#sendCredits(-count);
    });
  }

  unsubscribe(): Promise<void> {
    if (this.#state === 'closed') return Promise.resolve();
    return new Promise((resolve) => {
      this.#closeWaiters.push(resolve);
      if (this.#state === 'closing') return;
      this.#state = 'closing';
      this.#parts.send({ unsubscribe: { subscription: this.#parts.number } });
    });
  }

  /** Passes jobs on. They may still arrive while the subscription closes. */
  deliver(jobs: readonly Job[], waiting: number): void {
    this.#parts.onJobs(jobs, waiting);
  }

  /** Answers the oldest call of `takeCredits`. */
  creditsReturned(count: number): void {
    this.#creditWaiters.shift()?.resolve(count);
  }

  /** Acts on the gateway's word that the subscription is open, refused or closed. */
  update(message: Subscribed): void {
    if (message.active) {
      this.#state = 'open';
      this.#creditsMax = message.creditsMax;
      this.#accept();
      return;
    }
    if (this.#state === 'opening') this.#refuse(refusalOf(message, this.#parts.address));
    for (const { resolve } of this.#creditWaiters) resolve(0);
    this.#close();
  }

  /** Ends it because the stream has ended. */
  fail(error: MillraceError): void {
    this.#refuse(error);
    for (const { reject } of this.#creditWaiters) reject(error);
    this.#close();
  }

  #close(): void {
    this.#state = 'closed';
    for (const resolve of this.#closeWaiters) resolve();
  }

  #sendCredits(count: number): void {
    this.#parts.send({ credit: { subscription: this.#parts.number, count } });
  }
}

function refusalOf({ code: number, message }: Subscribed, address: string): MillraceError {
  const code = number === 0 ? 'UNKNOWN' : codeOf(number);
  const details = { method: 'Work', address, reason: message };
  return new MillraceError(code, `Work ${code}: ${message}`, { retryable: code === 'RESOURCE_EXHAUSTED', details });
}
