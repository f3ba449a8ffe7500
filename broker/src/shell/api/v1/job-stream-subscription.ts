/**
 * One subscription of a worker's job stream to a job type, with its credits (one for each job that the worker can take) and the batches of
 * jobs that the worker has not acknowledged yet.
 */

import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { JobSource, LeasedJob } from '../../gateway/service/context/job-source.ts';
import { CREDITS_MAX } from '../../gateway/service/context/job-source.ts';
import type { Registration } from '../../gateway/service/context/local-workers.ts';
import type { SharedDemand, SharedSubscription } from '../../gateway/service/jobs/shared-demand.ts';
import { type Cancel, scheduleAnswerTimeout } from '../../platform/timers.ts';
import { MESSAGE_BYTES_MAX } from '../zeebe/job-messages.ts';
import { jobBatchMessage } from './job-stream-messages.ts';

/** Time for the acknowledgement of a batch, ms. */
const ACK_TIMEOUT_MS = 10_000;
/**
 * With a short lease, the time is this fraction of the lease, so that it runs out before the jobs lose their leases. It has a minimum, ms.
 */
const ACK_LEASE_PART = 0.9;
const ACK_TIMEOUT_MS_MIN = 1_000;
/** Space that a message needs besides its jobs, bytes. */
const MESSAGE_RESERVE_BYTES = 1024;

/** The time for an acknowledgement, ms. */
export function ackTimeoutOf(leaseMs = Number.POSITIVE_INFINITY): number {
  return Math.min(ACK_TIMEOUT_MS, Math.max(ACK_TIMEOUT_MS_MIN, Math.floor(leaseMs * ACK_LEASE_PART)));
}

/** A batch that was sent and is not acknowledged yet. */
interface SentBatch {
  readonly sequence: number;
  readonly source: JobSource;
  readonly jobs: readonly LeasedJob[];
  readonly dueMs: number;
  /** The number of its first job in the gateway's record of deliveries, which `millrace trace-job` shows. */
  readonly delivery: number;
}

/** Where the jobs of a subscription come from: its own credits, or the pool of credits that the stream's subscriptions share. */
type Demand = Pick<SharedDemand, 'open' | 'request' | 'takeBack' | 'pause' | 'resume' | 'close'>;

/** The part of a session that its subscriptions use. */
export interface SubscriptionStream {
  readonly context: ServiceContext;
  /** Whether the client still receives messages. */
  readonly alive: boolean;
  /** Whether messages wait at the gateway until the client polls for them. Jobs that still wait there can be withdrawn. */
  readonly isPolled: boolean;
  send(message: Buffer, sent?: () => void): void;
  /** Reports that the client is late with an acknowledgement. It gets no more jobs until it sends a message. */
  overdue(): void;
  /** Ends a polled stream, because jobs that wait for a poll were given back. */
  withdraw(): void;
}

/**
 * Sends the jobs of one type to a worker, against credits. Workers start handlers before they acknowledge, so a batch that
 * has left the gateway keeps its leases, unless its worker closes the stream in order.
 */
export class JobStreamSubscription {
  readonly #id: number;
  readonly #ackTimeoutMs: number;
  readonly #stream: SubscriptionStream;
  readonly #demand: Demand;
  readonly #registration: Registration;
  readonly #unacknowledged: SentBatch[] = [];
  #sequence = 0;
  /** The last batch that has left the gateway. Batches up to it keep their leases if the stream breaks. */
  #keptSequence = 0;
  #ended = false;
  #cancelWatch: Cancel | undefined;

  constructor(
    { id, ackTimeoutMs }: { readonly id: number; readonly ackTimeoutMs: number },
    openDemand: (deliver: SharedSubscription['deliver']) => Demand,
    stream: SubscriptionStream,
    registration: Registration,
  ) {
    this.#registration = registration;
    this.#id = id;
    this.#ackTimeoutMs = ackTimeoutMs;
    this.#stream = stream;
    this.#demand = openDemand((source, jobs) => this.#deliver(source, jobs));
  }

  /** Credits of its own that are not used yet. */
  get open(): number {
    return this.#demand.open;
  }

  /** Adds credits, at most up to {@link CREDITS_MAX}. */
  grant(count: number): void {
    this.#demand.request(Math.min(count, CREDITS_MAX - this.#demand.open));
  }

  /** Removes unused credits. Resolves with their number. */
  takeBack(count: number): Promise<number> {
    return this.#demand.takeBack(count);
  }

  pause(): void {
    this.#demand.pause();
  }

  resume(): void {
    this.#demand.resume();
  }

