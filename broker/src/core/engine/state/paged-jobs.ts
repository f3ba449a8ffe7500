/**
 * Lets job queues include the waiting jobs of process instances that are paged out, that is, only in the store on disk. For each queue,
 * memory keeps their number and the first of them.
 */
import type { Residency } from './residency.ts';

/** A job that waits for a worker. */
export interface WaitingJob {
  readonly key: number;
  readonly priority: number;
  /** Replaces its key in the order of the queue, after workers have given it back. No other job has this number as its key or place. */
  readonly place?: number;
}

/** Jobs of one queue that stay known in memory; up to twice as many before the rest is dropped. */
const KNOWN_MAX = 2_000;

/** Service order: the highest priority first, then the oldest. */
export function compareJobs(a: WaitingJob, b: WaitingJob): number {
  return b.priority - a.priority || (a.place ?? a.key) - (b.place ?? b.key);
}

interface Queue {
  /** All jobs of the queue that are paged out. */
  count: number;
  /** The first of them, in service order. */
  first: WaitingJob[];
  /** All paged-out jobs up to this one are in {@link first}. Undefined: nothing was read yet. */
  until: WaitingJob | undefined;
}

/**
 * How many jobs of each queue are paged out, and which of them come first. The others are read from the
 * store when these are taken.
 */
export class PagedJobs {
  readonly #residency: Residency;
  readonly #queues = new Map<string, Queue>();

  constructor(residency: Residency) {
    this.#residency = residency;
  }

  count(name: string): number {
    return this.#queues.get(name)?.count ?? 0;
  }

  /** The first jobs of a queue, as far as they are known without the store. */
  known(name: string): readonly WaitingJob[] {
    return this.#queues.get(name)?.first ?? [];
  }

  /** Names and counts of all queues, in any order. */
  *counts(): Iterable<readonly [string, number]> {
    for (const [name, { count }] of this.#queues) yield [name, count];
  }

  /** Stops the step unless the first `max` jobs of each of these queues are known. So they are read together. */
  require(queues: readonly { readonly name: string; readonly max: number }[]): void {
    const unknown = queues.filter(({ name, max }) => (this.#queues.get(name)?.first.length ?? 0) < Math.min(max, this.count(name)));
    if (unknown.length > 0) this.#residency.stopForQueue(...unknown.map(({ name }) => name));
  }

  /** The last job of a queue that is known, to read on behind it. */
  until(name: string): WaitingJob | undefined {
    return this.#queues.get(name)?.until;
  }

  /** The store has so many jobs of a queue. */
  begin(name: string, count: number): void {
    this.#queues.set(name, { count, first: [], until: undefined });
  }

  pagedOut(name: string, job: WaitingJob): void {
    const queue = this.#queues.get(name);
    // A literal, because many queues have one job, and an array that grows allocates room for 17.
    if (queue === undefined) return void this.#queues.set(name, { count: 1, first: [job], until: job });
    const isKnown = queue.first.length === queue.count || (queue.until !== undefined && compareJobs(job, queue.until) <= 0);
    queue.count++;
    if (!isKnown) return;
    queue.first.splice(placeOf(queue.first, job), 0, job);
    const last = queue.first.at(-1) as WaitingJob;
    if (queue.until === undefined || compareJobs(queue.until, last) < 0) queue.until = last;
    if (queue.first.length <= 2 * KNOWN_MAX) return;
    queue.first.length = KNOWN_MAX;
    queue.until = queue.first.at(-1);
  }

  pagedIn(name: string, job: WaitingJob): void {
    const queue = this.#queues.get(name);
    if (queue === undefined) return;
    const at = placeOf(queue.first, job);
    if (queue.first[at]?.key === job.key) queue.first.splice(at, 1);
    if (--queue.count === 0) this.#queues.delete(name);
  }

  /** Adds the jobs that were read behind {@link until}. `isLast`: the store has no more of the queue. */
  extend(name: string, jobs: readonly WaitingJob[], until: WaitingJob | undefined, isLast: boolean): void {
    const queue = this.#queues.get(name);
    if (queue === undefined) return;
    queue.first.push(...jobs);
    queue.until = until ?? queue.until;
    if (isLast) queue.count = queue.first.length;
    if (queue.count === 0) this.#queues.delete(name);
  }

  /** Merges the first jobs in memory with those that are paged out, and returns the first `max` keys. */
  merge(name: string, resident: readonly WaitingJob[], max: number): number[] {
    const { count, first } = this.#queues.get(name) ?? { count: 0, first: [] };
    const keys: number[] = [];
    let [nextResident, nextPaged] = [0, 0];
    while (keys.length < max) {
      if (nextPaged === first.length && nextPaged < count) this.#residency.stopForQueue(name);
      const [a, b] = [resident[nextResident], first[nextPaged]];
      if (a === undefined && b === undefined) break;
      if (b === undefined || (a !== undefined && compareJobs(a, b) < 0)) {
        keys.push((a as WaitingJob).key);
        nextResident++;
      } else {
        keys.push(b.key);
        nextPaged++;
      }
    }
    return keys;
  }
}

/** Where a job is, or belongs. New ones mostly come last. */
function placeOf(jobs: readonly WaitingJob[], job: WaitingJob): number {
  let low = 0;
  let high = jobs.length;
  const last = jobs[high - 1];
  if (last !== undefined && compareJobs(last, job) < 0) return high;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareJobs(jobs[middle] as WaitingJob, job) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
