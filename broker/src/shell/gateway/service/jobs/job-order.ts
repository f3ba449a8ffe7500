/**
 * Orders the waiting jobs of all partitions as one partition orders its own: the highest priority first, then the oldest. Workers use it to
 * choose the partition (the *source*) that they ask for their next job, and *claim* that job so that others ask elsewhere. It only advises,
 * so stale knowledge costs time, and never a job.
 */

import type { JobDemand, JobRun } from '../../../partition/replica/partition.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { JobOrder, JobSelection, JobSource, JobTarget } from '../context/job-source.ts';

/** Shortest time between two looks at the queues of one job type, in milliseconds. */
const POLL_MS = 50;
/** How long a worker's credits (free slots) stay reserved for a partition that does not answer, in milliseconds. */
export const RESERVATION_MS = 250;
/**
 * For how long the jobs of such a partition are then ignored, in milliseconds. As the oldest ones, they would attract all credits again.
 */
const SILENT_MS = 2_000;
/** Queues that a gateway remembers. */
const ORDERS_MAX = 10_000;

interface OrderParts {
  sources(): readonly JobSource[];
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
}

/** What is known about the queue at one source. */
interface Front {
  /** The unclaimed jobs in groups of equal priority and age, the next group last. */
  runs: { jobs: number; readonly priority: number; readonly createdMs: number }[];
  /** False: the source cannot say what waits there. */
  tells: boolean;
  silentUntilMs: number;
  /** Claims since the source was asked; undefined while no query is under way. */
  claimedSinceAsked: number | undefined;
}

/** The orders of a gateway. All its workers share them, so a poll profits from what earlier ones have found. */
export class JobOrders {
  readonly #parts: OrderParts;
  readonly #orders = new Map<string, JobOrder>();

  constructor(parts: OrderParts) {
    this.#parts = parts;
  }

  /** Undefined with a single source, and for several tenants: those take turns, whatever the age of their jobs. */
  of({ type, tenantIds }: Pick<JobSelection, 'type' | 'tenantIds'>): JobOrder | undefined {
    if (tenantIds.length > 1 || this.#parts.sources().length < 2) return undefined;
    const tenantId = tenantIds[0] ?? '<default>';
    const name = `${tenantId}\n${type}`;
    const known = this.#orders.get(name);
    if (known !== undefined) return known;
    if (this.#orders.size >= ORDERS_MAX) this.#orders.clear();
    const order = new QueueOrder(this.#parts, tenantId, type);
    this.#orders.set(name, order);
    return order;
  }
}

/** The order of one tenant's jobs of one type. The sources are asked only while workers lack credits for them. */
class QueueOrder implements JobOrder {
  readonly #parts: OrderParts;
  readonly #tenantId: string;
  readonly #type: string;
  readonly #fronts = new Map<JobTarget, Front>();
  #lookedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: OrderParts, tenantId: string, type: string) {
    this.#parts = parts;
    this.#tenantId = tenantId;
    this.#type = type;
  }

  get next(): JobTarget | undefined {
    let next: JobTarget | undefined;
    let best: Front['runs'][number] | undefined;
    for (const [source, { runs, tells }] of this.#fronts) {
      if (!tells) return undefined;
      const run = runs.at(-1);
      if (run === undefined || (best !== undefined && (run.priority - best.priority || best.createdMs - run.createdMs) <= 0)) continue;
      next = source;
      best = run;
    }
    return next;
  }

  claim(source: JobTarget): void {
    const front = this.#fronts.get(source);
    if (front === undefined) return;
    dropJobs(front, 1);
    if (front.claimedSinceAsked !== undefined) front.claimedSinceAsked++;
  }

  missed(source: JobTarget, why: 'empty' | 'silent'): void {
    const front = this.#fronts.get(source);
    if (front === undefined) return;
    front.runs = [];
    if (why === 'silent') front.silentUntilMs = this.#parts.clock.monotonicMs() + SILENT_MS;
  }

  look(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#lookedAtMs < POLL_MS) return;
    this.#lookedAtMs = nowMs;
    for (const source of this.#parts.sources()) {
      const front = this.#fronts.get(source) ?? { runs: [], tells: false, silentUntilMs: 0, claimedSinceAsked: undefined };
      this.#fronts.set(source, front);
      if (front.claimedSinceAsked !== undefined) continue;
      front.claimedSinceAsked = 0;
      void source.nextJobs?.(this.#tenantId, this.#type).then((runs) => this.#told(front, runs));
    }
  }

  awaitClaim(source: JobSource, demand: JobDemand): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#parts.timers.schedule(RESERVATION_MS, () => resolve(this.missed(source, 'silent')));
      void demand.firstDelivery().then(() => {
        cancel();
        if (demand.openCredits > 0) this.missed(source, 'empty');
        resolve();
      });
    });
  }

  /** Sources name ages and not times, because their clocks can differ. */
  #told(front: Front, runs: readonly JobRun[] | undefined): void {
    const nowMs = this.#parts.clock.monotonicMs();
    front.tells = runs !== undefined;
    const known = runs === undefined || nowMs < front.silentUntilMs ? [] : runs;
    front.runs = known.map(({ jobs, priority, ageMs }) => ({ jobs, priority, createdMs: nowMs - ageMs })).reverse();
    dropJobs(front, front.claimedSinceAsked ?? 0);
    front.claimedSinceAsked = undefined;
  }
}

function dropJobs({ runs }: Front, count: number): void {
  for (let left = count, run = runs.at(-1); left > 0 && run !== undefined; run = runs.at(-1)) {
    const dropped = Math.min(left, run.jobs);
    left -= dropped;
    run.jobs -= dropped;
    if (run.jobs <= 0) runs.pop();
  }
}
