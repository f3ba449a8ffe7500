/** Divides jobs among workers: each job goes to the one that uses the smallest part of its slots. */
import { Heap } from '../../../../core/engine/state/heap.ts';

/** A worker that could get jobs. */
export interface Candidate<Waiter> {
  readonly waiter: Waiter;
  /** The part of its slots that is in use. {@link divideJobs} adds the jobs that it gets. */
  load: number;
  readonly slots: number;
  /** Most jobs for it; at least 1. */
  readonly room: number;
  /** Tie-breakers for equal loads: the lower `turn` (when it was last served) is first, and then the lower `rank`. */
  readonly turn: number;
  readonly rank: number;
}

/** Returns the number of jobs for each waiter that gets any, the least loaded first. */
export function divideJobs<Waiter>(jobs: number, candidates: readonly Candidate<Waiter>[]): Map<Waiter, number> {
  const heap = new Heap<Candidate<Waiter>>(isBefore);
  for (const candidate of candidates) heap.push(candidate);
  const counts = new Map<Waiter, number>();
  for (let left = jobs, next = heap.pop(); left > 0 && next !== undefined; next = heap.pop()) {
    const before = counts.get(next.waiter) ?? 0;
    const more = heap.size === 0 ? Math.min(left, next.room - before) : 1;
    counts.set(next.waiter, before + more);
    left -= more;
    next.load += more / next.slots;
    if (before + more < next.room) heap.push(next);
  }
  return counts;
}

function isBefore(one: Candidate<unknown>, other: Candidate<unknown>): boolean {
  return (one.load - other.load || one.turn - other.turn || one.rank - other.rank) < 0;
}
