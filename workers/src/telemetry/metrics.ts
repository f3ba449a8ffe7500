/** Counts what a worker does. */

import type { SettledKind } from '../execution/report.ts';
import type { CreditPool, JobTypeCredits } from '../flow-control/credit-pool.ts';

/** Counts of one job type since the start. */
export interface TypeMetrics {
  /** Jobs that came. */
  received: number;
  /** Jobs by how they ended. */
  settled: Record<SettledKind, number>;
  /** Jobs whose JSON could not be read. */
  unreadable: number;
  /** Jobs that were delivered again while their handler was waiting or running. */
  duplicates: number;
  /** Jobs that were not requested and were given back. */
  surplus: number;
  /** Polls that were answered or failed. */
  polls: number;
  /** Polls answered without a job. */
  emptyPolls: number;
  failedPolls: number;
  /** Leases extended while a handler ran. */
  renewals: number;
  failedRenewals: number;
  /** Sum of the times handlers took, in milliseconds. */
  handlerMs: number;
  /** Jobs that still held a credit well after their lease had ended. */
  leaks: number;
}

/** The current use of the worker's credits (job slots) by one job type, in jobs. */
export interface TypeCredits {
  readonly held: number;
  /** Jobs that may arrive. If several types share their credits at the broker, each type counts all of them. */
  readonly requested: number;
}

/** A snapshot of a worker's counts. */
export interface WorkerMetrics {
  /** The worker's capacity in credits (job slots). `held` of them are taken by jobs, and `requested` are reserved for jobs to come. */
  readonly max: number;
  readonly held: number;
  readonly requested: number;
  /** Requests for jobs that had to wait for a free credit. */
  readonly creditWaits: number;
  readonly types: Readonly<Record<string, Readonly<TypeMetrics> & TypeCredits>>;
}

/** Counts from zero. */
export function createTypeMetrics(): TypeMetrics {
  return {
    received: 0,
    settled: { completed: 0, failed: 0, 'error-thrown': 0, 'given-back': 0, later: 0, gone: 0, unknown: 0, refused: 0 },
    unreadable: 0,
    duplicates: 0,
    surplus: 0,
    polls: 0,
    emptyPolls: 0,
    failedPolls: 0,
    renewals: 0,
    failedRenewals: 0,
    handlerMs: 0,
    leaks: 0,
  };
}

/** The counts now, as a value that does not change any more. */
export function snapshotOf(
  { max, held, requested, waits }: CreditPool,
  counts: ReadonlyMap<string, TypeMetrics>,
  jobTypes: ReadonlyMap<string, JobTypeCredits>,
): WorkerMetrics {
  const types = [...counts].map(([type, count]) => {
    const jobType = jobTypes.get(type);
    return [type, { ...count, settled: { ...count.settled }, held: jobType?.held ?? 0, requested: jobType?.expected ?? 0 }] as const;
  });
  return { max, held, requested, creditWaits: waits, types: Object.fromEntries(types) };
}
