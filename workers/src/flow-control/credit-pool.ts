/**
 * The credits of a worker, which limit how many jobs it holds. A source (a poll loop or a stream subscription) may request a job only with
 * a free credit, and the credit stays taken until the job is settled. This file knows no transport.
 *
 * A "pool at the broker" is something else: credits that a job stream has granted for several job types together. Here it is one source
 * that requests the credits, and that pays for the jobs of its member sources.
 */

import type { Timing } from '../time/timing.ts';
import { CreditCounts, type JobTypeCount } from './credit-counts.ts';
import { CreditDistributor, type SourceDemand } from './credit-distributor.ts';
import type { DemandLimit } from './demand-limit.ts';

/** What one job type may take of the pool. */
export interface JobTypeOptions {
  readonly name: string;
  /** Jobs held or requested at once, at least 1. Default: the pool's max. */
  readonly max?: number;
  /** Credits that one job costs, at least 1. Default: 1. */
  readonly weight?: number;
  /** Part of the free credits relative to other job types. Default: 1. */
  readonly share?: number;
  /**
   * Job types of a higher priority are served first. A type that has waited 10 s gets one job all
   * the same. Default: 0.
   */
  readonly priority?: number;
  /** Limits of the whole job type, such as a rate. */
  readonly demandLimits?: readonly DemandLimit[];
}

/** What one source may take of its job type. */
export interface SourceOptions {
  readonly jobType: JobTypeCredits;
  /**
   * Part of the type's credits relative to its other sources, such as a cluster's weight. Default:
   * 1.
   */
  readonly share?: number;
  /** Limits of this source alone, such as the health of its cluster. */
  readonly demandLimits?: readonly DemandLimit[];
  /**
   * For streams: takes back up to `jobs` requested credits. Returns how many it took back at once.
   * Those that come back later are reported by `cancelRequested`.
   */
  readonly reclaim?: (jobs: number) => number;
  /** The credits of the pool at the broker that pays for this source's jobs. */
  readonly pool?: SourceCredits;
  /** With `pool`: the source requests nothing itself, and may be sent jobs for all credits of the pool. */
  readonly isUnlimited?: boolean;
}

/** The credits of one job type. All figures in jobs. */
export interface JobTypeCredits {
  readonly name: string;
  readonly max: number;
  readonly weight: number;
  readonly held: number;
  readonly requested: number;
  /** Jobs that may arrive: those requested, and those that pools at brokers could pay for. */
  readonly expected: number;
  readonly paused: boolean;
  /** Stops all demand until `resume`. Streams give their credits back. */
  pause(): void;
  resume(): void;
}

/** The credits of one source. All figures in jobs. */
export interface SourceCredits {
  readonly jobType: JobTypeCredits;
  readonly held: number;
  readonly requested: number;
  /**
   * True when there are fewer credits than sources: a poll should not keep an idle credit for long.
   */
  readonly isScarce: boolean;
  /** True when the end of a loan has left more credits taken than there are. */
  readonly isOverdrawn: boolean;
  /** True when other sources use the same pool. */
  readonly isShared: boolean;
  /**
   * True when its last poll returned as many jobs as it asked for. Its share is then reserved during the next poll, so that poll must
   * return at once instead of waiting at the broker.
   */
  readonly hasBacklog: boolean;
  /**
   * Waits for credits. Resolves with the number of jobs to request, 1 to `limit`, or with 0 when
   * the source is closed. One call at a time.
   */
  request(limit: number): Promise<number>;
  /** Takes free credits for up to `limit` jobs at once, bypassing the fair distribution. Returns the number of jobs. */
  seize(limit: number): number;
  /** Ends a waiting `request` with 0. */
  withdraw(): void;
  /** Requested jobs have arrived. */
  received(jobs: number): void;
  /** Counts jobs as held that a pool at the broker has paid for. That pool must have freed their credits just before. */
  hold(jobs: number): void;
  /** Returns how long an arrived job must wait for its rate limits, in milliseconds. Above `waitMsMax`, the job must be given back. */
  admit(waitMsMax: number): number;
  /** Requested jobs will not arrive. */
  cancelRequested(jobs: number): void;
  /** Held jobs are settled. */
  release(jobs: number): void;
  /** Frees the credit of a held job that is only waiting, so that another job can use it until `endLoan`. */
  lend(): void;
  /** The job holds its credit again, even if none is free. */
  endLoan(): void;
  /** Reports the result of a poll, so that an idle source requests less while others wait. */
  reportPoll(requested: number, received: number): void;
  /** Ends the demand for ever. Held jobs can still be released. */
  close(): void;
}

