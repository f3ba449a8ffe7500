/**
 * Combines all polls and streams of a proxy that ask for the same jobs. Their summed credits (one for each job that they can take) go to a
 * credit pool, which divides them among the clusters. Arriving jobs are divided among the waiters by their load. A *probe* finds out
 * whether any cluster has a job right now, for a poll that does not wait.
 */

import { type Candidate, divideJobs } from '../../../partition/replica/jobs/divide-jobs.ts';
import type { JobDemand } from '../../../partition/replica/partition.ts';
import type { JobSelection, SourceSubscription } from '../../service/context/job-source.ts';
import { CreditPool, type PoolTuning } from '../../service/jobs/credit-pool/credit-pool.ts';
import type { Lane } from '../../service/jobs/credit-pool/lane.ts';
import type { Member } from '../../service/jobs/credit-pool/member.ts';
import type { ClusterJobs, RelayedJob } from './cluster-jobs.ts';
import { ANSWER_TIMEOUT_MS_MAX, ClusterTarget, type DemandParts, type TargetHost } from './cluster-target.ts';

/** Unused credits stay with a cluster for a while: a message to it is costly, and workers pause for up to a second between two polls. */
const TUNING: PoolTuning = {
  lingerMs: 50,
  idleLingerMs: 1_000,
  waitActivations: 0,
  recentMs: Infinity,
  refillAt: 0.5,
  isParkedFirst: true,
  backlog: 'none',
};
/** Most credits in the pool. */
const POOL_CREDITS_MAX = 1_000;

/** One poll, push stream or subscription. */
interface Waiter {
  readonly subscription: SourceSubscription<RelayedJob>;
  credits: number;
  deliveries: number;
}

/** A worker that does not report its slots counts as idle. */
function candidateOf(waiter: Waiter, turn: number): Candidate<Waiter> {
  const { held, free } = waiter.subscription.slots ?? { held: 0, free: waiter.credits };
  const slots = Math.max(1, held + free);
  return { waiter, load: held / slots, slots, room: waiter.credits, turn, rank: 0 };
}

export class DemandKind {
  readonly #host: TargetHost;
  readonly #beforeProbe: () => void;
  readonly #pool: CreditPool<ClusterTarget>;
  readonly #member: Member<ClusterTarget>;
  readonly #open = new Set<Waiter>();
  /** The waiters with credits, least recently served first. */
  readonly #waiters = new Set<Waiter>();
  /** For each open probe, a function that ends it if the clusters have answered. */
  readonly #probes = new Set<(nowMs: number) => void>();
  #credits = 0;
  #queries = 0;
  /** Queries to the clusters are numbered. Answers up to this number are too old for the latest probe. */
  #outdated = 0;

