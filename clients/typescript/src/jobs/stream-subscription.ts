/** One subscription of a job stream: how it opens and closes. */
import type { Subscribed, WorkRequest } from '@millrace/proto/v1/job_stream';
import { codeOf, MillraceError } from '../errors/errors.ts';
import type { Job } from './job.ts';
import type { JobStreamPool, JobSubscription } from './job-stream-types.ts';
import { StreamCredits } from './stream-credits.ts';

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
export class StreamSubscription extends StreamCredits implements JobSubscription {
  readonly type: string;
  /** Resolves when the gateway has accepted the subscription; rejects with its refusal. */
  readonly opened: Promise<void>;
  readonly #parts: SubscriptionParts;
  #accept: () => void = () => {};
  #refuse: (error: MillraceError) => void = () => {};
  /** Calls of `unsubscribe` without an answer. */
  readonly #closeWaiters: (() => void)[] = [];
  pool: JobStreamPool | undefined;
  #isClosed = false;

  constructor(parts: SubscriptionParts) {
    super(parts.number, parts.send);
    this.type = parts.type;
    this.#parts = parts;
    this.opened = new Promise<void>((resolve, reject) => {
      this.#accept = resolve;
      this.#refuse = reject;
    });
  }

  unsubscribe(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#closeWaiters.push(resolve);
      if (!this.isOpen) return;
      this.isOpen = false;
      this.#parts.send({ unsubscribe: { subscription: this.#parts.number } });
    });
  }

  /** Passes jobs on. They may still arrive while the subscription closes. */
  deliver(jobs: readonly Job[], waiting: number): void {
    this.#parts.onJobs(jobs, waiting);
  }

  /** Handles the gateway's message that the subscription is open, refused or closed. */
  update(message: Subscribed): void {
    if (message.active) {
      this.isOpen = true;
      this.creditsMax = message.creditsMax;
      this.#accept();
      return;
    }
    // After the acceptance, this changes nothing.
    this.#refuse(refusalOf(message, this.#parts.address));
    this.close();
  }

  override close(error?: MillraceError): void {
    if (error) this.#refuse(error);
    super.close(error);
    this.#isClosed = true;
    for (const resolve of this.#closeWaiters) resolve();
  }
}

function refusalOf({ code: number, message }: Subscribed, address: string): MillraceError {
  const code = number === 0 ? 'UNKNOWN' : codeOf(number);
  const details = { method: 'Work', address, reason: message };
  return new MillraceError(code, `Work ${code}: ${message}`, { retryable: code === 'RESOURCE_EXHAUSTED', details });
}
