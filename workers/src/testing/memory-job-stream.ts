/** Our job stream as the gateway in memory serves it. */
import {
  GatewayError,
  type JobCommand,
  type JobStream,
  type JobStreamSubscription,
  type RawJob,
  type Status,
  type Subscription,
} from '../connection/gateway.ts';
import { pause, type Timing } from '../time/timing.ts';
import type { JobConsumer, JobStore } from './job-store.ts';

/** Subscriptions on one stream, at most; as at the broker. */
const SUBSCRIPTIONS_MAX = 256;

/** What a stream needs of its gateway. */
export interface MemoryJobStreamContext {
  readonly timing: Timing;
  readonly jobs: JobStore;
  /** Ends the stream at once with this status. */
  readonly refusal: Status | undefined;
  /** Credits that a subscription keeps at most. */
  readonly creditsMax: number;
  /** Time that a message takes to the worker, in milliseconds. */
  readonly delayMs: number;
  onEnd(stream: MemoryJobStream): void;
  sendCommand(jobKey: RawJob['key'], command: JobCommand, streamEnded: Promise<unknown>): Promise<void>;
  extendLease(jobKey: RawJob['key'], leaseMs: number): Promise<void>;
}

/** One open stream. */
export class MemoryJobStream implements JobStream {
  readonly closed: Promise<GatewayError | undefined>;
  readonly #context: MemoryJobStreamContext;
  readonly #subscriptions = new Set<MemorySubscription>();
  #resolveClosed: (error: GatewayError | undefined) => void = () => {};

  constructor(context: MemoryJobStreamContext) {
    this.#context = context;
    this.closed = new Promise((resolve) => {
      this.#resolveClosed = resolve;
    });
    const { refusal, timing } = context;
    if (refusal) timing.soon(() => this.close(new GatewayError(refusal, 'no job stream')));
  }

  /** Credits that it holds. */
  get credits(): number {
    return [...this.#subscriptions].reduce((sum, { credits }) => sum + credits, 0);
  }

  /** Ends the stream, with an error or normally. */
  close(error?: GatewayError): void {
    for (const subscription of this.#subscriptions) this.#context.jobs.consumers.delete(subscription);
    this.#subscriptions.clear();
    this.#context.onEnd(this);
    this.#resolveClosed(error);
  }

  async subscribe(request: Subscription, onJobs: (jobs: readonly RawJob[]) => void): Promise<JobStreamSubscription> {
    if (this.#context.refusal) {
      await this.closed;
      throw new GatewayError('UNAVAILABLE', 'the stream ended');
    }
    if (this.#subscriptions.size >= SUBSCRIPTIONS_MAX) throw new GatewayError('RESOURCE_EXHAUSTED', 'too many subscriptions on one stream');
    const subscription = new MemorySubscription(request, onJobs, this.#context, () => this.#subscriptions.delete(subscription));
    this.#subscriptions.add(subscription);
    this.#context.jobs.consumers.add(subscription);
    return subscription;
  }

  sendCommand(jobKey: RawJob['key'], command: JobCommand): Promise<void> {
    return this.#context.sendCommand(jobKey, command, this.closed);
  }

  extendLease(jobKey: RawJob['key'], leaseMs: number): Promise<void> {
    return this.#context.extendLease(jobKey, leaseMs);
  }

  async end(): Promise<void> {
    this.close();
  }

  cancel(): void {
    this.close();
  }
}

class MemorySubscription implements JobStreamSubscription, JobConsumer {
  readonly type: string;
  readonly leaseMs: number;
  readonly creditsMax: number;
  readonly #onJobs: (jobs: readonly RawJob[]) => void;
  readonly #context: MemoryJobStreamContext;
  readonly #onEnd: () => void;
  /** Jobs of the next message. */
  #batch: RawJob[] = [];
  credits = 0;

  constructor(request: Subscription, onJobs: (jobs: readonly RawJob[]) => void, context: MemoryJobStreamContext, onEnd: () => void) {
    this.type = request.type;
    this.leaseMs = request.leaseMs;
    this.creditsMax = context.creditsMax;
    this.#onJobs = onJobs;
    this.#context = context;
    this.#onEnd = onEnd;
  }

  room(): number {
    return this.credits;
  }

  give(job: RawJob): void {
    this.credits -= 1;
    this.#batch.push(job);
    if (this.#batch.length > 1) return;
    const { timing, delayMs } = this.#context;
    const arrive = () => {
      const jobs = this.#batch;
      this.#batch = [];
      this.#onJobs(jobs);
    };
    if (delayMs > 0) timing.after(delayMs, arrive);
    else timing.soon(arrive);
  }

  addCredits(jobs: number): void {
    this.credits = Math.min(this.creditsMax, this.credits + jobs);
    this.#context.jobs.deliver();
  }

  async takeCredits(jobs: number): Promise<number> {
    const returned = Math.min(jobs, this.credits);
    this.credits -= returned;
    return returned;
  }

  async unsubscribe(): Promise<void> {
    this.#context.jobs.consumers.delete(this);
    this.#onEnd();
    // The confirmation comes behind the jobs that are on their way.
    const { timing, delayMs } = this.#context;
    if (delayMs > 0) await pause(timing, delayMs);
  }
}