/** A source multiplies what it requests by this after each poll that was answered in full. */
const WINDOW_GROWTH = 4;
/** The smallest share, so that every source gets something. */
const SHARE_MIN = 0.01;

class PooledJobType implements JobTypeCredits, JobTypeCount {
  readonly name: string;
  readonly max: number;
  readonly weight: number;
  readonly share: number;
  readonly priority: number;
  readonly demandLimits: readonly DemandLimit[];
  readonly #distributor: CreditDistributor;
  /** For each of its sources with `isUnlimited`: the pool at the broker that pays for it. */
  readonly pools = new Map<SourceCredits, SourceCredits>();
  held = 0;
  requested = 0;
  paused = false;

  constructor(options: JobTypeOptions, creditsMax: number, distributor: CreditDistributor) {
    this.name = options.name;
    this.max = Math.max(1, Math.floor(options.max ?? creditsMax));
    this.weight = Math.max(1, Math.floor(options.weight ?? 1));
    this.share = Math.max(SHARE_MIN, options.share ?? 1);
    this.priority = options.priority ?? 0;
    this.demandLimits = options.demandLimits ?? [];
    this.#distributor = distributor;
  }

  get expected(): number {
    let jobs = this.requested;
    for (const { requested } of this.pools.values()) jobs += Math.floor(requested / this.weight);
    return jobs;
  }

  pause(): void {
    this.paused = true;
    this.#distributor.schedule();
  }

  resume(): void {
    this.paused = false;
    this.#distributor.schedule();
  }
}

/** What the sources of one pool share. */
interface PoolParts {
  readonly counts: CreditCounts;
  readonly distributor: CreditDistributor;
  readonly sources: Set<SourceDemand>;
  readonly timing: Timing;
  /** A source has to wait because no credit is free. */
  onWait(): void;
}

class PooledSource implements SourceCredits, SourceDemand {
  readonly jobType: PooledJobType;
  readonly share: number;
  readonly demandLimits: readonly DemandLimit[];
  readonly reclaim: ((jobs: number) => number) | undefined;
  readonly isPooled: boolean;
  readonly #pool: PoolParts;
  readonly #admitting: readonly DemandLimit[];
  /** The pool at the broker that pays for its jobs. */
  readonly #payer: PooledSource | undefined;
  /** If this source is itself a pool at the broker: the credits that the jobs of its members hold. */
  #paid = 0;
  #resolve: ((jobs: number) => void) | undefined;
  held = 0;
  requested = 0;
  pass = 0;
  hasBacklog = false;
  window: number;
  limit = 0;
  waitingSinceMs = 0;
  turnStartedMs = 0;
  isHeldBack = false;
  isClosed = false;

  constructor(options: SourceOptions, pool: PoolParts) {
    // Only the pool makes job types, so this one is of our class.
    this.jobType = options.jobType as PooledJobType;
    this.share = Math.max(SHARE_MIN, (options.share ?? 1) * this.jobType.share);
    this.demandLimits = options.demandLimits ?? [];
    this.#admitting = [...this.jobType.demandLimits, ...this.demandLimits].filter((limit) => limit.admit !== undefined);
    this.reclaim = options.reclaim;
    this.window = options.reclaim ? Number.POSITIVE_INFINITY : 1;
    this.#pool = pool;
    this.isPooled = options.pool !== undefined;
    this.#payer = options.pool as PooledSource | undefined;
    if (options.pool && options.isUnlimited) this.jobType.pools.set(this, options.pool);
  }

  get used(): number {
    return (this.held + this.requested) * this.jobType.weight + this.#paid;
  }

  get isScarce(): boolean {
    return this.#pool.distributor.creditsNeeded > this.#pool.counts.max;
  }

  get isOverdrawn(): boolean {
    return this.#pool.counts.balance < 0;
  }

  get isShared(): boolean {
    return this.#pool.distributor.hasOthers(this);
  }

  get isWaiting(): boolean {
    return this.#resolve !== undefined;
  }

