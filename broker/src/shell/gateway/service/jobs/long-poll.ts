/** One poll for jobs. It ends when it has sent jobs, or when its time is over. */

import { type Status, status } from '../../../../core/protocol/status.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { JobSelection, JobSource, LeasedJob } from '../context/job-source.ts';
import type { Registration, WorkerOrigin } from '../context/local-workers.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { durationMs } from '../requests/request-fields.ts';
import { SharedDemand } from './shared-demand.ts';

/** How long a poll waits when its request has no time-out, ms. */
export const POLL_TIMEOUT_MS = 10_000;
/**
 * An empty response is sent this long before the client's time-out, ms. If it came later, the
 * client would report DEADLINE_EXCEEDED.
 */
const RESPONSE_MARGIN_MS = 60;

const ANONYMOUS: WorkerOrigin = { protocol: 'grpc-poll', userAgent: undefined };

/** What a poll requests. */
export interface PollRequest {
  readonly subscription: JobSelection;
  /** Most jobs. */
  readonly maxJobs: number;
  /**
   * How long to wait for the first job, ms. 0: {@link POLL_TIMEOUT_MS}. Negative: only until it is
   * known that there is none.
   */
  readonly requestTimeout: bigint;
}

/** The caller of a poll: a gRPC call or an HTTP request. */
export interface PollCaller {
  /** Default: a client of gRPC that says nothing about itself. */
  readonly origin?: WorkerOrigin;
  /** Called when the poll begins, with the longest time until its end, ms. */
  waits(timeoutMs: number): void;
  /** Sends jobs. `sent` must be called with those that have left the broker. */
  send(source: JobSource, jobs: readonly LeasedJob[], sent: (jobs: readonly LeasedJob[]) => void): void;
  /** Whether the response is so large that it must end. Undefined: each message leaves at once. */
  isFull?(): boolean;
  /** Ends the response, with a refusal if it failed. */
  end(refusal?: Refusal): void;
}

/** An open poll. It reacts only to events of its caller and of its demand for jobs. */
export class LongPoll {
  readonly #request: PollRequest;
  readonly #caller: PollCaller;
  readonly #context: ServiceContext;
  readonly #demand: SharedDemand;
  readonly #registration: Registration;
  readonly #startedMs: number;
  /** Jobs that have not left the broker yet. They are given back when the caller goes away. */
  readonly #unsent = new Map<LeasedJob, JobSource>();
  readonly #onShutdown = (): void => this.#fail(refuse(status.UNAVAILABLE, 'the gateway is shutting down; ask again'));
  #lastTruncated = false;
  #finishing = false;
  #ended = false;
  #cancelled = false;
  #cancelTimeout: Cancel | undefined;

  constructor(request: PollRequest, caller: PollCaller, context: ServiceContext) {
    this.#request = request;
    this.#caller = caller;
    this.#context = context;
    this.#startedMs = context.clock.monotonicMs();
    this.#demand = new SharedDemand(context.jobSources, {
      ...request.subscription,
      deliver: (source, jobs, truncated) => this.#deliver(source, jobs, truncated),
      refused: (refusal) => this.#fail(refusal),
      isImmediate: request.requestTimeout < 0n,
    });
    this.#registration = context.workers.register(caller.origin ?? ANONYMOUS, request.subscription, { freeSlots: () => this.#demand.open });
  }

  start(): void {
    const { maxJobs, requestTimeout } = this.#request;
    this.#context.metrics.open.polls++;
    this.#context.shuttingDown.addEventListener('abort', this.#onShutdown, { once: true });
    const waitMs = requestTimeout === 0n ? POLL_TIMEOUT_MS : durationMs(requestTimeout);
    if (waitMs > 0) {
      this.#cancelTimeout = this.#context.timers.schedule(waitMs - Math.min(RESPONSE_MARGIN_MS, waitMs / 2), () => this.finish());
    }
    this.#caller.waits(waitMs);
    // A request for 0 jobs asks no partition, but it waits like any other, as in Zeebe.
    if (maxJobs > 0) this.#demand.request(maxJobs);
    if (waitMs < 0) this.#endUnlessFound();
  }

  /** The caller has gone away. Jobs that did not reach it are given back. */
  cancel(): void {
    this.#cancelled = true;
    if (!this.#ended) this.#end(status.CANCELLED);
    for (const [job, source] of this.#unsent) void source.giveBack([job]);
    this.#unsent.clear();
  }

  #endUnlessFound(): void {
    void this.#demand.probed().then(async (found) => {
      if (found) return;
      await this.#demand.close();
      this.finish();
    });
    // Jobs that are on their way end the poll when they arrive. If none arrives, the poll ends like
    // one that waits.
    this.#cancelTimeout = this.#context.timers.schedule(POLL_TIMEOUT_MS, () => this.finish());
  }

  #deliver(source: JobSource, jobs: readonly LeasedJob[], truncated: boolean): boolean {
    if (this.#ended || this.#cancelled) return false;
    this.#lastTruncated = truncated;
    this.#context.metrics.jobs.polled += jobs.length;
    this.#context.workers.deliveries.sent(this.#registration.recipient, source, jobs);
    for (const job of jobs) this.#unsent.set(job, source);
    this.#caller.send(source, jobs, (sent) => {
      for (const job of sent) this.#unsent.delete(job);
      source.passedOn(sent);
    });
    if (this.#demand.open === 0 || this.#caller.isFull?.() === true) queueMicrotask(() => this.finish());
    else if (!this.#finishing) this.#finishWhenDelivered();
    return true;
  }

  /**
   * Called when at least one job was sent. Waits only for jobs that other partitions are already
   * sending, and for jobs that did not fit into the last message.
   */
  #finishWhenDelivered(): void {
    this.#finishing = true;
    queueMicrotask(() => {
      void this.#demand.probed().then(async () => {
        this.#finishing = false;
        if (this.#ended) return;
        if (this.#lastTruncated && this.#demand.open > 0) {
          // The partition sends the rest by itself while it has credits, and its next delivery
          // calls this method again.
          this.#lastTruncated = false;
          return this.#finishWhenDelivered();
        }
        await this.#demand.close();
        this.finish();
      });
    });
  }

  /** Ends the poll with the jobs that it has sent, as if its time were over. */
  finish(): void {
    if (this.#ended) return;
    this.#end(status.OK);
    this.#caller.end();
  }

  #fail(refusal: Refusal): void {
    if (this.#ended) return;
    this.#end(refusal.code);
    this.#caller.end(refusal);
  }

  #end(code: Status): void {
    this.#ended = true;
    this.#cancelTimeout?.();
    this.#context.shuttingDown.removeEventListener('abort', this.#onShutdown);
    void this.#demand.close();
    this.#registration.end(code === status.OK);
    this.#context.metrics.open.polls--;
    this.#context.metrics.method('ActivateJobs').ended(code, this.#context.clock.monotonicMs() - this.#startedMs);
  }
}
