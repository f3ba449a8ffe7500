/**
 * All polls and streams of a proxy that ask for the same jobs. They share one offer to each cluster.
 *
 * If each cluster were offered all credits, the nearest would always win. So clusters with a backlog get credits in
 * turn, and each credit goes to one of them. The others keep a standing offer that reserves nothing. Jobs that come
 * when no credit is left are parked for a moment, and then given back.
 */

import type { JobDemand } from '../../../partition/replica/partition.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Random } from '../../../platform/random.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { GatewayMetrics } from '../../service/gateway-metrics.ts';
import type { JobSelection, SourceSubscription } from '../../service/jobs/job-source.ts';
import { ParkedJobs } from '../../service/jobs/parked-jobs.ts';
import { SchedulerLoop } from '../../service/jobs/scheduler-loop.ts';
import type { ClusterJobs, RelayedJob } from './cluster-jobs.ts';
import { ANSWER_TIMEOUT_MS_MAX, ClusterLane, type LaneHost, OFFER_CREDITS_MAX } from './cluster-lane.ts';

/** How long parked jobs, and offers that have brought jobs, wait for a credit, ms. */
const LINGER_MS = 50;
/** How long offers that have brought nothing wait for the next poll, ms. Workers pause for less between two polls. */
const IDLE_LINGER_MS = 1_000;
/** How long an offer that nobody needs waits for its answer, which tells the backlog and the distance of its cluster, ms. */
const UNANSWERED_MS_MAX = 10_000;
/** Time between two sweeps, ms. */
const SWEEP_MS = 25;

export interface DemandParts {
  readonly timers: Timers;
  readonly random: Random;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metrics: Pick<GatewayMetrics, 'jobs'>;
  readonly log?: Logger | undefined;
}

/** One poll, push stream or subscription. */
interface Waiter {
  readonly subscription: SourceSubscription<RelayedJob>;
  credits: number;
  deliveries: number;
  isClosed: boolean;
}

/** A call of `firstDelivery`. It ends when each cluster has answered a question above `after`. */
interface Probe {
  readonly waiter: Waiter;
  readonly deliveries: number;
  readonly after: number;
  readonly startedMs: number;
  readonly resolve: (found: boolean) => void;
}

interface ParkedJob {
  readonly job: RelayedJob;
  readonly lane: ClusterLane;
}

export class DemandKind {
  readonly #parts: DemandParts;
  readonly #host: LaneHost;
  readonly #beforeProbe: () => void;
  readonly #loop: SchedulerLoop;
  readonly #parked: ParkedJobs<ParkedJob>;
  /** Those with credits. The one that was served last is the last. */
  readonly #waiters = new Set<Waiter>();
  #lanes: readonly ClusterLane[] = [];
  #probes: Probe[] = [];
  #credits = 0;
  #openDemands = 0;
  #questions = 0;
  #turns = 0;
  #wantedAtMs = 0;
  #arrivedAtMs = Number.NEGATIVE_INFINITY;

