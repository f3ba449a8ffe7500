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
    // Free slots are reported as unknown: the push window says nothing about how many jobs the worker can take.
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
    if (this.#call.whenRead?.(() => this.#watch.received()) === true) this.#watch.requested();
    return true;
  }

  #write(source: JobSource, job: LeasedJob, bytes: Buffer): void {
    this.#unsent.set(job, source);
    this.#unsentBytes += bytes.length;
    this.#call.write(bytes, (error: Error | null | undefined) => {
      if (error !== null && error !== undefined) return;
      this.#unsent.delete(job);
      source.passedOn([job]);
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
    this.#call.emit('error', grpcError(refusal));
  }

  #cancelled(): void {
    if (!this.#ended) this.#end(status.CANCELLED);
    // A job that was sent keeps its lease, because the client may have started it.
    for (const [job, source] of this.#unsent.entries()) {
      this.#unsent.delete(job);
      void source.giveBack([job]);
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
