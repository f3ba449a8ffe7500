/**
 * One attempt of a job that was emitted into an RxJS pipeline. It makes sure that the job ends even if the pipeline never calls `settle`.
 *
 * The job's `Trail` says where it is. The job is "held" while an operator such as `concatMap` works on it or queues it. It "rests" in an
 * operator that has not passed it on, such as a filter or a buffer. A job that is not held for one lease counts as dropped: it is logged,
 * and usually returned to the broker. A resting job may lend its credit (its slot in the worker), so that more jobs can arrive.
 */
import { exponentialBackoffMs } from '@millrace/client/internal';
import type { Subscriber } from 'rxjs';
import { clockOf } from '../execution/attempt-clock.ts';
import { contextWith, peekSignal } from '../execution/handler-context.ts';
import { sdkFields } from '../execution/job-reporter.ts';
import type { SettledJob } from '../execution/runner.ts';
import type { JobContext } from '../job/context.ts';
import { LeaseLost } from '../job/errors.ts';
import type { Job } from '../job/job.ts';
import { type Outcome, outcome, outcomeOfError } from '../job/outcome.ts';
import { pipelineRunOf } from '../steps/handler-run.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import { type LeasedJob, noticingReads, type Watch, watchKey } from './leased-job.ts';
import type { OpenJobs } from './open-jobs.ts';
import { emit } from './stage.ts';
import { type Failure, Trail, type Traveller } from './trail.ts';

/** After the signal of a job that is not held has aborted, how long user code has to settle it, in milliseconds. The worker waits 800. */
const CLOSING_MS_MAX = 400;
/** The longest backoff for a job that is dropped repeatedly, in milliseconds. */
const BACKOFF_MS_MAX = 600_000;

/** The most jobs that may lend their credits at once, and so the most that a pipeline can have beyond its `max`. */
const LENDERS_MAX = 1_000;

const DROPPED =
  'Nothing called settle, or an operator such as filter, debounceTime or switchMap dropped the job. Settle jobs before you drop them, ' +
  'as filterJobs does, or use holdJobs if a buffer, zip or code outside of operators keeps them for longer than a lease';
const BUFFERED = 'An operator such as bufferCount keeps the job until further ones arrive. To limit that wait, use bufferTime or batchJobs';
const CAUGHT = 'An operator caught the error of the job, and nothing called settle. Call settle(outcome.fail(message)) in catchError';
const INTERRUPTED = 'Errors that belong to no job keep interrupting this one. Throw the error of a job in the operator that works on it';

export interface EmissionOwner {
  /** The job was thrown away when its operators were unsubscribed, as after another job's error. */
  discarded(emission: Emission): void;
  failed(failure: Failure): void;
  /** The job is about to be given back, because nobody has held it for a lease. */
  dropped(emission: Emission): void;
  /** The job is idle in an operator that waits for further jobs. */
  idle(emission: Emission): void;
  /** The program is settling the job. */
  settled(emission: Emission): void;
  escapedLimit(emission: Emission, safeConcurrency: number): void;
  ended(emission: Emission): void;
}

interface EmissionContext {
  readonly timing: Timing;
  readonly leaseMs: number;
  readonly jobs: OpenJobs;
  readonly owner: EmissionOwner;
  /** The emissions that have lent their credit. */
  readonly lenders: Set<Emission>;
}

export class Emission implements Watch, Traveller {
  readonly trail: Trail = new Trail(this);
  readonly emitted: LeasedJob<unknown>;
  readonly ended: Promise<SettledJob>;
  readonly #ctx: JobContext;
  readonly #signal: AbortSignal;
  /** Aborts the emitted context of a job that is taken from the pipeline. An operator may still have it, and pass it on later. */
  readonly #withdrawal = new AbortController();
  readonly #context: EmissionContext;
  readonly #resolve: (end: Outcome) => void;
  #isOver = false;
  #isWaiting = false;
  #isRead = false;
  #isWatched = false;
  #isOverdue = false;
  #cancelDrop: Cancel | undefined;

