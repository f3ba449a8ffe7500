/**
 * Reports the pending work of a partition, so that a test can wait until it is idle before it moves the clock. It reads every job in
 * memory, so it is only for tests.
 */
import type { Engine } from '../../../core/engine/engine.ts';
import { offeredJobs } from '../../../core/engine/jobs/limits/job-selection.ts';

/** A job that a worker has, or could get now. */
export interface ActiveJob {
  readonly type: string;
  readonly tenantId: string;
  /** The worker that has the job. Undefined while the job waits for one. */
  readonly worker: string | undefined;
}

export interface Activity {
  /** When the partition next acts by itself, ms since 1970. Infinity: never. */
  readonly dueAtMs: number;
  /** A request to another partition has no answer yet. */
  readonly awaitsPartition: boolean;
  readonly jobs: readonly ActiveJob[];
  /** Whether a worker could get a job of this type. Unlike `jobs`, it covers those that are paged out. */
  offers(tenantId: string, type: string): boolean;
}

export function activityOf(engine: Engine): Activity {
  const { state } = engine;
  const offers: Activity['offers'] = (tenantId, type) => offeredJobs(state, tenantId, type) > 0;
  const jobs: ActiveJob[] = [];
  for (const [, row] of state.jobs.table.entries()) {
    const { type, tenantId, worker } = row.value;
    if (row.state === 'ACTIVATED') jobs.push({ type, tenantId, worker });
    else if (row.state === 'ACTIVATABLE' && offers(tenantId, type)) jobs.push({ type, tenantId, worker: undefined });
  }
  return {
    dueAtMs: engine.nextDueAtMs() ?? Number.POSITIVE_INFINITY,
    awaitsPartition: state.repeatIndexes.some((index) => index.next() !== undefined),
    jobs,
    offers,
  };
}
