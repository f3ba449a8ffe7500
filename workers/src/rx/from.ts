/**
 * Sources of jobs as RxJS Observables. The worker provides the back pressure: it requests at most `max` unsettled jobs, not counting those
 * that sit in a filter or a buffer.
 */
import type { Observable } from 'rxjs';
import type { AnyInterceptor, HandlerContext } from '../interceptors/interceptor.ts';
import type { Variables } from '../job/job.ts';
import { pipelines } from '../lifecycle/pipelines.ts';
import { type ClusterOptions, clusterOptionNames, type SourceChoice, type WorkerOptions, workerOptionNames } from '../options.ts';
import { type TaskOptions, taskOptionNames } from '../task.ts';
import { controlKey, SourceWorkers } from './control.ts';
import type { LeasedJob } from './leased-job.ts';
import { Followed } from './stage.ts';

/**
 * The options of a task and of a worker, but for those that choose the clusters and the source. `timeout` limits the time from when
 * an operator takes a job up to its `settle`.
 */
export interface FromOptions
  extends Omit<TaskOptions, 'input' | 'output' | 'use'>,
    Omit<WorkerOptions, keyof TaskOptions | keyof ClusterOptions | 'clusters' | 'source'> {}

/** With the options that give a pipeline its types. They wrap all that happens between the emission of a job and its `settle`. */
export interface PipelineOptions<V, O, U extends readonly AnyInterceptor[]>
  extends FromOptions,
    Pick<TaskOptions<V, O>, 'input' | 'output'> {
  /** Interceptors. What they add to the context is in the type of `ctx`. */
  readonly use?: U;
}

/**
 * Emits jobs fetched by long polls. Each subscription has its own worker. Unsubscribing stops the requests, lets the emitted jobs be
 * settled, and closes the worker. The Observable completes when `drainOnSignal` gets its signal.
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

/** Emits the jobs of several clusters, which share one `max` according to their weights and roles. */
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
  if ([clusters].flat().some((cluster) => typeof cluster === 'string'))
    throw new TypeError(
      "Expected a cluster before the job type, but got a string. Write, for example, fromStream({ id: 'main', address }, type)",
    );
  // Absent options must stay absent, or they would hide the defaults.
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const workers = new SourceWorkers({
    type,
    worker: { ...Object.fromEntries(given.filter(([name]) => name === 'max' || isWorkerOption(name))), clusters, source },
    task: Object.fromEntries(given.filter(([name]) => !isWorkerOption(name))),
  });
  // Start no worker during a shutdown, when `repeat` and `concat` subscribe again because a source has completed.
  const jobs$ = new Followed<LeasedJob<V, C, O>>((subscriber) => (pipelines().draining > 0 ? undefined : workers.subscribe(subscriber)));
  return Object.assign(jobs$, { [controlKey]: workers.control });
}

/** Whether an option goes to the worker. All others go to the task, which rejects unknown names. */
function isWorkerOption(name: string): boolean {
  return name in workerOptionNames && !(name in taskOptionNames || name in clusterOptionNames || name === 'clusters' || name === 'source');
}