  request(limit: number): Promise<number> {
    if (this.#resolve) throw new Error('A source may request credits once at a time, but it requested again');
    const { counts, distributor, timing } = this.#pool;
    if (distributor.isClosed || this.isClosed || limit < 1) return Promise.resolve(0);
    this.limit = limit;
    this.waitingSinceMs = timing.now();
    if (!this.isPooled && counts.free < this.jobType.weight) this.#pool.onWait();
    distributor.schedule();
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  grant(jobs: number): void {
    const resolve = this.#resolve;
    this.#resolve = undefined;
    resolve?.(jobs);
  }

  seize(limit: number): number {
    const { counts } = this.#pool;
    const jobs = Math.min(limit, Math.floor(counts.free / this.jobType.weight), counts.roomOf(this.jobType));
    if (jobs > 0) counts.request(this, jobs);
    return jobs;
  }

  withdraw(): void {
    this.grant(0);
  }

  received(jobs: number): void {
    this.#pool.counts.receive(this, jobs);
    this.#charge(jobs);
    // The arrived jobs no longer count as outstanding requests, so a rate limit may allow more now.
    if (this.#admitting.length > 0) this.#changed();
  }

  hold(jobs: number): void {
    this.#pool.counts.hold(this, jobs);
    this.#charge(jobs);
  }

  admit(waitMsMax: number): number {
    let waitMs = 0;
    for (const limit of this.#admitting) waitMs = Math.max(waitMs, limit.admit?.(waitMsMax) ?? 0);
    return waitMs;
  }

  cancelRequested(jobs: number): void {
    if (jobs > 0) this.hasBacklog = false;
    this.#pool.counts.cancelRequested(this, jobs);
    this.#changed();
  }

  release(jobs: number): void {
    this.#pool.counts.release(this, jobs);
    this.#charge(-jobs);
    this.#changed();
  }

  lend(): void {
    this.#pool.counts.changeHeld(this.jobType, -1);
    this.#changed();
  }

  endLoan(): void {
    this.#pool.counts.changeHeld(this.jobType, 1);
  }

  reportPoll(requested: number, received: number): void {
    const { max } = this.#pool.counts;
    this.hasBacklog = received >= requested;
    if (this.hasBacklog) this.window = Math.min(max, Math.max(this.window, requested) * WINDOW_GROWTH);
    else this.window = Math.max(1, received);
  }

  close(): void {
    this.isClosed = true;
    this.jobType.pools.delete(this);
    this.withdraw();
    this.#changed();
  }

  #charge(jobs: number): void {
    if (this.#payer) this.#payer.#paid += jobs * this.jobType.weight;
  }

  #changed(): void {
    const { sources, distributor } = this.#pool;
    if (this.isClosed && this.held === 0 && this.requested === 0) sources.delete(this);
    distributor.schedule();
  }
}

/**
 * The credits of one worker. All figures in credits.
 *
 * These always hold:
 * - `held + requested <= max`. So the worker never has more jobs than `max`, whatever the broker
 * sends: a job without a requested credit is given back at once. The exception is a waiting handler that has lent its credit, and takes it
 * back when none is free. `Slots` then limits the running handlers.
 * - Each credit is free, requested (the broker may send a job for it), or held (a job has it until
 * the broker has confirmed its outcome).
 * - A source that waits gets a credit at some time, whatever the others do.
 */
export class CreditPool {
  readonly max: number;
  readonly #parts: PoolParts;
  #waits = 0;

  /** Throws a RangeError when `max` is below 1. */
  constructor(max: number, timing: Timing) {
    if (!(max >= 1)) throw new RangeError(`max must be at least 1 job, but it is ${max}`);
    this.max = max;
    const counts = new CreditCounts(max);
    const sources = new Set<SourceDemand>();
    const onWait = () => {
      this.#waits += 1;
    };
    this.#parts = { counts, sources, timing, distributor: new CreditDistributor(counts, sources, timing), onWait };
  }

  get held(): number {
    return this.#parts.counts.held;
  }

  get requested(): number {
    return this.#parts.counts.requested;
  }

  /** Requests so far that had to wait for a credit. */
  get waits(): number {
    return this.#waits;
  }

  /** Throws a RangeError when one job costs more credits than there are. */
  addJobType(options: JobTypeOptions): JobTypeCredits {
    const jobType = new PooledJobType(options, this.max, this.#parts.distributor);
    if (jobType.weight <= this.max) return jobType;
    throw new RangeError(
      `A job of type ${jobType.name} weighs ${jobType.weight} credits, but max is ${this.max}. Raise max or lower the weight`,
    );
  }

  addSource(options: SourceOptions): SourceCredits {
    const source = new PooledSource(options, this.#parts);
    this.#parts.sources.add(source);
    return source;
  }

  /** Distributes credits again, because a demand limit may allow more now. */
  recheck(): void {
    this.#parts.distributor.schedule();
  }

  /** Ends all demand. Waiting requests resolve with 0. */
  close(): void {
    this.#parts.distributor.close();
  }
}
