/**
 * A queue of jobs that a gateway has activated but cannot send yet, because their worker has no credit (free slot) left. Oldest first.
 * Their leases run meanwhile, so they may wait only briefly.
 */

/** A job is parked for this part of its lease at most. */
const LEASE_PART_MAX = 0.1;

export class ParkedJobs<Job> {
  readonly #waitMsMax: number;
  readonly #entries: { readonly job: Job; readonly sinceMs: number }[] = [];

  constructor(leaseMs: number) {
    this.#waitMsMax = leaseMs * LEASE_PART_MAX;
  }

  get count(): number {
    return this.#entries.length;
  }

  /** When the job at this place arrived. Infinity without one. */
  sinceMs(index: number): number {
    return this.#entries[index]?.sinceMs ?? Number.POSITIVE_INFINITY;
  }

  /** The number of jobs that have waited for `lingerMs`, or for as long as their lease allows. */
  countDue(nowMs: number, lingerMs: number): number {
    const waitMs = Math.min(lingerMs, this.#waitMsMax);
    const kept = this.#entries.findIndex(({ sinceMs }) => nowMs - sinceMs < waitMs);
    return kept < 0 ? this.#entries.length : kept;
  }

  add(job: Job, nowMs: number): void {
    this.#entries.push({ job, sinceMs: nowMs });
  }

  /** Removes the oldest jobs, at most `count`. */
  take(count: number): Job[] {
    return this.#entries.splice(0, count).map(({ job }) => job);
  }
}