  /** `beforeProbe` is called before the clusters are asked whether they have any job. */
  constructor(selection: JobSelection, parts: DemandParts, beforeProbe: () => void) {
    this.#parts = parts;
    this.#beforeProbe = beforeProbe;
    this.#parked = new ParkedJobs(selection.timeoutMs);
    this.#loop = new SchedulerLoop({
      timers: parts.timers,
      sweepMs: SWEEP_MS,
      nowMs: () => parts.clock.monotonicMs(),
      pass: (nowMs) => this.#pass(nowMs),
      sweep: (nowMs) => this.#sweep(nowMs),
      needsSweep: (nowMs) => this.#needsSweep(nowMs),
    });
    this.#host = {
      selection,
      timers: parts.timers,
      random: parts.random,
      nowMs: () => parts.clock.monotonicMs(),
      changed: () => this.#loop.schedulePass(),
      refused: ({ problem }) => parts.log?.warn({ type: selection.type, caller: selection.caller?.name }, problem),
      arrived: (lane, jobs) => {
        this.#arrivedAtMs = parts.clock.monotonicMs();
        for (const job of jobs) this.#parked.add({ job, lane }, this.#arrivedAtMs);
        this.#loop.schedulePass();
      },
    };
  }

  /** Whether it can be forgotten. Only the turns of the clusters would be lost. */
  get isUnused(): boolean {
    return this.#openDemands === 0 && this.#parked.count === 0 && !this.#lanes.some(({ isOpen }) => isOpen);
  }

  /** Must be called when the clusters or their health have changed. */
  setClusters(clusters: readonly ClusterJobs[]): void {
    for (const lane of this.#lanes) {
      if (!clusters.includes(lane.cluster) || !lane.cluster.isUp) lane.close();
    }
    this.#lanes = clusters.map((cluster) => this.#lanes.find((lane) => lane.cluster === cluster) ?? new ClusterLane(cluster, this.#host));
    this.#loop.schedulePass();
  }

  open(subscription: SourceSubscription<RelayedJob>): JobDemand {
    const waiter: Waiter = { subscription, credits: 0, deliveries: 0, isClosed: false };
    this.#openDemands++;
    return {
      request: (count) => {
        if (!waiter.isClosed && count > 0) this.#setCredits(waiter, waiter.credits + count);
      },
      close: () => Promise.resolve(this.#close(waiter)),
      get openCredits() {
        return waiter.credits;
      },
      firstDelivery: () => this.#probe(waiter),
    };
  }

  /** Gives back what it holds, unless somebody waits for jobs. A cluster whose answer is overdue keeps its offer. */
  release(): void {
    const nowMs = this.#host.nowMs();
    this.#release((lane) => lane.silentMs(nowMs) < lane.timeoutMs);
  }

  #release(mayEnd: (lane: ClusterLane) => boolean): void {
    if (this.#credits > 0) return;
    this.#giveBackParked(this.#parked.count);
    for (const lane of this.#lanes) if (mayEnd(lane)) lane.withdraw();
  }

  #close(waiter: Waiter): void {
    if (waiter.isClosed) return;
    waiter.isClosed = true;
    this.#openDemands--;
    this.#setCredits(waiter, 0);
  }

  #setCredits(waiter: Waiter, credits: number): void {
    if (this.#credits > 0 || credits > 0) this.#wantedAtMs = this.#host.nowMs();
    this.#credits += credits - waiter.credits;
    waiter.credits = credits;
    if (credits > 0) this.#waiters.add(waiter);
    else this.#waiters.delete(waiter);
    this.#loop.schedulePass();
  }

  /** A waiter without jobs may have just created one, so it does not trust earlier answers. */
  #probe(waiter: Waiter): Promise<boolean> {
    if (waiter.credits === 0) return Promise.resolve(false);
    const { deliveries } = waiter;
    if (deliveries === 0) this.#beforeProbe();
    const after = deliveries === 0 ? ++this.#questions : 0;
    this.#loop.schedulePass();
    return new Promise((resolve) => this.#probes.push({ waiter, deliveries, after, startedMs: this.#host.nowMs(), resolve }));
  }

  #pass(nowMs: number): void {
    this.#deliver();
    if (this.#credits > 0) this.#offer(nowMs);
    this.#refuse();
    if (this.#probes.length > 0) this.#probes = this.#probes.filter((probe) => !this.#endProbe(probe, nowMs));
  }

  #deliver(): void {
    this.#parked.discard(({ job }) => job.isLost);
    // A waiter that has credits left is added again, and so comes again after the others.
    for (const waiter of this.#waiters) {
      if (this.#parked.count === 0) return;
      const jobs = this.#parked.take(waiter.credits).map(({ job }) => job);
      this.#waiters.delete(waiter);
      this.#setCredits(waiter, waiter.credits - jobs.length);
      if (waiter.subscription.deliver(jobs, false)) waiter.deliveries++;
      else {
        // It has no room, and must ask again.
        this.#setCredits(waiter, 0);
        this.#giveBack(jobs);
      }
    }
  }

  #offer(nowMs: number): void {
    const usable = this.#lanes.filter((lane) => lane.isUsable && lane.silentMs(nowMs) < lane.timeoutMs);
    const standing = Math.min(Math.ceil(this.#credits / usable.length), OFFER_CREDITS_MAX);
    const after = this.#probes.reduce((latest, probe) => Math.max(latest, probe.after), 0);
    const backlogged: ClusterLane[] = [];
    for (const lane of usable) {
      const isAsked = lane.lastQuestion > after;
      if (lane.hasBacklog) backlogged.push(lane);
      else if (!isAsked || 2 * lane.credits <= standing) lane.grant(Math.max(0, standing - lane.credits), isAsked ? 0 : ++this.#questions);
    }
    if (backlogged.length > 0) this.#share(backlogged);
  }

  /** Levels the credits of the lanes, so that a far cluster, which keeps them longer, does not slow down a near one. */
  #share(lanes: readonly ClusterLane[]): void {
    let free = Math.min(this.#credits, OFFER_CREDITS_MAX) - lanes.reduce((sum, { credits }) => sum + credits, 0);
    const added = new Map<ClusterLane, number>();
    const creditsOf = (lane: ClusterLane): number => lane.credits + (added.get(lane) ?? 0);
    for (; free > 0; free--) {
      const lane = lanes.reduce((best, other) => ((creditsOf(other) - creditsOf(best) || other.turn - best.turn) < 0 ? other : best));
      added.set(lane, (added.get(lane) ?? 0) + 1);
      lane.turn = ++this.#turns;
    }
    for (const [lane, credits] of added) lane.grant(credits, ++this.#questions);
  }

  /** Workers learn of a refusal only when no cluster serves them. */
  #refuse(): void {
    const refusal = this.#lanes[0]?.refusal;
    if (refusal === undefined || this.#lanes.some((lane) => lane.refusal === undefined || lane.isOpen)) return;
    for (const waiter of [...this.#waiters]) {
      this.#close(waiter);
      waiter.subscription.refused?.(refusal);
    }
  }

  #endProbe({ waiter, deliveries, after, startedMs, resolve }: Probe, nowMs: number): boolean {
    const isDone = (lane: ClusterLane): boolean =>
      !lane.isUsable ||
      (!lane.hasBacklog && lane.lastAnswer > after) ||
      Math.max(lane.silentMs(nowMs), nowMs - startedMs) >= (waiter.deliveries > 0 ? lane.timeoutMs : ANSWER_TIMEOUT_MS_MAX);
    if (waiter.credits > 0 && !this.#lanes.every(isDone)) return false;
    resolve(waiter.deliveries > deliveries);
    return true;
  }

  #needsSweep(nowMs: number): boolean {
    if (this.#parked.count > 0 || this.#probes.length > 0) return true;
    if (this.#credits === 0) return this.#lanes.some(({ isOpen }) => isOpen);
    return this.#lanes.some((lane) => lane.hasBacklog && lane.credits > 0 && lane.silentMs(nowMs) < lane.timeoutMs);
  }

  #sweep(nowMs: number): void {
    this.#giveBackParked(this.#parked.countDue(nowMs, LINGER_MS));
    const isIdle = this.#wantedAtMs - this.#arrivedAtMs >= IDLE_LINGER_MS;
    if (nowMs - this.#wantedAtMs >= (isIdle ? IDLE_LINGER_MS : LINGER_MS))
      this.#release((lane) => lane.silentMs(nowMs) < 0 || lane.silentMs(nowMs) > UNANSWERED_MS_MAX);
  }

  /** Their clusters get credits of their own when there are credits again. */
  #giveBackParked(count: number): void {
    const due = this.#parked.take(count);
    for (const { lane } of due) {
      lane.withdraw();
      lane.hasBacklog = true;
    }
    this.#giveBack(due.map(({ job }) => job));
  }

  #giveBack(jobs: readonly RelayedJob[]): void {
    this.#parts.metrics.jobs.givenBack += jobs.length;
    for (const job of jobs) job.giveBack();
  }
}
