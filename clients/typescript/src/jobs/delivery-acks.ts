/**
 * Chooses when a job stream acknowledges its batches. Each message costs a write and wakes the gateway, and the next one
 * waits behind it. A job that is completed already cannot run twice for want of an acknowledgement, so that one can wait.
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
  /** Keys of the jobs that have come in this task. */
  readonly #arrived: Job['key'][] = [];
  /** So many of them were completed in order, as handlers that do not wait do it. Any other order is acknowledged at once. */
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
