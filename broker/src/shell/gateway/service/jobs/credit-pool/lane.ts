/**
 * A *lane*: the demand for one job type at one target (a partition or cluster), within the credit pool of a worker. A *credit* allows one
 * job. The lane asks the target for jobs, keeps (*parks*) those that arrive until the pool has credits for them, and tracks whether the
 * target has a backlog. An *offer* is the number of jobs that the target may send.
 */
import type { JobDemand } from '../../../../partition/replica/partition.ts';
import type { JobSelection, JobTarget, LeasedJob } from '../../context/job-source.ts';
import { ParkedJobs } from './parked-jobs.ts';

/**
 * What is known about the jobs that wait at the target.
 * - `none`: the last offer was not used up.
 * - `likely`: the last offer was used up, or there was none yet.
 * - `certain`: jobs were given back.
 */
type Backlog = 'none' | 'likely' | 'certain';

/**
 * The result of asking for the reserved jobs: the target had `all`, `some` or none of them (`empty`), or did not answer in time (`silent`).
 */
export type ProbeResult = 'all' | 'some' | 'empty' | 'silent';

/** What a lane needs of its pool. */
export interface LaneHost {
  /** What is assumed of a target that has not been asked. */
  readonly backlog: Backlog;
  nowMs(): number;
  /** Jobs have arrived, or reserved credits have come free. */
  changed(): void;
  /** Reserved jobs have arrived so long after they were asked for, ms. */
  activated(tookMs: number): void;
  /** The target had jobs for all reserved credits, or has not said in time that it has none. */
  mayHaveMore(why: 'all' | 'silent'): void;
  /** Whether other job types would take the credits that the lane frees. */
  hasRivals(): boolean;
}

/** The query that asks whether the target has jobs for all reserved credits. */
interface Probe {
  readonly startedMs: number;
  missing: number;
}

/**
 * A lane with a backlog gets credits reserved before it asks for jobs. One without a backlog keeps a
 * standing offer that reserves nothing; jobs that it brings are parked until they get credits.
 */
export class Lane<Source extends JobTarget = JobTarget> {
  readonly source: Source;
  readonly #selection: JobSelection;
  readonly #host: LaneHost;
  readonly #probed: (result: ProbeResult) => void;
  readonly #parked: ParkedJobs<LeasedJob>;
  #demand: JobDemand | undefined;
  #probe: Probe | undefined;
  /** When jobs were asked for that have neither come nor been denied. */
  #askedAtMs: number | undefined;
  backlog: Backlog;
  /** Jobs for which credits are set aside. */
  reserved = 0;
  deliveredAtMs = Number.NEGATIVE_INFINITY;

  constructor(source: Source, selection: JobSelection, host: LaneHost, probed: (result: ProbeResult) => void) {
    this.#probed = probed;
    this.source = source;
    this.#selection = selection;
    this.#host = host;
    this.backlog = host.backlog;
    this.#parked = new ParkedJobs(selection.timeoutMs);
  }

  get isUsable(): boolean {
    return this.source.reach?.isUsable ?? true;
  }

  get hasParked(): boolean {
    return this.#parked.count > 0;
  }

  get openCredits(): number {
    return this.#demand?.openCredits ?? 0;
  }

  /** Whether jobs are parked for which no credit is reserved. */
  get hasUncovered(): boolean {
    return this.#parked.count > this.reserved;
  }

