/**
 * Jobs as Observables, for those who compose by themselves. The credits stay in front of the
 * source: never more than `max` jobs are requested.
 */
import { Observable } from 'rxjs';
import { peekSignal } from '../execution/handler-context.ts';
import type { AnyInterceptor, HandlerContext } from '../interceptors/interceptor.ts';
import type { Handler } from '../job/handler.ts';
import type { Variables } from '../job/job.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import { type DrainPipeline, pipelines } from '../lifecycle/pipelines.ts';
import { type ClusterOptions, type SourceChoice, type WorkerOptions, workerDefaults } from '../options.ts';
import { pipelineKey } from '../steps/handler-run.ts';
import type { TaskOptions } from '../task.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { realTiming } from '../time/timing.ts';
import { worker } from '../worker.ts';
import type { LeasedJob } from './leased-job.ts';
import { OpenJobs } from './open-jobs.ts';

/** How jobs are asked for. `timeout` limits the time from when an operator takes a job up to its `settle`. */
export interface FromOptions
  extends Omit<TaskOptions, 'input' | 'output' | 'use'>,
    Pick<WorkerOptions, 'name' | 'log' | 'sendLogs' | 'longPoll' | 'timing' | 'leakDetection' | 'steps'> {
  /** How long jobs in hand may take when the last subscriber has left; default '10s'. */
  readonly drainDeadline?: Duration;
}

/** With the options that give a pipeline its types. They wrap all that happens between the emission of a job and its `settle`. */
export interface PipelineOptions<V, O, U extends readonly AnyInterceptor[]>
  extends FromOptions,
    Pick<TaskOptions<V, O>, 'input' | 'output'> {
  /** Interceptors. What they add to the context is in the type of `ctx`. */
  readonly use?: U;
}

/**
 * Jobs by long polls. Each subscription asks for itself; unsubscribing stops asking, lets what is
 * in hand be settled, and closes. It completes when `drainOnSignal` gets its signal.
 */
export function fromPoll<V = Variables, O = unknown, const U extends readonly AnyInterceptor[] = readonly AnyInterceptor[]>(
  cluster: ClusterOptions,
  type: string,
  options?: PipelineOptions<V, O, U>,
): Observable<LeasedJob<V, HandlerContext<U>, O>> {
  return from([cluster], type, 'poll', options);
}

/** Like {@link fromPoll}, by the best stream the broker offers, and by polls where it offers none. */
export function fromStream<V = Variables, O = unknown, const U extends readonly AnyInterceptor[] = readonly AnyInterceptor[]>(
  cluster: ClusterOptions,
  type: string,
  options?: PipelineOptions<V, O, U>,
): Observable<LeasedJob<V, HandlerContext<U>, O>> {
  return from([cluster], type, 'auto', options);
}

/** Jobs of several clusters with one demand, shared by their weights and roles. */
export function mergeClusters<V = Variables, O = unknown, const U extends readonly AnyInterceptor[] = readonly AnyInterceptor[]>(
  clusters: readonly ClusterOptions[],
  type: string,
  options?: PipelineOptions<V, O, U> & { readonly source?: SourceChoice },
): Observable<LeasedJob<V, HandlerContext<U>, O>> {
  const { source = 'auto', ...others } = options ?? {};
  return from(clusters, type, source, others);
}

function from<V, C extends object, O>(
  clusters: readonly ClusterOptions[],
  type: string,
  source: SourceChoice,
  options: PipelineOptions<V, O, readonly AnyInterceptor[]> = {},
): Observable<LeasedJob<V, C, O>> {
  const { name, log, sendLogs, longPoll, timing, leakDetection, drainDeadline, steps, ...task } = options;
  const given = { name, log, sendLogs, longPoll, timing, leakDetection, drainDeadline, steps, max: task.max };
  // Absent options must stay absent, or they would hide the defaults.
  const present = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)) as WorkerOptions;
  return new Observable((subscriber) => {
    // `repeat` and `concat` subscribe when a source completes, but the process is about to end.
    if (pipelines().draining > 0) return undefined;
    const jobs = new OpenJobs(timing ?? realTiming, durationMs(task.lease ?? workerDefaults.lease));
    const emit: Handler<V> = (job, ctx) => {
      if (subscriber.closed || peekSignal(ctx).aborted) return outcome.giveBack();
      return new Promise<Outcome<object>>((resolve) => {
        // The interceptors have added to the context what their types say.
        subscriber.next(jobs.lease(job, ctx, (end) => resolve(end as Outcome<object>)) as LeasedJob<V, C, O>);
      });
    };
    Object.assign(emit, { [pipelineKey]: true });
    const running = worker({ ...present, clusters, source })
      .task<V>(type, task as TaskOptions<V, object>, emit)
      .run();
    const drain: DrainPipeline = (drainOptions) => {
      const drained = running.drain(drainOptions);
      subscriber.complete();
      return drained;
    };
    pipelines().open.add(drain);
    running.outcomes$.subscribe({
      next: (end) => jobs.ended(end),
      complete() {
        jobs.close();
        pipelines().open.delete(drain);
      },
    });
    return () => void running.drain();
  });
}
