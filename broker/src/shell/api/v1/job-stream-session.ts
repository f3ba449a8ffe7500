/**
 * Serves one job stream: reads the messages of the client, and sends jobs and results. A subscription has credits of its own, or joins the
 * stream's pool, whose credits go to whichever job type has jobs.
 */

import {
  type Credit,
  type DeliveryAck,
  JobsRevoked_Reason,
  type Outcome,
  type OutcomeBatch,
  type ResultBatch,
  type Subscribe,
  type WorkRequest,
} from '@millrace/proto/v1/job_stream';
import { isProblem } from '../../../core/protocol/problem.ts';
import { type Status, status } from '../../../core/protocol/status.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import { CREDITS_MAX } from '../../gateway/service/context/job-source.ts';
import type { WorkerOrigin } from '../../gateway/service/context/local-workers.ts';
import { CreditPool } from '../../gateway/service/jobs/credit-pool/credit-pool.ts';
import { jobSubscription } from '../../gateway/service/jobs/job-request.ts';
import { OUTCOMES_MAX, settleOutcomes } from '../../gateway/service/jobs/outcomes.ts';
import { SharedDemand, type SharedSubscription } from '../../gateway/service/jobs/shared-demand.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf, onExpiry, userAgentOf } from '../grpc/guarded-services.ts';
import type { DuplexCall } from '../wire/calls.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';
import { JobStreamCancellations } from './job-stream-cancellations.ts';
import { readMembership, slotsOf } from './job-stream-membership.ts';
import { jobStreamMessage } from './job-stream-messages.ts';
import { ackTimeoutOf, JobStreamSubscription, type SubscriptionStream } from './job-stream-subscription.ts';

/** The number by which messages address the pool in place of a subscription. */
const POOL = 0;
/** Most subscriptions on one stream. */
const SUBSCRIPTIONS_MAX = 256;
/** Most unsent bytes. Above it, no jobs are requested until half of them are sent. */
const UNSENT_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Above this many unsent bytes, notices of canceled jobs are dropped. The worker then learns of a cancellation when it renews the lease.
 */
const NOTICE_UNSENT_BYTES_MAX = 8 * UNSENT_BYTES_MAX;
/** Most batches of outcomes without an answer. Above it, nothing more is read from the client. */
const BATCHES_MAX = 256;
/** After its token has expired, a client has this long to close its side, ms. */
const EXPIRY_GRACE_MS = 3_000;

/**
 * The call that has opened a job stream. Unless the protocol is `job-stream`, it is the first call of a job session, which emulates the
 * stream with separate sending and polling calls.
 */
interface Opener {
  readonly call: object;
  readonly protocol: WorkerOrigin['protocol'];
}

/**
 * A job stream between a worker and this gateway.
 *
 * The client subscribes to job types and grants credits; each credit is the right to be sent one
 * job. The session sends jobs in numbered batches, and the client acknowledges them. It sends back
 * the outcomes of jobs in batches of its own, and gets one result for each outcome.
 *
 * The stream ends with OK when the client has closed its side and every outcome has its result.
 * When the gateway shuts down, the client is told to drain and has the grace period to finish its
 * jobs. It is also told to drain when its token has expired.
 */
export class JobStreamSession implements SubscriptionStream {
  readonly context: ServiceContext;
  readonly isPolled: boolean;
  readonly #origin: WorkerOrigin;
  readonly #call: DuplexCall<WorkRequest, Buffer>;
  readonly #shutdownGraceMs: number;
  /** Undefined: the broker does not ask who calls. */
  readonly #caller: Caller | undefined;
  readonly #subscriptions = new Map<number, JobStreamSubscription>();
  readonly #startedMs: number;
  readonly #idle: StreamKeepalive;
  readonly #cancellations: JobStreamCancellations;
  /** Undefined until a subscription joins it. */
  #pool: CreditPool | undefined;
  /**
   * A lone outcome that waits for the end of this turn of the event loop. It is submitted before later ones, and before jobs are given
   * back.
   */
  #held: OutcomeBatch | undefined;
  #unsentBytes = 0;
  #batches = 0;
  #paused = false;
  #isCongested = false;
  /**
   * The client is late with an acknowledgement, and has sent nothing since. It gets no more jobs: if it is frozen, they would use up the
   * concurrency limits of their types.
   */
  #isSilent = false;
  #isExpired = false;
  #halfClosed = false;
  #ended = false;

