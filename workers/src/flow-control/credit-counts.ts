/**
 * The bookkeeping of a worker's credits, which limit how many jobs it holds. It counts and checks, and decides nothing.
 *
 * A source is one poll loop or stream subscription. It requests jobs, and holds their credits from arrival until they are settled. A demand
 * limit, such as a rate, further restricts requests. In a loan, a waiting job frees its credit for a while and then takes it back.
 */
import type { DemandLimit } from './demand-limit.ts';

/** Counts of one job type, in jobs. */
export interface JobTypeCount {
  readonly name: string;
  /** Jobs held or requested at once, at most. */
  readonly max: number;
  /** Credits that one job costs. */
  readonly weight: number;
  readonly demandLimits: readonly DemandLimit[];
  held: number;
  requested: number;
}

/** Counts of one source, in jobs. */
export interface SourceCount {
  readonly jobType: JobTypeCount;
  /** The source draws on credits that the worker has given the broker for several job types together. Its own requests take no credit. */
  readonly isPooled: boolean;
  readonly demandLimits: readonly DemandLimit[];
  held: number;
  requested: number;
}

function check(holds: boolean, reason: string): void {
  if (!holds) throw new Error(`The credit pool is out of balance: ${reason}. This is a bug in @millrace/worker`);
}

/**
 * Counts the credits of a pool. `held + requested <= max` holds after every call: a call that would
 * break this, or would return credits that nobody has, throws and changes nothing. Only the end of
 * a loan may overdraw the pool, and then no credit is free until enough jobs have ended.
 */
export class CreditCounts {
  readonly max: number;
  #held = 0;
  #requested = 0;
  /** Credits beyond `max` for which jobs may still arrive. */
  #overdraft = 0;

  constructor(max: number) {
    this.max = max;
  }

  get held(): number {
    return this.#held;
  }

  get requested(): number {
    return this.#requested;
  }

  get free(): number {
    return Math.max(0, this.balance);
  }

  /** Negative while the pool is overdrawn. */
  get balance(): number {
    return this.max - this.#held - this.#requested;
  }

  /** Jobs that the type may still request, whether or not credits are free. */
  roomOf(jobType: JobTypeCount): number {
    return Math.max(0, jobType.max - jobType.held - jobType.requested);
  }

  /** The source requests jobs. Its demand limits reserve them. */
  request(source: SourceCount, jobs: number): void {
    const { jobType } = source;
    const credits = source.isPooled ? 0 : jobs * jobType.weight;
    check(credits <= this.free, 'more jobs were requested than credits are free');
    check(jobs <= this.roomOf(jobType), `job type ${jobType.name} requested more jobs than its max`);
    source.requested += jobs;
    jobType.requested += jobs;
    this.#requested += credits;
    for (const limit of jobType.demandLimits) limit.reserve?.(jobs);
    for (const limit of source.demandLimits) limit.reserve?.(jobs);
  }

  /** Requested jobs have arrived. */
  receive(source: SourceCount, jobs: number): void {
    this.#removeRequested(source, jobs);
    this.hold(source, jobs);
  }

  /** Counts jobs as held without a request. Their credits must be free. */
  hold(source: SourceCount, jobs: number): void {
    check(jobs * source.jobType.weight <= this.balance + this.#overdraft, 'more jobs arrived than credits are free');
    source.held += jobs;
    source.jobType.held += jobs;
    this.#held += jobs * source.jobType.weight;
  }

  /** Requested jobs will not arrive. The demand limits get them back. */
  cancelRequested(source: SourceCount, jobs: number): void {
    this.#removeRequested(source, jobs);
    if (jobs === 0) return;
    for (const limit of source.jobType.demandLimits) limit.refund?.(jobs);
    for (const limit of source.demandLimits) limit.refund?.(jobs);
  }

  /** Held jobs are settled. */
  release(source: SourceCount, jobs: number): void {
    check(jobs >= 0 && jobs <= source.held, 'more jobs were released than are held');
    source.held -= jobs;
    this.changeHeld(source.jobType, -jobs);
    for (const limit of source.jobType.demandLimits) limit.settled?.(jobs);
    for (const limit of source.demandLimits) limit.settled?.(jobs);
  }

  /** Adjusts the held jobs by a signed number, when a loan begins or ends, or when jobs are settled. */
  changeHeld(jobType: JobTypeCount, jobs: number): void {
    jobType.held += jobs;
    this.#held += jobs * jobType.weight;
    this.#overdraft = Math.max(0, -this.balance);
  }

  #removeRequested(source: SourceCount, jobs: number): void {
    check(jobs >= 0 && jobs <= source.requested, 'more jobs arrived or were cancelled than were requested');
    source.requested -= jobs;
    source.jobType.requested -= jobs;
    if (!source.isPooled) this.#requested -= jobs * source.jobType.weight;
  }
}
