/**
 * One StreamActivatedJobs call. It sends jobs as fast as the client reads them, until the client
 * cancels.
 */

import type { StreamActivatedJobsRequest } from '@millrace/proto/gateway';
import { type Status, status } from '../../../core/protocol/status.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { JobSelection, JobSource, LeasedJob } from '../../gateway/service/context/job-source.ts';
import type { Registration } from '../../gateway/service/context/local-workers.ts';
import { SharedDemand } from '../../gateway/service/jobs/shared-demand.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { onExpiry, userAgentOf } from '../grpc/guarded-services.ts';
import type { ServerStreamingCall } from '../wire/calls.ts';
import { ReceiptWatch } from './receipt-watch.ts';

/**
 * Most jobs that the transport has not sent yet. A client that does not read keeps no more than
 * these from other workers.
 */
export const PUSH_WINDOW_JOBS = 64;
/** Above this many unsent bytes, no new job is requested. */
const PUSH_WINDOW_BYTES = 1024 * 1024;

/** An open push stream. */
export class PushStream {
  readonly #call: ServerStreamingCall<StreamActivatedJobsRequest, Buffer>;
  readonly #context: ServiceContext;
  readonly #demand: SharedDemand;
  readonly #unsent = new TransientMap<LeasedJob, JobSource>();
  readonly #registration: Registration;
  /** Jobs whose receipt is awaited. A client that cancels first drops them. */
  readonly #unread = new Map<LeasedJob, JobSource>();
  readonly #watch: ReceiptWatch;
  readonly #startedMs: number;
  #unsentBytes = 0;
  #toRequest = 0;
  #ended = false;

  constructor(call: ServerStreamingCall<StreamActivatedJobsRequest, Buffer>, subscription: JobSelection, context: ServiceContext) {
    this.#call = call;
    this.#context = context;
    this.#startedMs = context.clock.monotonicMs();
    this.#demand = new SharedDemand(context.jobSources, {
      ...subscription,
      deliver: (source, jobs) => this.#deliver(source, jobs),
      refused: (refusal) => this.#fail(refusal),
    });
    this.#watch = new ReceiptWatch(context.timers, subscription.timeoutMs, this.#demand);
    // The window says nothing about how many jobs the worker can take.
    const origin = { protocol: 'push', userAgent: userAgentOf(call) } as const;
    this.#registration = context.workers.register(origin, subscription, { freeSlots: () => undefined });
  }

  start(): void {
    this.#context.metrics.open.pushStreams++;
    const onShutdown = (): void => this.#fail(refuse(status.UNAVAILABLE, 'the gateway is shutting down; open the stream again'));
    this.#context.shuttingDown.addEventListener('abort', onShutdown, { once: true });
    this.#call.on('cancelled', () => {
      this.#context.shuttingDown.removeEventListener('abort', onShutdown);
      this.#cancelled();
    });
    onExpiry(this.#call, (refusal) => this.#fail(refusal));
    this.#call.sendHeaders();
    this.#demand.request(PUSH_WINDOW_JOBS);
  }

  #deliver(source: JobSource, jobs: readonly LeasedJob[]): boolean {
    if (this.#ended || this.#call.cancelled) return false;
    this.#context.metrics.jobs.pushed += jobs.length;
    this.#context.workers.deliveries.sent(this.#registration.recipient, source, jobs);
    for (const job of jobs) this.#write(source, job, source.bytesOf(job));
    const received = (): void => {
      this.#read(jobs);
      this.#watch.received();
    };
    if (this.#call.whenRead?.(received) !== true) return true;
    for (const job of jobs) this.#unread.set(job, source);
    this.#watch.requested();
    return true;
  }

  #read(jobs: readonly LeasedJob[]): void {
    for (const job of jobs) {
      const source = this.#unread.get(job);
      this.#unread.delete(job);
      if (this.#unsent.get(job) === undefined) source?.passedOn([job]);
    }
  }

  #write(source: JobSource, job: LeasedJob, bytes: Buffer): void {
    this.#unsent.set(job, source);
    this.#unsentBytes += bytes.length;
    this.#call.write(bytes, (error: Error | null | undefined) => {
      if (error !== null && error !== undefined) return;
      this.#unsent.delete(job);
      if (!this.#unread.has(job)) source.passedOn([job]);
      this.#unsentBytes -= bytes.length;
      this.#toRequest++;
      this.#requestMore();
    });
  }

  /**
   * Requests as many jobs as the transport has sent. It does so for half a window at a time, or for
   * all when nothing is unsent.
   */
  #requestMore(): void {
    if (this.#ended || this.#unsentBytes > PUSH_WINDOW_BYTES) return;
    if (this.#toRequest < PUSH_WINDOW_JOBS / 2 && this.#unsent.size > 0) return;
    const owed = this.#toRequest;
    this.#toRequest = 0;
    this.#demand.request(owed);
  }

  #fail(refusal: Refusal): void {
    if (this.#ended) return;
    this.#end(refusal.code);
    // The client reads them before the end, and their receipts would come too late.
    this.#read([...this.#unread.keys()]);
    this.#call.emit('error', grpcError(refusal));
  }

  #cancelled(): void {
    if (!this.#ended) this.#end(status.CANCELLED);
    for (const [job, source] of new Map([...this.#unsent.entries(), ...this.#unread])) {
      const wasSent = this.#unsent.get(job) === undefined;
      this.#unsent.delete(job);
      this.#unread.delete(job);
      void source.giveBack([job], wasSent);
    }
  }

  #end(code: Status): void {
    this.#ended = true;
    this.#watch.stop();
    void this.#demand.close();
    this.#registration.end(false);
    this.#context.metrics.open.pushStreams--;
    this.#context.metrics.method('StreamActivatedJobs').ended(code, this.#context.clock.monotonicMs() - this.#startedMs);
  }
}
