/** What a handler gets beside its job. */

import type { Logger } from '../telemetry/log.ts';
import type { Duration } from '../time/duration.ts';

/** The handler's side of the lease. */
export interface ContextLease {
  /** When the lease ends as far as this worker knows, in milliseconds since 1970. */
  deadline(): number;
  /** Sets the lease to end this long from now. Rejects with a `GatewayError`. */
  extend(lease: Duration): Promise<void>;
}

/** What a handler gets beside its job. A plain object: interceptors pass `{ ...ctx, more }` on. */
export interface JobContext {
  /**
   * Aborts when the job is lost or the worker's drain deadline has passed (`reason` is a `LeaseLost`), or the attempt's time
   * is up (a `TimedOut`). The handler may then return or throw: it neither completes nor fails its job by that.
   */
  readonly signal: AbortSignal;
  /** Reads and extends the time for which the broker reserves the job for this worker. */
  readonly lease: ContextLease;
  /**
   * The worker's logger with the job's fields. What a task's handler logs from `info` on also goes to the broker, where `millrace show`
   * prints it, unless the worker has `sendLogs: false`.
   */
  readonly log: Logger;
  /** How many times this worker has received the job, from 1. */
  readonly attempt: number;
  /** Id of the cluster the job came from. */
  readonly cluster: string;
  /**
   * Saves a checkpoint: variables local to the job's element, which others can see and the next attempt
   * of the job gets. They are written in order, and before the outcome. Failures are logged, not thrown.
   * A value that JSON cannot hold, such as a `Map`, causes an incident when the handler ends.
   */
  progress(variables: object): void;
}

/** How far a job has come, in units of the handler's choice. */
export interface ProgressReport {
  /** From 0. A fraction needs `of`, and is reported as a whole percentage. */
  readonly done: number;
  /** From 0. Default: unknown. */
  readonly of?: number | undefined;
  /** For people. It is cut after 1,000 characters. */
  readonly message?: string | undefined;
}

/** What the handler of a task can tell people, besides its log. */
export interface Reports {
  /**
   * Shows the job's progress in `millrace show` and the API. It changes no variable, and may be called at any rate: the latest one is
   * sent once a second. It never throws; a report without whole numbers is ignored with a warning. With Zeebe it does nothing.
   *
   * @example
   * ctx.report({ done: 40, of: 100, message: 'importing rows' });
   */
  readonly report: (progress: ProgressReport) => void;
}

/** What the handler of a task can stream to the readers of `client.runs.events`. */
export interface Emits {
  /**
   * Adds output to the run. It is sent in batches and in order, and is stored before the next step ends, or before the job ends. The
   * promise resolves once it is queued. It rejects for data above 64 KiB, and with a broker that keeps no output.
   *
   * @example
   * await ctx.emit('token', { text: 'Hello' });
   */
  readonly emit: (name: string, data?: object) => Promise<void>;
}
