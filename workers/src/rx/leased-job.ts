/** A job on its way through operators. It holds its credit until somebody settles it. */
import type { JobContext } from '../context.ts';
import type { Job, Variables } from '../job.ts';
import type { Outcome } from '../outcome.ts';
import type { SettledJob } from '../runner.ts';

/**
 * A leased job on its way through operators. `V` are its variables, `C` is its context with what
 * interceptors add, and `O` are the variables that complete it.
 *
 * A job that is neither settled nor held (see `holdJobs`) within one lease counts as dropped by
 * an operator: it is logged as `worker-job-unsettled` and given back with all its retries.
 */
export interface LeasedJob<V = Variables, C extends object = JobContext, O = unknown> {
  readonly job: Job<V>;
  readonly ctx: C & JobContext;
  /** Ends the job so; the first call counts. Resolves with what became of it; never rejects. */
  settle(outcome: Outcome<O>): Promise<SettledJob>;
}

/** Whether a job is given back unless it is settled within a lease. */
export interface Watch {
  start(): void;
  stop(): void;
}

/** The watch is a member of `settle`, so that it survives `map((leased) => ({ ...leased, more }))`. */
export const watchKey: unique symbol = Symbol.for('millrace.watch');

const watchOf = (settle: object) => (settle as { [watchKey]?: Watch })[watchKey];

/** Promises that the job will be settled, however long that takes. */
export function holdJob({ settle }: { readonly settle: object }): void {
  watchOf(settle)?.stop();
}

/** Undoes {@link holdJob}, for an operator that passes the job on. */
export function watchJob({ settle }: { readonly settle: object }): void {
  watchOf(settle)?.start();
}
