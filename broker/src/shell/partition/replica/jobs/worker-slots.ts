/** The load of a worker, by which a partition gives each job to the least loaded one. A slot is the capacity for one job at a time. */
import type { Cancel } from '../../../platform/timers.ts';

/** What the partitions of one broker know about a worker, over all its job types. */
export interface WorkerLoad {
  /** Jobs that it has leased. */
  held: number;
  /** Jobs that unanswered activations ask for. */
  underWay: number;
  /** Of equally loaded workers, the one with the lowest turn is next. */
  turn: number;
}

/**
 * The slots of a worker that asks for jobs of all its types through one pool of credits. Its gateway keeps the numbers up to date, and all
 * its subscriptions share one object.
 */
export class WorkerSlots implements WorkerLoad {
  held = 0;
  free = 0;
  underWay = 0;
  turn = 0;
  readonly #listeners = new Set<() => void>();

  set(held: number, free: number): void {
    if (held === this.held && free === this.free) return;
    this.held = held;
    this.free = free;
    for (const listener of this.#listeners) listener();
  }

  /** Counts jobs that are on their way to the pool, until the pool sets the exact numbers. */
  expect(jobs: number): void {
    this.set(this.held + jobs, Math.max(0, this.free - jobs));
  }

  onChange(listener: () => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
