/**
 * Decides which waiting source gets a worker's free credits, and when credits move between sources.
 *
 * A credit is the right to hold one job. A source is a poll loop or a stream subscription for one job type and cluster. A stream leaves its
 * credits at the broker until jobs use them, so idle streams must be asked to return credits. A "pooled" source has none of its own: it
 * draws on credits that several job types share at the broker. Demand limits, such as a rate, cap what a source may request.
 */

import type { Cancel, Timing } from '../time/timing.ts';
import type { CreditCounts, JobTypeCount, SourceCount } from './credit-counts.ts';
import type { DemandLimit } from './demand-limit.ts';
import { type Claim, shareOut } from './fair-share.ts';

/** A source as the distributor sees it. */
export interface SourceDemand extends Claim, SourceCount {
  readonly jobType: JobTypeCount & { readonly priority: number; readonly paused: boolean };
  /** Takes back credits that a stream has and does not need at once. Absent for polls. */
  readonly reclaim: ((jobs: number) => number) | undefined;
  /** The most jobs that it may request while it shares the credits with other sources. It grows when polls come back full. */
  readonly window: number;
  /** Jobs that it wants now. */
  readonly limit: number;
  /** When it began to wait, in milliseconds since 1970. */
  readonly waitingSinceMs: number;
  /** When it last got credits, or was last asked to return some, in milliseconds since 1970. */
  turnStartedMs: number;
  /** One of its demand limits allowed nothing in this round. */
  isHeldBack: boolean;
  readonly hasBacklog: boolean;
  readonly isWaiting: boolean;
  readonly isClosed: boolean;
  /** Ends its wait with the right to request so many jobs; 0 when the pool closes. */
  grant(jobs: number): void;
}

/**
 * Longest wait behind job types of higher priority, in milliseconds. One job in this time keeps the
 * type alive and costs the others next to nothing.
 */
const LOW_PRIORITY_WAIT_MS_MAX = 10_000;

/**
 * How long a stream keeps its credits while a stream without one waits, in milliseconds. So all job
 * types get jobs in turn when a worker has more of them than credits.
 */
const STREAM_TURN_MS = 1_000;

const isActive = ({ isClosed, isPooled, jobType }: SourceDemand): boolean => !isClosed && !isPooled && !jobType.paused;
/** Whether a source needs a credit now. A poll loop that is resting, as the one beside a push stream mostly is, does not. */
const competes = (source: SourceDemand): boolean =>
  isActive(source) && (source.reclaim !== undefined || source.isWaiting || source.requested > 0);
const hasStreamCredits = ({ reclaim, isPooled, requested }: SourceDemand): boolean => reclaim !== undefined && !isPooled && requested > 0;
const isFetchingBacklog = (source: SourceDemand): boolean => source.hasBacklog && source.requested > 0 && isActive(source);
const revokesCredits = (limit: DemandLimit): boolean => limit.revokesCredits?.() === true;

/** Orders the grants. A rate limit may not allow all of them, so the source that has waited longest goes first, and none starves. */
function inTurn(grants: ReadonlyMap<SourceDemand, number>): Iterable<readonly [SourceDemand, number]> {
  if (grants.size < 2) return grants;
  const all = [...grants];
  return all.some(([{ jobType }]) => jobType.demandLimits.length > 0) ? all.sort(([a], [b]) => a.turnStartedMs - b.turnStartedMs) : all;
}

/**
 * Distributes credits in rounds. A round starts after the present batch of input, so that credits
 * which come free together are shared together. Its order:
 * 1. Streams return their credits if they are paused, or if a demand limit says so, as an open circuit breaker does.
 *    Sources that a pool at the broker pays for get all that their limits allow.
 * 2. A source that has waited too long behind higher priorities gets one job.
 * 3. The others get their shares by priority, and inside one priority by what they use of them.
 * 4. A source that still has nothing takes credits from streams that do not need them at once. When
 *    there are fewer credits than sources, streams take turns.
 */
export class CreditDistributor {
  readonly #counts: CreditCounts;
  readonly #sources: ReadonlySet<SourceDemand>;
  readonly #timing: Timing;
  #isScheduled = false;
  #isClosed = false;
  /** Cancels the round at the time when the first demand limit allows more. */
  #cancelTimer: Cancel | undefined;

