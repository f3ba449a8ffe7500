/**
 * The subscriptions of workers ("waiters") that compete for the same jobs of a partition: those of one type and the same tenants. A waiter
 * has one credit for each job that it has asked for. The group divides the available jobs so that the least loaded workers get them.
 */
import type { Cancel } from '../../../platform/timers.ts';
import type { JobSubscription } from '../partition.ts';
import { type Candidate, divideJobs } from './divide-jobs.ts';
import type { LeaseHolder } from './lease-holders.ts';
import type { WorkerLoad } from './worker-slots.ts';

/** Limit of jobs that one command activates. */
const JOBS_PER_COMMAND_MAX = 500;
/** Gives each partition another starting point among equally loaded workers: the fractional parts of its multiples are evenly spread. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** An open subscription. */
export interface Waiter {
  readonly subscription: JobSubscription;
  readonly tenantIds: readonly string[];
  readonly group: WaiterGroup;
  /** The counts for all workers with this subscription's worker name. */
  readonly holder: LeaseHolder;
  /** Its load: the exact slots if the gateway knows them, or else {@link holder}. */
  readonly worker: WorkerLoad;
  /** When this waiter was last served. It breaks ties between workers that share a name and report no slots. */
  turn: number;
  /** Credits that no activation command uses yet. */
  credits: number;
  /** Jobs that unanswered activation commands ask for. */
  requested: number;
  /**
   * Whether its credits are a standing offer of an idle worker. Such a worker may offer a partition as little as one credit, and grants
   * more once that is used. So its share of a burst is kept for it briefly, even while it has no credits.
   */
  isStanding: boolean;
  /** Cancels the timer that ends {@link isStanding}. */
  cancelWait: Cancel | undefined;
  isClosed: boolean;
  /** Resolve the polls that wait to learn whether the first activation found jobs. */
  probes: ((found: boolean) => void)[];
  /** Callers of `close` that wait for the last answer. */
  idle: (() => void)[];
}

export class WaiterGroup {
  readonly type: string;
  readonly tenantIds: readonly string[];
  /** The same for all orders of the tenants. */
  readonly name: string;
  /** Open waiters. */
  size = 0;
  /** The waiters that may have credits. Only these are looked at, so full workers cost nothing. */
  readonly ready = new Set<Waiter>();
  /**
   * Jobs that an activation has skipped, because its worker is too old to replay their steps. The next division gives them to newer
   * workers.
   */
  unfitCount = 0;

  constructor(type: string, tenantIds: readonly string[], name: string) {
    this.type = type;
    this.tenantIds = tenantIds;
    this.name = name;
  }

  /** Whether a worker that can replay the steps of any job has credits. */
  get hasFitting(): boolean {
    for (const { credits, subscription } of this.ready) if (credits > 0 && subscription.servesEdition === true) return true;
    return false;
  }

  /** Returns the part of each waiter that has one. It exceeds the credits of a waiter that is expected to ask for more. */
  divide(jobs: number, partitionId: number): Map<Waiter, number> {
    const candidates: Candidate<Waiter>[] = [];
    const fittingJobs = this.unfitCount > 0 && this.hasFitting ? Math.min(jobs, this.unfitCount) : 0;
    this.unfitCount = 0;
    // Partitions with different leaders begin at different workers, because they divide a burst without seeing each other.
    let place = (partitionId - 1) * GOLDEN_RATIO;
    const step = 1 / this.ready.size;
    for (const waiter of this.ready) {
      const { credits, worker, subscription } = waiter;
      const held = worker.held + worker.underWay;
      const free = subscription.slots === undefined ? credits : subscription.slots.free - worker.underWay;
      const room = Math.min(waiter.isStanding ? Math.max(credits, free) : credits, JOBS_PER_COMMAND_MAX);
      const slots = Math.max(1, held + free);
      const load = free > 0 ? held / slots : Math.max(1, held / slots);
      if (room === 0) this.ready.delete(waiter);
      else if (fittingJobs === 0 || (credits > 0 && subscription.servesEdition === true))
        candidates.push({ waiter, load, slots, room, turn: worker.turn, rank: waiter.turn + (place % 1) });
      place += step;
    }
    levelFailing(candidates);
    return divideJobs(fittingJobs || jobs, candidates);
  }
}

/**
 * Raises the load of failing workers to that of the least loaded healthy one. A worker that fails or gives back every job holds none, so it
 * would otherwise look idle and attract all jobs.
 */
function levelFailing(candidates: readonly Candidate<Waiter>[]): void {
  let bestSound = Number.POSITIVE_INFINITY;
  let highest = 0;
  for (const { waiter, load } of candidates) {
    if (load >= 1) continue;
    highest = Math.max(highest, load);
    if (!waiter.holder.isFailing) bestSound = Math.min(bestSound, load);
  }
  const least = Math.min(bestSound, highest);
  for (const candidate of candidates) candidate.load = Math.max(candidate.load, least);
}