  /** Reserved credits for which no job is parked. */
  get lacking(): number {
    return Math.max(0, this.reserved - this.#parked.count);
  }

  /** Whether it holds jobs or credits that {@link expire} may have to free. */
  get isPending(): boolean {
    return this.hasParked || this.reserved > 0;
  }

  /** When the oldest parked job arrived. Infinity without one. */
  get parkedAtMs(): number {
    return this.#parked.sinceMs(0);
  }

  /** When the oldest job without a reserved credit arrived. Infinity without one. */
  get uncoveredAtMs(): number {
    return this.#parked.sinceMs(this.reserved);
  }

  /** Whether it only waits for jobs, with a standing offer. */
  get isIdle(): boolean {
    return this.backlog === 'none' && !this.isPending && this.openCredits > 0;
  }

  get isOpen(): boolean {
    return this.#demand !== undefined;
  }

  /** Removes the parked jobs that have credits, oldest first. */
  takeCovered(max: number): readonly LeasedJob[] {
    const jobs = this.#parked.take(Math.min(max, this.reserved));
    this.reserved -= jobs.length;
    return jobs;
  }

  /** Asks for as many jobs as are lacking, and finds out whether there are so many. */
  requestReserved(): void {
    const demand = this.offer(this.lacking);
    if (this.backlog === 'certain') this.backlog = 'likely';
    if (this.#probe !== undefined) return;
    const probe = { startedMs: this.#host.nowMs(), missing: this.lacking };
    const asked = probe.missing;
    this.#probe = probe;
    this.#askedAtMs ??= probe.startedMs;
    const answered = (found: boolean): void => {
      if (this.#askedAtMs === probe.startedMs) this.#askedAtMs = undefined;
      if (this.#probe !== probe) return;
      if (probe.missing <= 0 || probe.missing === asked || !this.#host.hasRivals())
        return this.#endProbe(probe.missing <= 0 ? 'all' : found ? 'some' : 'empty');
      // These jobs may be those of an earlier activation, with the rest under way. The next pass asks again.
      this.#probe = undefined;
      this.#host.changed();
    };
    demand.firstDelivery().then(answered, () => answered(false));
  }

  /** Lets the target send at least so many jobs. An offer can only grow. */
  offer(jobs: number): JobDemand {
    this.#demand ??= this.source.openDemand({ ...this.#selection, deliver: (arrived) => this.#park(arrived) });
    const missing = jobs - this.#demand.openCredits;
    if (missing > 0) this.#demand.request(missing);
    return this.#demand;
  }

  /** Whether its parked jobs have waited as long as they may. */
  isDue(nowMs: number, lingerMs: number): boolean {
    return this.#parked.countDue(nowMs, lingerMs) > 0;
  }

  /** Gives back jobs that have been parked, and frees credits that have been reserved, for so long. */
  expire(nowMs: number, lingerMs: number, reservationMs: number): void {
    if (this.isDue(nowMs, lingerMs)) void this.withdraw();
    else if (this.#probe !== undefined && nowMs - this.#probe.startedMs >= (this.source.reach?.timeoutMs ?? reservationMs))
      this.#endProbe('silent');
  }

  /** Ends the offer and gives parked jobs back. Resolves when no activation is under way. */
  async withdraw(): Promise<void> {
    // Without this, a near target with a trickle of jobs could always be quicker than a far one with a backlog.
    if (this.backlog === 'none' && this.source.reach?.mayHaveJobs === true) this.backlog = 'likely';
    if (this.hasParked) {
      this.backlog = 'certain';
      void this.source.giveBack(this.#parked.take(this.#parked.count));
    }
    await this.#endOffer();
  }

  /** Forgets the offer of a target that has failed. Parked jobs stay. */
  reset(): void {
    this.backlog = this.#host.backlog;
    void this.#endOffer();
    this.#host.changed();
  }

  #endOffer(): Promise<void> | undefined {
    const demand = this.#demand;
    this.#demand = undefined;
    this.#askedAtMs = undefined;
    this.#probe = undefined;
    this.reserved = 0;
    return demand?.close();
  }

  #park(jobs: readonly LeasedJob[]): boolean {
    if (this.#demand === undefined) return false;
    this.deliveredAtMs = this.#host.nowMs();
    if (this.#askedAtMs !== undefined) this.#host.activated(this.deliveredAtMs - this.#askedAtMs);
    this.#askedAtMs = undefined;
    for (const job of jobs) this.#parked.add(job, this.deliveredAtMs);
    this.#selection.slots?.expect(jobs.length);
    if (this.#probe !== undefined) this.#probe.missing -= jobs.length;
    // Checked in a microtask, because a partition updates its count of open credits only after this call.
    queueMicrotask(() => {
      if (this.#demand?.openCredits === 0) this.backlog = 'likely';
    });
    this.#host.changed();
    return true;
  }

  #endProbe(result: ProbeResult): void {
    const isExhausted = result !== 'all';
    this.#probe = undefined;
    if ((result === 'all' || result === 'silent') && this.#host.hasRivals()) this.#host.mayHaveMore(result);
    const isEmpty = isExhausted && this.#demand?.openCredits !== 0;
    this.#probed(isEmpty ? result : 'all');
    if (isEmpty) {
      this.backlog = 'none';
      this.reserved -= this.lacking;
    }
    if (isExhausted || this.lacking > 0) this.#host.changed();
  }
}