  constructor(counts: CreditCounts, sources: ReadonlySet<SourceDemand>, timing: Timing) {
    this.#counts = counts;
    this.#sources = sources;
    this.#timing = timing;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Credits that are needed to let every active source request one job. */
  get creditsNeeded(): number {
    return this.#creditsNeededBy(isActive);
  }

  /** Whether another active source uses the same pool. */
  hasOthers(source: SourceDemand): boolean {
    for (const other of this.#sources) if (other !== source && isActive(other)) return true;
    return false;
  }

  /** Starts a round soon. */
  schedule(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    this.#timing.soon(() => {
      this.#isScheduled = false;
      this.#distribute();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    for (const source of this.#sources) source.grant(0);
  }

  #creditsNeededBy(counts: (source: SourceDemand) => boolean): number {
    let credits = 0;
    for (const source of this.#sources) if (counts(source)) credits += source.jobType.weight;
    return credits;
  }

  #distribute(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (this.#isClosed) return;
    for (const source of this.#sources) this.#revoke(source);
    const asking = [...this.#sources].filter(({ isWaiting }) => isWaiting);
    if (asking.length === 0) return;
    for (const source of asking) source.isHeldBack = false;
    for (const source of asking) if (source.isPooled) this.#grant(source, this.#allowanceOf(source));
    const waiting = asking.filter(({ isPooled }) => !isPooled);
    if (this.#serveLongWaiting(waiting)) this.#serveByPriority(waiting);
    const hasNothing = (source: SourceDemand) => source.isWaiting && source.requested === 0 && this.#demandOf(source) >= 1;
    const isScarce = this.#creditsNeededBy(competes) > this.#counts.max;
    const streams = isScarce ? this.#streamsByTurn() : [];
    for (const source of waiting) {
      if (!hasNothing(source)) continue;
      // With fewer credits than sources, streams would take credits from each other without end.
      if (isScarce && source.reclaim) this.#endTurnsFor(source, streams);
      else this.#reclaimFor(source);
    }
    this.#scheduleNextRound(asking, waiting.some(hasNothing));
  }

  /**
   * Jobs that the source may request now, as far as its own demand and its limits are concerned.
   */
  #demandOf(source: SourceDemand): number {
    if (source.jobType.paused) return 0;
    let jobs = source.isWaiting && this.hasOthers(source) ? Math.min(source.limit, source.window) : source.limit;
    for (const limit of source.jobType.demandLimits) jobs = Math.min(jobs, limit.allowance(source.requested));
    for (const limit of source.demandLimits) jobs = Math.min(jobs, limit.allowance(source.requested));
    source.isHeldBack ||= jobs < 1;
    return Math.max(0, Math.floor(jobs));
  }

  /** Jobs that the source may request now if enough credits are free. */
  #allowanceOf(source: SourceDemand): number {
    return Math.max(0, Math.min(this.#demandOf(source), this.#counts.roomOf(source.jobType)));
  }

  #grant(source: SourceDemand, jobs: number): void {
    if (!source.isWaiting || jobs < 1) return;
    this.#counts.request(source, jobs);
    source.turnStartedMs = this.#timing.now();
    source.grant(jobs);
  }

  /** Takes the credits of a stream back while the stream shall bring no jobs. */
  #revoke(source: SourceDemand): void {
    const { jobType, reclaim, requested } = source;
    if (!reclaim || source.isClosed || requested === 0) return;
    if (!jobType.paused && !jobType.demandLimits.some(revokesCredits) && !source.demandLimits.some(revokesCredits)) return;
    const jobs = reclaim(requested);
    if (jobs > 0) this.#counts.cancelRequested(source, jobs);
  }

  /**
   * Gives one job to each source that waited too long. Returns false when free credits must be kept
   * for one.
   */
  #serveLongWaiting(waiting: readonly SourceDemand[]): boolean {
    const highest = Math.max(...waiting.map(({ jobType }) => jobType.priority));
    const sinceMs = this.#timing.now() - LOW_PRIORITY_WAIT_MS_MAX;
    for (const source of waiting) {
      const { jobType } = source;
      if (jobType.priority === highest || source.waitingSinceMs > sinceMs || jobType.held + jobType.requested > 0) continue;
      if (this.#demandOf(source) < 1) continue;
      if (this.#counts.free < jobType.weight) return false;
      this.#grant(source, 1);
    }
    return true;
  }

  #serveByPriority(waiting: readonly SourceDemand[]): void {
    const priorities = [...new Set(waiting.map(({ jobType }) => jobType.priority))].sort((a, b) => b - a);
    for (const priority of priorities) {
      const claims = waiting.filter(({ jobType }) => jobType.priority === priority);
      // Reserve the share of types whose poll for a backlog is under way. Otherwise slow jobs would take the credits that fast ones free.
      const isRival = ({ jobType }: SourceDemand) => jobType.priority === priority && claims.every((claim) => claim.jobType !== jobType);
      const polling = [...this.#sources].filter((source) => isFetchingBacklog(source) && isRival(source));
      const grants = shareOut([...claims, ...polling], {
        free: this.#counts.free,
        weightOf: ({ jobType }) => jobType.weight,
        wantOf: (source) => this.#allowanceOf(source),
      });
      // Sources of one job type share its max, so earlier grants may have used up a part of this
      // one.
      for (const [source, jobs] of inTurn(grants)) this.#grant(source, Math.min(jobs, this.#allowanceOf(source)));
    }
  }

  /** Takes up to half of the credits of each stream until the source can request a job. */
  #reclaimFor(source: SourceDemand): void {
    const { jobType } = source;
    const counts = this.#counts;
    const isTypeFull = counts.roomOf(jobType) < 1;
    if (!isTypeFull && counts.free >= jobType.weight) return;
    // A poll may take the last credit of a stream, because it returns it. Two streams would only
    // take it from each other again and again.
    const requestedMin = source.reclaim === undefined ? 1 : 2;
    for (const other of this.#sources) {
      if (other === source || other.isPooled || !other.reclaim || other.requested < requestedMin) continue;
      if (isTypeFull && other.jobType !== jobType) continue;
      const wanted = Math.ceil((this.#demandOf(source) * jobType.weight) / other.jobType.weight);
      const jobs = Math.max(1, Math.min(wanted, Math.floor(other.requested / 2)));
      const reclaimed = Math.min(jobs, other.reclaim(jobs));
      if (reclaimed > 0) counts.cancelRequested(other, reclaimed);
      if (counts.free >= jobType.weight && counts.roomOf(jobType) >= 1) break;
    }
    this.#grant(source, Math.min(Math.floor(counts.free / jobType.weight), this.#allowanceOf(source)));
  }

  /** Streams that have credits, the oldest turn first. */
  #streamsByTurn(): readonly SourceDemand[] {
    const streams = [...this.#sources].filter(hasStreamCredits);
    return streams.sort((a, b) => a.turnStartedMs - b.turnStartedMs);
  }

  /** Asks streams whose turn is over for credits until there are enough for one job. */
  #endTurnsFor(source: SourceDemand, streams: readonly SourceDemand[]): void {
    const { jobType } = source;
    const isTypeFull = this.#counts.roomOf(jobType) < 1;
    const nowMs = this.#timing.now();
    let missing = isTypeFull ? 1 : jobType.weight - this.#counts.free;
    for (const stream of streams) {
      if (missing <= 0) break;
      // The streams were sorted for the whole round. Another source may have ended the turn of this
      // one since then.
      if (stream.requested === 0 || nowMs - stream.turnStartedMs < STREAM_TURN_MS) continue;
      if (isTypeFull && stream.jobType !== jobType) continue;
      const jobs = Math.min(stream.requested, Math.ceil(missing / stream.jobType.weight));
      stream.turnStartedMs = nowMs;
      missing -= jobs * stream.jobType.weight;
      const reclaimed = stream.reclaim?.(jobs) ?? 0;
      if (reclaimed === 0) continue;
      this.#counts.cancelRequested(stream, reclaimed);
      this.schedule();
    }
  }

  /** Starts a round when a demand limit allows a job again by itself, or the turn of a stream ends that others wait for. */
  #scheduleNextRound(waiting: readonly SourceDemand[], isTurnAwaited: boolean): void {
    let soonestMs = Number.POSITIVE_INFINITY;
    if (isTurnAwaited) {
      const nowMs = this.#timing.now();
      for (const source of this.#sources)
        if (hasStreamCredits(source)) soonestMs = Math.min(soonestMs, source.turnStartedMs + STREAM_TURN_MS - nowMs);
    }
    for (const source of waiting) {
      if (!source.isWaiting || !source.isHeldBack) continue;
      const exhausted = [...source.jobType.demandLimits, ...source.demandLimits].filter((limit) => limit.allowance(source.requested) < 1);
      // The limit has recovered since it was checked in this round, and no event will announce that.
      if (exhausted.length === 0) soonestMs = 0;
      for (const limit of exhausted) soonestMs = Math.min(soonestMs, limit.resumesInMs?.(source.requested) ?? Number.POSITIVE_INFINITY);
    }
    if (soonestMs === Number.POSITIVE_INFINITY) return;
    this.#cancelTimer = this.#timing.after(Math.max(1, soonestMs), () => this.schedule());
  }
}
