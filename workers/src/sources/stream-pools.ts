/**
 * Manages the credit pools at one cluster. A credit lets the broker send one job. A pool holds the credits of one job stream for several
 * job types together (its "members"), so that the broker can spend them on whichever type has jobs.
 */
import type { PoolMembership } from '@millrace/client';
import type { StreamCredits } from '../connection/gateway.ts';
import { SUBSCRIPTIONS_MAX } from '../connection/joined-job-streams.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import type { Task } from '../task.ts';
import { CreditWindow } from './credit-window.ts';

/** Credits that a pool of our broker keeps at most. A heavier job could never be sent. */
const POOL_CREDITS_MAX = 10_000;
/** On the wire, a share of 0 means the default. */
const SHARE_MIN = 0.01;

/** Keeps a pool supplied with credits while it has members. */
export class StreamPools {
  readonly #pools = new Map<StreamCredits, { readonly window: CreditWindow; members: number }>();
  readonly #openCredits: (reclaim: (count: number) => number) => SourceCredits;

  constructor(openCredits: (reclaim: (count: number) => number) => SourceCredits) {
    this.#openCredits = openCredits;
  }

  join(pool: StreamCredits): CreditWindow {
    let entry = this.#pools.get(pool);
    if (entry === undefined) {
      entry = { window: new CreditWindow(this.#openCredits), members: 0 };
      entry.window.open(pool);
      entry.window.allowRefills(pool);
      this.#pools.set(pool, entry);
    }
    entry.members += 1;
    return entry.window;
  }

  /** Must be called when no job of the member can arrive any more. */
  leave(pool: StreamCredits): void {
    const entry = this.#pools.get(pool);
    if (entry === undefined || --entry.members > 0) return;
    this.#pools.delete(pool);
    // Take the credits back, or the broker would keep them for the next member. This fails harmlessly if the stream has ended.
    pool.takeCredits(entry.window.atBroker).catch(() => {});
    entry.window.close();
    entry.window.lose();
  }
}

/**
 * Chooses the tasks that join a pool. A broker sees only its own pool, so a task stays out where a rule spans several streams: a limit
 * shared between clusters or tenants, differing priorities, or saving up credits for a heavy job.
 */
export function poolMemberships(tasks: readonly Task[], clusters: number, max: number): ReadonlyMap<Task, PoolMembership> {
  const isLimited = (task: Task) =>
    task.max < Math.floor(max / Math.floor(task.weight)) || task.demandLimits.length > 0 || task.createTenantLimit !== undefined;
  const hasSeveralSources = (task: Task) => clusters > 1 || (task.createTenantLimit !== undefined && task.tenants.length > 1);
  const members = tasks.filter((task) => task.weight <= POOL_CREDITS_MAX && !(isLimited(task) && hasSeveralSources(task)));
  const isOnePool = clusters === 1 && members.length === tasks.length && tasks.length <= SUBSCRIPTIONS_MAX;
  const areAlike = tasks.every(({ weight, priority }) => weight < 2 && priority === tasks[0]?.priority);
  // Even a single type gains from a pool: the broker then activates the next jobs in the same commit as the outcomes.
  const isUseful = members.length > 1 || (isOnePool && !members.some(isLimited));
  if (!isUseful || !(isOnePool || areAlike)) return new Map();
  return new Map(
    members.map((task) => [
      task,
      { share: Math.max(SHARE_MIN, task.share), priority: task.priority, weight: Math.floor(task.weight), limited: isLimited(task) },
    ]),
  );
}