  /** `beforeProbe` is called before the clusters are asked whether they have any job. */
  constructor(selection: JobSelection, parts: DemandParts, beforeProbe: () => void) {
    this.#beforeProbe = beforeProbe;
    const nowMs = (): number => parts.clock.monotonicMs();
    const { timers } = parts;
    const sources = { all: [], onAdded: () => () => undefined };
    this.#pool = new CreditPool<ClusterTarget>({ sources, timers, nowMs, tuning: TUNING, passed: (atMs) => this.#passed(atMs) });
    const deliver = (target: ClusterTarget, jobs: readonly RelayedJob[]): boolean => this.#deliver(target, jobs);
    this.#member = this.#pool.join({ ...selection, deliver }, { share: 1, priority: 0, weight: 1, limited: false });
    this.#host = {
      ...parts,
      selection,
      nextQuery: () => ++this.#queries,
      changed: () => this.#member.wake(),
      ended: (target) => this.#member.lanes.find(({ source }) => source === target)?.reset(),
    };
  }

  /** Whether it can be forgotten. Only the turns of the clusters would be lost. */
  get isUnused(): boolean {
    return this.#open.size === 0 && !this.#member.lanes.some((lane) => lane.isOpen || lane.isPending);
  }

  /** Must be called when the clusters or their health have changed. */
  setClusters(clusters: readonly ClusterJobs[]): void {
    const targets = this.#member.lanes.map(({ source }) => source);
    for (const lane of this.#member.lanes.filter(({ source }) => !source.cluster.isUp || !clusters.includes(source.cluster))) {
      lane.reset();
      lane.source.endPause();
    }
    this.#member.setSources(clusters.map((one) => targets.find(({ cluster }) => cluster === one) ?? new ClusterTarget(one, this.#host)));
  }

  open(subscription: SourceSubscription<RelayedJob>): JobDemand {
    const waiter: Waiter = { subscription, credits: 0, deliveries: 0 };
    this.#open.add(waiter);
    return {
      request: (count) => {
        if (this.#open.has(waiter) && count > 0) this.#setCredits(waiter, waiter.credits + count);
      },
      close: () => Promise.resolve(this.#close(waiter)),
      get openCredits() {
        return waiter.credits;
      },
      firstDelivery: () => this.#probe(waiter),
    };
  }

  /**
   * Withdraws the credits from the clusters and gives undelivered jobs back, unless a worker waits. An overdue cluster keeps its credits.
   */
  release(): void {
    if (this.#credits > 0) return;
    for (const lane of this.#member.lanes) if (lane.source.isUsable || lane.hasParked) void lane.withdraw();
  }

  #close(waiter: Waiter): void {
    this.#open.delete(waiter);
    if (waiter.credits > 0) this.#setCredits(waiter, 0);
  }

  #setCredits(waiter: Waiter, credits: number): void {
    this.#credits += credits - waiter.credits;
    waiter.credits = credits;
    if (credits > 0) this.#waiters.add(waiter);
    else this.#waiters.delete(waiter);
    this.#pool.resize(Math.min(this.#credits, POOL_CREDITS_MAX));
    this.#member.wake();
  }

  #deliver(target: ClusterTarget, arrived: readonly RelayedJob[]): boolean {
    const left = arrived.filter(({ isLost }) => !isLost);
    for (const [waiter, count] of divideJobs(left.length, [...this.#waiters].map(candidateOf))) {
      const jobs = left.splice(0, Math.min(count, waiter.credits));
      if (jobs.length === 0) continue;
      // A waiter that has credits left is added again, and so comes again after the others.
      this.#waiters.delete(waiter);
      this.#setCredits(waiter, waiter.credits - jobs.length);
      if (waiter.subscription.deliver(jobs, false)) waiter.deliveries++;
      else {
        // It has no room, and must ask again.
        this.#setCredits(waiter, 0);
        void target.giveBack(jobs);
      }
    }
    void target.giveBack(left);
    return true;
  }

  /**
   * Ends when each cluster has said that it has no more jobs. A waiter that has got none may just have created one, so earlier answers do
   * not count for it.
   */
  #probe(waiter: Waiter): Promise<boolean> {
    if (waiter.credits === 0) return Promise.resolve(false);
    const { deliveries } = waiter;
    if (deliveries === 0) this.#beforeProbe();
    const after = deliveries === 0 ? this.#queries : 0;
    const startedMs = this.#host.clock.monotonicMs();
    this.#outdated = Math.max(this.#outdated, after);
    this.#member.wake();
    return new Promise((resolve) => {
      const look = (nowMs: number): void => {
        const isDone = ({ source, backlog, hasParked }: Lane<ClusterTarget>): boolean =>
          (!hasParked && (!source.isUp || (backlog === 'none' && source.lastAnswer > after))) ||
          Math.max(source.silentMs, nowMs - startedMs) >= (waiter.deliveries > 0 ? source.timeoutMs : ANSWER_TIMEOUT_MS_MAX);
        if (waiter.credits > 0 && !this.#member.lanes.every(isDone)) return;
        this.#probes.delete(look);
        resolve(waiter.deliveries > deliveries);
      };
      this.#probes.add(look);
    });
  }

  #passed(nowMs: number): boolean {
    const isWaiting = this.#isWaiting();
    for (const { source } of this.#member.lanes) {
      source.flush(this.#outdated);
      source.setWaiting(isWaiting);
    }
    this.#refuse();
    for (const look of this.#probes) look(nowMs);
    return this.#probes.size > 0;
  }

  #isWaiting(): boolean {
    for (const { subscription } of this.#waiters) if (subscription.isImmediate !== true) return true;
    return false;
  }

  /** Workers learn of a refusal only when no cluster serves them. */
  #refuse(): void {
    const refusal = this.#member.lanes[0]?.source.refusal;
    if (refusal === undefined || this.#member.lanes.some((lane) => lane.source.refusal === undefined || lane.isOpen)) return;
    for (const waiter of [...this.#waiters]) {
      this.#close(waiter);
      waiter.subscription.refused?.(refusal);
    }
  }
}