  /** `resolve` passes the outcome to the worker. */
  constructor(job: Job<unknown>, ctx: JobContext, context: EmissionContext, resolve: (end: Outcome) => void) {
    this.#ctx = ctx;
    this.#signal = peekSignal(ctx);
    this.#context = context;
    this.#resolve = resolve;
    const { ofAttempt, ofJob } = context.jobs.lease(job, ctx, () => this.#isOver || this.#signal.aborted);
    const settle = (end: Outcome): Promise<SettledJob> => {
      if (!this.#isOver) context.owner.settled(this);
      this.end(end);
      return ofAttempt;
    };
    this.ended = ofJob;
    const own = contextWith(ctx, {}, AbortSignal.any([this.#signal, this.#withdrawal.signal]));
    this.emitted = noticingReads({ job, ctx: own, settle: Object.assign(settle, { [watchKey]: this }) }, () => this.begin());
    this.#signal.addEventListener('abort', this.#onAbort, { once: true });
    // The worker may end the attempt without waiting for `settle`, as when it abandons the job.
    void ofAttempt.then(() => this.#forget());
  }

  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Code has taken up this very job since it last waited, and not only its batch. */
  get isRead(): boolean {
    return this.#isRead;
  }

  emitTo(subscriber: Subscriber<object>): void {
    if (this.#signal.aborted) return this.end(outcome.giveBack());
    this.start();
    this.wait();
    emit(subscriber, this.emitted, [this.trail]);
  }

  start(): void {
    this.#isWatched = true;
    this.#setTimer();
  }

  stop(): void {
    this.#isWatched = false;
    this.#clearTimer();
  }

  wait(): void {
    this.#isWaiting = true;
    this.#isRead = false;
    clockOf(this.#ctx)?.pause();
  }

  begin(by?: 'batch'): void {
    this.#isRead ||= by !== 'batch';
    this.#isWaiting = false;
    clockOf(this.#ctx)?.resume();
  }

  get isLender(): boolean {
    return this.#context.lenders.has(this);
  }

  /** Lets another job use this job's credit until this job leaves its operator. */
  lend(): void {
    const { lenders } = this.#context;
    if (this.#isOver || lenders.size >= LENDERS_MAX) return;
    lenders.add(this);
    pipelineRunOf(this.#ctx)?.setSlotLent(true);
  }

  move(): void {
    if (this.#context.lenders.delete(this)) pipelineRunOf(this.#ctx)?.setSlotLent(false);
  }

  advance(): void {
    if (this.#isOver || this.#signal.aborted) return;
    pipelineRunOf(this.#ctx)?.restartLifetime();
    this.#clearTimer();
    this.#setTimer();
  }

  escapeLimit(safeConcurrency: number): void {
    if (!this.#isOver) this.#context.owner.escapedLimit(this, safeConcurrency);
  }

  review(): void {
    const { isHeld, failure, isDiscarded } = this.trail;
    if (isHeld) this.#clearTimer();
    else if (failure) this.#context.owner.failed(failure);
    else if (isDiscarded) this.#context.owner.discarded(this);
    else this.#setTimer();
    if (isHeld) this.move();
    else if (this.trail.isIdle) this.#context.owner.idle(this);
  }

  /** Gives the job back for one lease, because errors keep interrupting it. */
  postpone(): void {
    this.#drop(Math.min(this.#context.leaseMs, BACKOFF_MS_MAX), INTERRUPTED);
  }

  /** Passes the outcome to the worker. Only the first call counts. */
  end(end: Outcome): void {
    this.#forget();
    this.#resolve(end);
  }

  #forget(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.stop();
    this.trail.end();
    this.#signal.removeEventListener('abort', this.#onAbort);
    this.#context.owner.ended(this);
  }

  #setTimer(): void {
    if (!this.#isWatched || this.#isOver || this.trail.isHeld || this.#signal.aborted) return;
    this.#cancelDrop ??= this.#context.timing.after(this.#context.leaseMs, () => this.#onOverdue());
  }

  /** Nobody has held the job for a lease. */
  #onOverdue(): void {
    const { leaseMs, owner } = this.#context;
    const { attempt } = this.#ctx;
    owner.dropped(this);
    if (this.#isOver) return;
    const { innerError, restsIn } = this.trail;
    // Use an attempt in these two cases. If it were only given back, a bad job, or one that is always filtered out, would loop forever.
    if (innerError) return this.#endUnsettled(outcomeOfError(innerError.error), CAUGHT);
    if (restsIn === 'filter' && attempt > 1) return this.#endUnsettled(outcome.fail(DROPPED), DROPPED);
    if (restsIn === 'buffer') return this.#keepBuffered();
    // A job returns to the head of its queue. Dropped again and again, it would block those behind it.
    this.#drop(attempt > 1 ? exponentialBackoffMs({ firstMs: leaseMs, maxMs: BACKOFF_MS_MAX }, attempt - 1) : 0);
  }

  /** Keeps a job that waits in a buffer. If it were given back, it would arrive again and be in the buffer twice. */
  #keepBuffered(): void {
    if (!this.#isOverdue) this.#warn(BUFFERED);
    this.#isOverdue = true;
    this.lend();
    this.#clearTimer();
    this.#setTimer();
  }

  #clearTimer(): void {
    this.#cancelDrop?.();
    this.#cancelDrop = undefined;
  }

  #drop(backoffMs: number, problem = DROPPED): void {
    this.#endUnsettled(backoffMs > 0 ? { ...outcome.giveBack(), backoff: backoffMs } : outcome.giveBack(), problem);
  }

  #endUnsettled(end: Outcome, problem: string): void {
    this.#warn(problem);
    this.end(end);
    this.#withdrawal.abort(new LeaseLost('ended', 'The pipeline did not settle the job, so it went back to the broker'));
  }

  #warn(problem: string): void {
    this.#ctx.log.warn('job not settled by the pipeline', sdkFields({ code: 'worker-job-unsettled', problem }));
  }

  readonly #onAbort = (): void => {
    const giveBack = () => this.end(outcome.giveBack());
    // Without a drop timer, the job is held. If it only waits in a queue, give it back now, because no code is working on it.
    if (!this.#cancelDrop) return this.#isWaiting ? giveBack() : undefined;
    this.#clearTimer();
    const why = LeaseLost.is(this.#signal.reason) ? this.#signal.reason.why : undefined;
    if (why === 'ended') this.#drop(0);
    else this.#cancelDrop = this.#context.timing.after(CLOSING_MS_MAX, why === 'closing' ? () => this.#drop(0) : giveBack);
  };
}