  constructor(
    call: DuplexCall<WorkRequest, Buffer>,
    context: ServiceContext,
    shutdownGraceMs: number,
    opener: Opener = { call, protocol: 'job-stream' },
  ) {
    this.#call = call;
    this.#caller = callerOf(opener.call);
    this.#origin = { protocol: opener.protocol, userAgent: userAgentOf(opener.call) };
    this.isPolled = opener.protocol !== 'job-stream';
    this.context = context;
    this.#shutdownGraceMs = shutdownGraceMs;
    this.#startedMs = context.clock.monotonicMs();
    this.#idle = new StreamKeepalive(context.timers, () => this.send(jobStreamMessage({})));
    this.#cancellations = new JobStreamCancellations(context.canceledJobs, (jobKeys) => {
      this.#pool?.revoked(jobKeys);
      if (this.#unsentBytes > NOTICE_UNSENT_BYTES_MAX) return;
      this.send(jobStreamMessage({ revoked: { jobKeys, reason: JobsRevoked_Reason.REASON_CANCELED } }));
    });
  }

  get alive(): boolean {
    return !this.#ended && !this.#halfClosed && !this.#call.cancelled && !this.#isDraining;
  }

  get #isDraining(): boolean {
    return this.#isExpired || this.context.shuttingDown.aborted;
  }

  start(): void {
    this.context.metrics.open.jobStreams++;
    this.#call.sendHeaders();
    const onShutdown = (): void => this.#shutDown();
    this.context.shuttingDown.addEventListener('abort', onShutdown, { once: true });
    onExpiry(this.#call, (refusal) => this.#expire(refusal));
    this.#call.on('data', (request: WorkRequest) => this.#receive(request));
    this.#call.on('end', () => this.#halfClose());
    this.#call.on('error', () => this.#end(status.CANCELLED));
    this.#call.on('cancelled', () => {
      this.context.shuttingDown.removeEventListener('abort', onShutdown);
      this.#end(status.CANCELLED);
    });
    if (this.context.shuttingDown.aborted) this.#shutDown();
  }

  send(message: Buffer, sent?: () => void): void {
    if (this.#ended) return;
    this.#idle.sent();
    this.#unsentBytes += message.length;
    if (this.#unsentBytes > UNSENT_BYTES_MAX) this.#setCongested(true);
    this.#call.write(message, (error) => {
      if (!error) sent?.();
      this.#unsentBytes -= message.length;
      if (this.#isCongested && this.#unsentBytes <= UNSENT_BYTES_MAX / 2) this.#setCongested(false);
    });
  }

  overdue(): void {
    this.#setSilent(true);
  }

  withdraw(): void {
    this.#fail(refuse(status.UNAVAILABLE, 'jobs were not received in time; open a new job session'));
  }

  #receive(request: WorkRequest): void {
    if (this.#ended) return;
    if (this.#isSilent) this.#setSilent(false);
    if (request.outcomes !== undefined) return this.#accept(request.outcomes);
    if (request.credit !== undefined) return this.#credit(request.credit);
    if (request.deliveryAck !== undefined) return this.#acknowledge(request.deliveryAck);
    if (request.subscribe !== undefined) return this.#subscribe(request.subscribe);
    if (request.unsubscribe !== undefined) return this.#unsubscribe(request.unsubscribe.subscription);
    this.#fail(refuse(status.INVALID_ARGUMENT, 'empty message: set one of its fields'));
  }

  #subscribe(request: Subscribe): void {
    const { subscription: id, leaseMs: timeout } = request;
    const rules = { method: 'Work', blank: 'refused' } as const;
    const checked = this.#idRefusal(id) ?? jobSubscription({ ...request, timeout }, rules, this.context, this.#caller);
    if (isProblem(checked)) return this.#subscribed(id, false, checked);
    const membership = request.pool === undefined ? undefined : readMembership(request.pool);
    if (membership !== undefined && isProblem(membership)) return this.#subscribed(id, false, membership);
    // The subscription keeps its number until the client ends it, because credits for it may be on their way.
    const refused = (refusal: Refusal): void => void subscription.end().then(() => this.#subscribed(id, false, refusal));
    const openDemand = (deliver: SharedSubscription['deliver']) =>
      membership === undefined
        ? new SharedDemand(this.context.jobSources, { ...checked, deliver, refused })
        : this.#openPool().join({ ...checked, deliver, refused }, membership);
    const slots = slotsOf(() => subscription.open, membership && { membership, pool: this.#openPool() });
    const registration = this.context.workers.register(this.#origin, checked, slots);
    const ackTimeoutMs = ackTimeoutOf(checked.timeoutMs);
    const subscription: JobStreamSubscription = new JobStreamSubscription(
      { id, ackTimeoutMs },
      (deliver) => openDemand(this.#cancellations.watch(checked, deliver)),
      this,
      registration,
    );
    this.#subscriptions.set(id, subscription);
    if (this.#paused) subscription.pause();
    this.#subscribed(id, true, undefined, membership === undefined ? undefined : true, ackTimeoutMs);
    if (this.#isDraining) subscription.pause();
    else subscription.grant(request.credits);
  }

  #openPool(): CreditPool {
    const { jobSources, timers, clock } = this.context;
    this.#pool ??= new CreditPool({
      sources: jobSources,
      timers,
      nowMs: () => clock.monotonicMs(),
      keyOf: (source, job) => source.keyOf(job),
    });
    return this.#pool;
  }

  #idRefusal(id: number): Refusal | undefined {
    if (id === 0) return refuse(status.INVALID_ARGUMENT, 'subscription number 0 is not allowed: number subscriptions from 1');
    if (this.#subscriptions.has(id)) return refuse(status.ALREADY_EXISTS, `subscription number ${id} is in use; choose another`);
    if (this.#subscriptions.size < SUBSCRIPTIONS_MAX) return undefined;
    return refuse(status.RESOURCE_EXHAUSTED, `too many subscriptions on one stream (limit ${SUBSCRIPTIONS_MAX}); open another stream`);
  }

  #subscribed(subscription: number, active: boolean, refusal?: Refusal, pooled?: true, ackTimeoutMs = ackTimeoutOf()): void {
    const answer = {
      subscription,
      active,
      pooled,
      takesJournals: true,
      takesReports: true,
      code: refusal?.code ?? 0,
      message: refusal?.problem ?? '',
    };
    this.send(jobStreamMessage({ subscribed: { ...answer, ackTimeoutMs: BigInt(ackTimeoutMs), creditsMax: CREDITS_MAX } }));
  }

  #credit({ subscription: id, count }: Credit): void {
    if (id === POOL && this.#pool !== undefined) return this.#creditPool(this.#pool, count);
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined)
      return this.#fail(refuse(status.INVALID_ARGUMENT, `credit for unknown subscription ${id}; subscribe first`));
    if (count > 0 && !this.#isDraining) subscription.grant(count);
    if (count < 0)
      void subscription
        .takeBack(-count)
        .then((taken) => this.send(jobStreamMessage({ creditReturned: { subscription: id, count: taken } })));
  }

  #creditPool(pool: CreditPool, count: number): void {
    if (count > 0 && !this.#isDraining) pool.request(Math.min(count, CREDITS_MAX - pool.open));
    if (count < 0) this.send(jobStreamMessage({ creditReturned: { subscription: POOL, count: pool.takeBack(-count) } }));
  }

  #acknowledge({ subscription: id, sequence }: DeliveryAck): void {
    const subscription = this.#subscriptions.get(id);
    subscription?.acknowledge(Number(sequence));
    if (subscription?.settled === true) this.#subscriptions.delete(id);
  }

  #unsubscribe(id: number): void {
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined)
      return this.#fail(refuse(status.INVALID_ARGUMENT, `unknown subscription ${id}: it was never opened or has ended`));
    void subscription.end().then(() => {
      if (subscription.settled) this.#subscriptions.delete(id);
      this.#subscribed(id, false);
    });
  }

  #accept(batch: OutcomeBatch): void {
    const { outcomes } = batch;
    this.#settleHeld();
    if (outcomes.length > OUTCOMES_MAX)
      return this.#fail(
        refuse(status.INVALID_ARGUMENT, `too many outcomes in one batch: ${outcomes.length} (limit ${OUTCOMES_MAX}); send several batches`),
      );
    this.#batches++;
    if (this.#batches >= BATCHES_MAX) this.#call.pause();
    if (this.#batches > 1 || outcomes.length > 1) return this.#settle(batch);
    // Commands that the handler sent just before it ended arrive on another connection, a moment later. If this outcome's commit began now,
    // they would wait for it and then need a second one. So let the event loop read once more, and commit them together.
    this.#held = batch;
    atEndOfRound(this.#settleHeld);
  }

  readonly #settleHeld = (): void => {
    const batch = this.#held;
    this.#held = undefined;
    if (batch !== undefined) this.#settle(batch);
  };

  #settle({ batch, outcomes, refill }: OutcomeBatch): void {
    const pool = this.#pool;
    const ends = pool === undefined ? 0 : outcomes.reduce((sum, outcome) => sum + (freesCredit(outcome) ? 1 : 0), 0);
    for (const outcome of outcomes) if (endsLease(outcome)) pool?.ended(outcome.jobKey);
    pool?.outcomesBegun(ends);
    settleOutcomes({ batch, outcomes }, this.context, { caller: this.#caller }, (results) => {
      this.#batches--;
      if (this.#batches === BATCHES_MAX - 1) this.#call.resume();
      if (refill === true && pool !== undefined && this.alive) results.refilled = refillOf(outcomes, results, pool);
      this.send(jobStreamMessage({ results }));
      if (!this.#ended) pool?.outcomesEnded(ends);
      pool?.request(results.refilled ?? 0);
      if (this.#halfClosed) this.#finish();
    });
  }

  #setCongested(isCongested: boolean): void {
    this.#isCongested = isCongested;
    this.#regulate();
  }

  #setSilent(isSilent: boolean): void {
    this.#isSilent = isSilent;
    this.#regulate();
  }

  #regulate(): void {
    if (this.#paused === (this.#isCongested || this.#isSilent)) return;
    this.#paused = !this.#paused;
    for (const subscription of this.#subscriptions.values()) {
      if (this.#paused) subscription.pause();
      else subscription.resume();
    }
  }

  #halfClose(): void {
    this.#settleHeld();
    this.#halfClosed = true;
    // A draining client may close before it sends a delayed acknowledgement, although it has read all jobs. So they keep their leases.
    const how = this.#isDraining && !this.isPolled ? 'ending' : 'closed';
    for (const subscription of this.#subscriptions.values()) subscription.abandon(how);
    this.#finish();
  }

  /** Ends the call when the client has closed its side and all outcomes are answered. */
  #finish(): void {
    if (this.#ended || this.#batches > 0) return;
    this.#end(status.OK);
    this.#call.end();
  }

  #shutDown(): void {
    const refusal = refuse(status.UNAVAILABLE, 'the gateway is shutting down; open the stream again');
    this.#drain(this.#shutdownGraceMs, 'the broker is shutting down', refusal);
  }

  #expire(refusal: Refusal): void {
    this.#isExpired = true;
    this.#drain(EXPIRY_GRACE_MS, 'the token has expired', refusal);
  }

  #drain(graceMs: number, reason: string, refusal: Refusal): void {
    this.send(jobStreamMessage({ drain: { graceMs: BigInt(graceMs), reason } }));
    for (const subscription of this.#subscriptions.values()) void subscription.end();
    this.context.timers.schedule(graceMs, () => this.#fail(refusal));
  }

  #fail(refusal: Refusal): void {
    if (this.#ended) return;
    this.#end(refusal.code);
    this.#call.emit('error', grpcError(refusal));
  }

  #end(code: Status): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#settleHeld();
    this.#idle.stop();
    const how = code === status.CANCELLED || this.isPolled ? 'broken' : 'ending';
    for (const subscription of this.#subscriptions.values()) subscription.abandon(how);
    this.#cancellations.close();
    this.#pool?.close();
    this.context.metrics.open.jobStreams--;
    this.context.metrics.method('Work').ended(code, this.context.clock.monotonicMs() - this.#startedMs);
  }
}

/**
 * Whether an outcome frees a slot of the worker. Giving a job back means that it has no room, and the other three leave the job running.
 */
function freesCredit({ giveBack, extendLease, writeJournal, reportProgress }: Outcome): boolean {
  return (giveBack ?? extendLease ?? writeJournal ?? reportProgress) === undefined;
}

function endsLease({ extendLease, writeJournal, reportProgress }: Outcome): boolean {
  return (extendLease ?? reportProgress) === undefined && writeJournal?.park !== false;
}

/**
 * The credits that return to the pool: one for each job that has ended, the least that a job takes. A refused outcome returns none, because
 * the worker keeps that job.
 */
function refillOf(outcomes: readonly Outcome[], { results }: ResultBatch, pool: CreditPool): number {
  const ended = outcomes.reduce((sum, outcome, index) => sum + (freesCredit(outcome) && results[index]?.code === status.OK ? 1 : 0), 0);
  return Math.min(ended, CREDITS_MAX - pool.open);
}
