/**
 * Builds the `ctx` argument of a handler. `ctx.signal` and `ctx.log` are created lazily. Reading `ctx.signal` is also tracked, because the
 * worker drops the late result of a handler that may have reacted to an abort. So the worker's own code uses the helpers here, which do not
 * count as a read.
 */

import type { RawJob } from '../connection/gateway.ts';
import type { JobContext } from '../job/context.ts';
import { type Logger, withFields } from '../telemetry/log.ts';
import { durationMs } from '../time/duration.ts';
import type { Cancel } from '../time/timing.ts';
import { type JobReporter, withCopies } from './job-reporter.ts';
import type { Lease } from './lease.ts';
import { SignalWatch } from './signal-watch.ts';

/** The parts of a held job that its context exposes. */
interface Subject {
  readonly raw: Pick<RawJob, 'key' | 'processInstanceKey'>;
  readonly task: { readonly type: string };
  readonly cluster: { readonly id: string };
  readonly lease: Lease;
  readonly attempt: number;
  /** Undefined once the work on the job has ended. */
  readonly run?: Pick<JobReporter, 'addLine'> | undefined;
}

const SOURCE = Symbol('context');

interface LazyContext {
  readonly [SOURCE]: {
    readonly job: Subject;
    readonly workerLog: Logger;
    jobLog: Logger | undefined;
    /** Takes the place of the lease's signal. */
    readonly signal: AbortSignal | undefined;
  };
}

// Most handlers read neither signal nor log. All contexts share these getters: V8 keeps a getter in the old generation, so one
// that is a closure would keep its whole job alive until the next full collection.
const lazySignal: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: LazyContext): AbortSignal {
    const { job, signal } = this[SOURCE];
    return (job.lease.signalWatch ??= new SignalWatch()).signalFor(signal ?? job.lease.signal);
  },
};

const lazyLog: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: LazyContext): Logger {
    const source = this[SOURCE];
    if (source.jobLog) return source.jobLog;
    const { job } = source;
    const { raw, task, cluster } = job;
    const { key: jobKey, processInstanceKey } = raw;
    const log = withFields(source.workerLog, { type: task.type, jobKey, processInstanceKey, cluster: cluster.id });
    return (source.jobLog = withCopies(log, (level, message, fields) => job.run?.addLine(level, message, fields)));
  },
};

/** Returns a plain object whose members are all its own, so that interceptors can copy it. */
export function contextOf(job: Subject, workerLog: Logger, progress: JobContext['progress']): JobContext {
  const { lease } = job;
  const context: Omit<JobContext, 'signal' | 'log'> = {
    lease: { deadline: () => lease.deadline(), extend: async (time) => lease.extend(durationMs(time)) },
    attempt: job.attempt,
    cluster: job.cluster.id,
    progress,
  };
  Object.defineProperty(context, SOURCE, { value: { job, workerLog, jobLog: undefined, signal: undefined } });
  Object.defineProperty(context, 'signal', lazySignal);
  return Object.defineProperty(context, 'log', lazyLog) as JobContext;
}

/** Undefined for a context that an interceptor of the user has made or changed. */
function sourceOf(ctx: JobContext): LazyContext[typeof SOURCE] | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- the getters are compared, not called
  return Object.getOwnPropertyDescriptor(ctx, 'signal')?.get === lazySignal.get ? (ctx as Partial<LazyContext>)[SOURCE] : undefined;
}

/** Returns the signal without marking it as read by user code. Only for the worker's own use. */
export function peekSignal(ctx: JobContext): AbortSignal {
  const source = sourceOf(ctx);
  return source ? (source.signal ?? source.job.lease.signal) : ctx.signal;
}

/** Calls the listener with the reason when the signal of a context aborts, or at once if it has. */
export function whenAborted(ctx: JobContext, listener: (reason: unknown) => void): Cancel {
  const source = sourceOf(ctx);
  if (source && !source.signal) return source.job.lease.whenLost(listener);
  const signal = peekSignal(ctx);
  const tell = (): void => listener(signal.reason);
  if (signal.aborted) tell();
  signal.addEventListener('abort', tell);
  return () => signal.removeEventListener('abort', tell);
}

/** Like `{ ...ctx, ...more, signal }`, without reading `ctx.signal`. */
export function contextWith<More extends object>(ctx: JobContext, more: More, signal?: AbortSignal): JobContext & More {
  const source = sourceOf(ctx);
  if (!source) return { ...ctx, ...more, ...(signal && { signal }) };
  const own = { [SOURCE]: { value: signal ? { ...source, signal } : source } };
  return Object.defineProperties(
    {},
    { ...Object.getOwnPropertyDescriptors(ctx), ...Object.getOwnPropertyDescriptors(more), ...own },
  ) as JobContext & More;
}
