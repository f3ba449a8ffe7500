/**
 * Decides when a job stream acknowledges the batches of jobs that it has received. The gateway takes unacknowledged jobs back, so running
 * jobs are acknowledged at once. A job that is already completed cannot run twice, so its acknowledgement is delayed and merged with later
 * ones, which saves messages.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import type { WorkRequest } from '@millrace/proto/v1/job_stream';
import type { Job } from './job.ts';

/** Longest delay of the acknowledgement of completed jobs, ms. The worker protocol allows 20. */
const DELAY_MS = 15;

export class DeliveryAcks {
  readonly #send: (message: WorkRequest) => void;
  /** The last batch of each subscription that is owed an acknowledgement. */
  readonly #owed = new Map<number, bigint>();
  /** Keys of the jobs that have arrived in the current tick. */
  readonly #arrived: Job['key'][] = [];
  /** How many of them were completed in order, as synchronous handlers do. Any other order leads to an immediate acknowledgement. */
  #completed = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(send: (message: WorkRequest) => void) {
    this.#send = send;
  }

  /** Must be called before the handlers get the jobs. */
  arrived(subscription: number, sequence: bigint, jobs: readonly Job[]): void {
    this.#owed.set(subscription, sequence);
    for (const { key } of jobs) this.#arrived.push(key);
    process.nextTick(this.#decide);
  }

  completed(jobKey: Job['key'] | bigint): void {
    if (this.#arrived[this.#completed] === jobKey) this.#completed += 1;
  }

  /** Sends all that is owed. */
  readonly flush = (): void => {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const [subscription, sequence] of this.#owed) this.#send({ deliveryAck: { subscription, sequence } });
    this.#owed.clear();
  };

  readonly #decide = (): void => {
    const isAnyRunning = this.#completed < this.#arrived.length;
    this.#arrived.length = this.#completed = 0;
    if (isAnyRunning) this.flush();
    else if (this.#owed.size > 0) this.#timer ??= setTimeout(this.flush, DELAY_MS).unref();
  };
}
