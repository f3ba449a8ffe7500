/**
 * One job type in the credit pool of a worker. A *credit* allows one job to be sent, and the worker's types share them. The member has the
 * type's priority and share, its own limit, and a *lane* to each partition or cluster, which asks for jobs and *parks* them until they get
 * a credit.
 */
import type { JobOrder, JobSelection, JobSource, JobTarget, LeasedJob } from '../../context/job-source.ts';
import type { SharedSubscription } from '../shared-demand.ts';
import { Lane, type LaneHost, type ProbeResult } from './lane.ts';

/**
 * How a job type uses the pool. Higher `priority` is served first, and equal ones in proportion to their `share`. One job uses `weight`
 * credits. With `limited`, a job also needs a credit of the subscription itself.
 */
export interface Membership {
  readonly share: number;
  readonly priority: number;
  readonly weight: number;
  readonly limited: boolean;
}

/** What a member needs of its pool. */
export interface MemberHost<Source> extends LaneHost {
  orderOf(selection: JobSelection): JobOrder | undefined;
  /** Called before jobs are sent, because their receiver may resize the pool. */
  spend(source: Source, jobs: readonly LeasedJob[]): void;
  leave(): void;
}

/** It has the methods of `SharedDemand`, the scheduler without a pool. The credits given through those are the subscription's own limit. */
export class Member<Source extends JobTarget = JobSource> {
  readonly membership: Membership;
  lanes: readonly Lane<Source>[] = [];
  readonly #subscription: SharedSubscription<Source>;
  readonly #host: MemberHost<Source>;
  /** Credits of the subscription itself. They count only when it is limited. */
  #credits = 0;
  #nextLane = 0;
  #order: JobOrder | undefined;
  #isPaused = false;
  /** Credits that its running jobs use. */
  held = 0;
  /** When the last of its jobs has ended. */
  endedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * Its virtual time in stride scheduling: all credits that it has used, divided by its share. It breaks ties between members of similar
   * load.
   */
  pass = 0;
  /** Since when it has had jobs without being sent one. Undefined while it has none. */
  waitingSinceMs: number | undefined;

  constructor(subscription: SharedSubscription<Source>, membership: Membership, host: MemberHost<Source>) {
    this.#subscription = subscription;
    this.membership = membership;
    this.#host = host;
  }

  /** Unused credits of the subscription itself. */
  get open(): number {
    return this.#credits;
  }

  /** Jobs that it may be sent, as far as its own limit goes. */
  get allowance(): number {
    if (this.#isPaused) return 0;
    return this.membership.limited ? this.#credits : Number.POSITIVE_INFINITY;
  }

  /** Jobs for which credits of the pool are set aside. */
  get reserved(): number {
    let jobs = 0;
    for (const lane of this.lanes) jobs += lane.reserved;
    return jobs;
  }

  /** Whether the pool has nothing to do for it until it calls `changed`. */
  get isIdle(): boolean {
    return this.waitingSinceMs === undefined && this.allowance > 0 && this.lanes.every((lane) => lane.isIdle);
  }

  /** What one job adds to {@link pass}. */
  get stride(): number {
    return this.membership.weight / this.membership.share;
  }

  /** The credits that it holds or has reserved, divided by its share. */
  get load(): number {
    return (this.held + this.reserved * this.membership.weight) / this.membership.share;
  }

  /**
   * Whether some partition is known to have waiting jobs for which no credit is set aside. They are older than any new job, so the pool
   * should not offer credits to other partitions first.
   */
  get hasOlderJobs(): boolean {
    return this.#order?.next !== undefined;
  }

  /** A source that is left out gets its parked jobs back. */
  setSources(sources: readonly Source[]): void {
    this.#order ??= this.#host.orderOf(this.#subscription);
    for (const lane of this.lanes) if (!sources.includes(lane.source)) void lane.withdraw();
    this.lanes = sources.map((source) => this.lanes.find((lane) => lane.source === source) ?? this.#openLane(source));
    this.wake();
  }

  /** Includes it in the next pass of the pool. */
  wake(): void {
    this.#host.changed();
  }

  #openLane(source: Source): Lane<Source> {
    const probed = (result: ProbeResult): void => {
      if (result === 'all') this.#order?.look();
      else if (result !== 'some') this.#order?.missed(source, result);
    };
    return new Lane(source, this.#subscription, this.#host, probed);
  }

  /**
   * The lane that should get the next credit: that of the oldest parked job, that of the next job, or those with a backlog in turn.
   * Of these, the one that waits for the fewest jobs is first, so that a far target does not slow down a near one.
   */
  nextLane(): Lane | undefined {
    const { lanes } = this;
    if (this.reserved >= this.allowance) return undefined;
    let parked: Lane | undefined;
    for (const lane of lanes) if (lane.uncoveredAtMs < (parked?.uncoveredAtMs ?? Number.POSITIVE_INFINITY)) parked = lane;
    if (parked !== undefined) return parked;
    const source = this.#order?.next;
    if (source !== undefined) return lanes.find((lane) => lane.source === source);
    let next: Lane | undefined;
    for (let step = 0; step < lanes.length; step++) {
      const lane = lanes[(this.#nextLane + step) % lanes.length] as Lane;
      if (lane.backlog !== 'none' && lane.lacking < (next?.lacking ?? Number.POSITIVE_INFINITY) && lane.isUsable) next = lane;
    }
    return next;
  }

  reserve(lane: Lane): void {
    if (!lane.hasUncovered) this.#order?.claim(lane.source);
    lane.reserved += 1;
    this.#nextLane = (this.lanes as readonly Lane[]).indexOf(lane) + 1;
  }

  /** Frees all credits that are set aside for it. */
  unreserve(): void {
    for (const lane of this.lanes) lane.reserved = 0;
  }

  /** Sends the parked jobs that have credits, at most `jobsMax`. Returns their number. */
  send(jobsMax: number): number {
    let sent = 0;
    for (const lane of this.lanes) {
      if (lane.reserved === 0) continue;
      const jobs = lane.takeCovered(jobsMax - sent);
      if (jobs.length === 0) continue;
      sent += jobs.length;
      this.#host.spend(lane.source, jobs);
      if (this.membership.limited) this.#credits -= jobs.length;
      if (!this.#subscription.deliver(lane.source, jobs, false)) void lane.source.giveBack(jobs);
    }
    return sent;
  }

  request(count: number): void {
    if (count <= 0) return;
    this.#credits += count;
    this.#host.changed();
  }

  takeBack(count: number): Promise<number> {
    const taken = Math.min(count, this.#credits);
    this.#credits -= taken;
    this.unreserve();
    this.#host.changed();
    return Promise.resolve(taken);
  }

  pause(): void {
    this.#isPaused = true;
    for (const lane of this.lanes) void lane.withdraw();
  }

  resume(): void {
    this.#isPaused = false;
    this.#host.changed();
  }

  /** Leaves the pool. No job is delivered afterwards. */
  async close(): Promise<void> {
    this.#host.leave();
    await Promise.all(this.lanes.map((lane) => lane.withdraw()));
  }
}