  /** Acknowledges all batches up to this one. */
  acknowledge(sequence: number): void {
    while ((this.#unacknowledged[0]?.sequence ?? Number.POSITIVE_INFINITY) <= sequence) {
      const { source, jobs, delivery } = this.#unacknowledged.shift() as SentBatch;
      source.passedOn(jobs);
      this.#stream.context.workers.deliveries.settled(delivery, jobs.length, 'acknowledged');
    }
    if (this.#unacknowledged.length === 0) this.#unwatch();
  }

  /** Whether the subscription has ended and all its batches are acknowledged. */
  get settled(): boolean {
    return this.#ended && this.#unacknowledged.length === 0;
  }

  /**
   * Ends the subscription. No job is sent after it resolves, but the client can still acknowledge
   * batches.
   */
  async end(): Promise<void> {
    this.#registration.end(false);
    await this.#demand.close();
    this.#ended = true;
  }

  /**
   * Called when the stream ends. Gives back the batches that the client has certainly not started.
   *
   * `closed`: the client has acknowledged all that it got, so the rest is given back. `broken`: it gets no further message, so the unsent
   * batches are given back. `ending`: it may still read everything, so nothing is given back.
   */
  abandon(how: 'closed' | 'broken' | 'ending'): void {
    void this.#demand.close();
    this.#unwatch();
    this.#registration.end(false);
    for (const { sequence, source, jobs, delivery } of this.#unacknowledged.splice(0)) {
      if (how === 'ending' || (how === 'broken' && sequence <= this.#keptSequence)) {
        source.passedOn(jobs);
        continue;
      }
      void source.giveBack(jobs);
      this.#stream.context.workers.deliveries.settled(delivery, jobs.length, 'disconnected');
    }
  }

  #deliver(source: JobSource, jobs: readonly LeasedJob[]): boolean {
    if (!this.#stream.alive) return false;
    const { context } = this.#stream;
    context.metrics.jobs.streamed += jobs.length;
    let held: Uint8Array[] = [];
    let bytes = 0;
    let from = 0;
    for (const [index, job] of jobs.entries()) {
      const body = source.bytesOf(job);
      if (held.length > 0 && bytes + body.length > MESSAGE_BYTES_MAX - MESSAGE_RESERVE_BYTES) {
        this.#send(source, jobs.slice(from, index), held);
        held = [];
        bytes = 0;
        from = index;
      }
      held.push(body);
      bytes += body.length;
    }
    this.#send(source, from === 0 ? jobs : jobs.slice(from), held);
    return true;
  }

  #send(source: JobSource, jobs: readonly LeasedJob[], bodies: readonly Uint8Array[]): void {
    this.#sequence++;
    this.#unacknowledged.push({
      sequence: this.#sequence,
      source,
      jobs,
      dueMs: this.#stream.context.clock.monotonicMs() + this.#ackTimeoutMs,
      delivery: this.#stream.context.workers.deliveries.sent(this.#registration.recipient, source, jobs),
    });
    if (this.#cancelWatch === undefined) this.#watchOldest();
    const sequence = this.#sequence;
    const sent = (): void => void (this.#keptSequence = sequence);
    this.#stream.send(jobBatchMessage(this.#id, sequence, bodies), sent);
  }

  #watchOldest(): void {
    const [oldest] = this.#unacknowledged;
    if (oldest === undefined) return;
    const { timers, clock } = this.#stream.context;
    // The client counts as overdue after half of the time. So it stops getting jobs before a short lease ends and its job is offered again.
    const leftMs = oldest.dueMs - clock.monotonicMs();
    const overdueInMs = leftMs - this.#ackTimeoutMs / 2;
    if (overdueInMs <= 0) this.#stream.overdue();
    this.#cancelWatch = scheduleAnswerTimeout(timers, overdueInMs > 0 ? overdueInMs : leftMs, () => {
      this.#cancelWatch = undefined;
      this.#expire(clock.monotonicMs());
      this.#watchOldest();
    });
  }

  #expire(nowMs: number): void {
    while ((this.#unacknowledged[0]?.dueMs ?? Number.POSITIVE_INFINITY) <= nowMs) {
      const { sequence, source, jobs, delivery } = this.#unacknowledged.shift() as SentBatch;
      this.#stream.overdue();
      if (!this.#stream.isPolled || sequence <= this.#keptSequence) {
        source.passedOn(jobs);
        continue;
      }
      void source.giveBack(jobs);
      this.#stream.context.workers.deliveries.settled(delivery, jobs.length, 'unacknowledged');
      this.#stream.withdraw();
    }
  }

  #unwatch(): void {
    this.#cancelWatch?.();
    this.#cancelWatch = undefined;
  }
}
