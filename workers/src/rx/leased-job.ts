/** The value that an RxJS pipeline emits for a job. The job occupies a slot of the worker until `settle` is called. */
import { inspect } from 'node:util';
import type { SettledJob } from '../execution/runner.ts';
import type { JobContext } from '../job/context.ts';
import type { Job, Variables } from '../job/job.ts';
import type { Outcome } from '../job/outcome.ts';
import type { Trail } from './trail.ts';

/**
 * A leased job on its way through operators. `V` are its variables, `C` is its context with what
 * interceptors add, and `O` are the variables that complete it.
 *
 * A job is kept while an operator such as `concatMap` works on it or has it in its queue, and in `bufferCount`. After one lease anywhere
 * else, it counts as dropped: it is logged as `worker-job-unsettled` and given back. If a filter drops it again, it uses an attempt.
 * See also `holdJobs`.
 */
export interface LeasedJob<V = Variables, C extends object = JobContext, O = unknown> {
  readonly job: Job<V>;
  readonly ctx: C & JobContext;
  /**
   * Ends this attempt with the outcome; only the first call counts. Resolves with what became of the job, or with `failed` and 0 `attempts`
   * when an interceptor such as `retry()` will emit the job again. Never rejects.
   */
  settle(outcome: Outcome<O>): Promise<SettledJob>;
}

/** How operators tell the source what becomes of an emitted job or batch. */
export interface Watch {
  /** Starts the drop timer: if no operator works on the job or queues it for one lease, it is returned to the broker. */
  start(): void;
  /** Stops the drop timer. The caller promises to settle the job, however long that takes. */
  stop(): void;
  /** The job waits for its turn, so its time-out stands still. */
  wait(): void;
  /** The work on the job begins, or only that on its batch. Reading a member of {@link emitted} does the same. */
  begin(by?: 'batch'): void;
  /** The value as it was emitted. */
  readonly emitted: object;
  /** The end of the job, after all its attempts, which share this promise. Absent for a batch. */
  readonly ended?: Promise<SettledJob>;
  /** Tracks which operators have the job. Absent for a batch. */
  readonly trail?: Trail;
}

/** The watch is a member of `settle`, so that it survives `map((leased) => ({ ...leased, more }))`. */
export const watchKey: unique symbol = Symbol.for('millrace.watch');

/** Undefined for a value that no source has emitted. */
export function watchOf({ settle }: { readonly settle: object }): Watch | undefined {
  return (settle as { [watchKey]?: Watch })[watchKey];
}

/**
 * A plain object that calls `onRead` when a member is read. Operators such as `concatMap` do not say when the turn of a value
 * has come, but none of them looks into a value that waits.
 */
export function noticingReads<T extends object>(members: T, onRead: () => void): T {
  const value = {};
  for (const name of Object.keys(members) as (keyof T)[]) {
    const get = () => {
      onRead();
      return members[name];
    };
    const set = (given: T[keyof T]) => {
      members[name] = given;
    };
    Object.defineProperty(value, name, { enumerable: true, configurable: true, get, set });
  }
  return Object.defineProperty(value, inspect.custom, { value: () => members }) as T;
}
