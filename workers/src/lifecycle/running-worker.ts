/**
 * A running worker, which wires its parts together. Sources fetch jobs from each cluster by poll or stream. The credit pool limits them to
 * `max` jobs, one credit each. The runner executes the jobs and reports their outcomes, and the drain shuts everything down.
 */

import { setMaxListeners } from 'node:events';
import { checkNamesOfCall, type NamesOf } from '@millrace/client/internal';
import { defer, type Observable, Subject } from 'rxjs';
import { Cluster } from '../connection/cluster.ts';
import { type Connection, connect } from '../connection/connect.ts';
import type { Declaration } from '../declaration.ts';
import { answerForHeldRuns } from '../execution/held-runs.ts';
import { Runner, type SettledJob } from '../execution/runner.ts';
import { CreditPool } from '../flow-control/credit-pool.ts';
import { HandlerScheduler } from '../flow-control/handler-scheduler.ts';
import { detectLeaks } from '../flow-control/leak-detector.ts';
import { createPauses, type Pauses } from '../flow-control/pauses.ts';
import { Slots } from '../flow-control/slots.ts';
import type { Job } from '../job/job.ts';
import { type ClusterOptions, type WorkerOptions, workerDefaults } from '../options.ts';
import { sample } from '../rx/sample.ts';
import { type RunningSources, sessionWaitMsOf, startSources } from '../sources/start-sources.ts';
import type { Task } from '../task.ts';
import { createFailureLog, noFailureLog } from '../telemetry/failure-log.ts';
import { adapted } from '../telemetry/library-loggers.ts';
import { consoleLogger, guarded, type Logger } from '../telemetry/log.ts';
import { createTypeMetrics, snapshotOf, type TypeMetrics, type WorkerMetrics } from '../telemetry/metrics.ts';
import { durationMs } from '../time/duration.ts';
import { type Cancel, realTiming, type Timing } from '../time/timing.ts';
import { type DrainOptions, type DrainReport, drain } from './drain.ts';
import { healthOf, type WorkerHealth } from './health.ts';
import { replaceReloadedWorkers } from './hot-reload.ts';
import { openWorkers } from './shutdown.ts';
import { createStatus, type StatusKeeper, type WorkerStatus } from './status.ts';
import { announceStart } from './worker-started.ts';

/** A worker at work. Its methods can be passed on without the object. */
export interface RunningWorker extends AsyncDisposable {
  /**
   * Requests no more jobs of this type, or of all types, and begins no handler. Jobs that still
   * arrive, or that wait for their batch to fill, are given back with their retries untouched. Running handlers continue. Throws a
   * RangeError for a type that the worker does not work on.
   */
  pause(type?: string): void;
  /** Requests jobs again. Throws like `pause`. */
  resume(type?: string): void;
  /**
   * Stops requesting jobs, lets handlers end, gives back what was not begun, and closes. Resolves
   * within the deadline (default: `drainDeadline`, '10s') plus 1.4 s, and never rejects. Later
   * calls return the same report.
   *
   * @example
   * const { clean, left } = await running.drain({ deadline: '20s' });
   * if (!clean) console.warn('jobs that others get after their lease:', left);
   */
  drain(options?: DrainOptions): Promise<DrainReport>;
  /** The state now. */
  status(): WorkerStatus;
  /**
   * Whether the worker can get jobs, for a readiness probe. It makes no call. With `source: 'poll'`, it is ready when the first
   * long poll has ended.
   */
  health(): WorkerHealth;
  /** The counts now. */
  metrics(): WorkerMetrics;
  /** The state now and after each change. */
  readonly status$: Observable<WorkerStatus>;
  /** How each job ended, from now on. */
  readonly outcomes$: Observable<SettledJob>;
  /**
   * Each job when its handler begins, from now on. Subscribers hold no credits and slow nothing
   * down.
   */
  readonly jobs$: Observable<Job>;
  /** The counts now and each second while there is a subscriber. */
  readonly metrics$: Observable<WorkerMetrics>;
}

/** How often `metrics$` emits, in milliseconds. */
const METRICS_MS = 1_000;

const drainOptionNames: NamesOf<DrainOptions> = { deadline: true };

/** Starts a worker. Called by `worker(...).run()`. */
export function runWorker(options: WorkerOptions, tasks: readonly Task[], declaration: Declaration): RunningWorker {
  return new JobWorker(options, tasks, declaration);
}

class JobWorker implements RunningWorker {
  readonly #options: WorkerOptions;
  readonly #tasks: readonly Task[];
  readonly #timing: Timing;
  readonly #log: Logger;
  readonly #pool: CreditPool;
  /** Aborted when the drain begins. */
  readonly #draining = new AbortController();
  /** Aborted when the drain ends. */
  readonly #stop = new AbortController();
  readonly #connections: readonly Connection[];
  readonly #clusters: readonly Cluster[];
  readonly #metrics: Map<string, TypeMetrics>;
  readonly #status: StatusKeeper;
  readonly #pauses: Pauses;
  readonly #runner: Runner;
  readonly #sources: RunningSources;
  readonly #cancelLeakDetection: Cancel;
  readonly #jobs = new Subject<Job>();
  readonly #outcomes = new Subject<SettledJob>();
  /** Jobs whose outcome the broker has not confirmed since the drain began. */
  readonly #unconfirmed: DrainReport['left'][number][] = [];
  #drained: Promise<DrainReport> | undefined;
  #hasJobSubscribers = false;

  readonly status$: Observable<WorkerStatus>;
  readonly outcomes$ = this.#outcomes.asObservable();
  readonly jobs$ = defer(() => {
    this.#fetchAllVariables();
    return this.#jobs;
  });
  readonly metrics$: Observable<WorkerMetrics>;

  constructor(options: WorkerOptions, tasks: readonly Task[], declaration: Declaration) {
    this.#options = options;
    this.#tasks = tasks;
    this.#timing = options.timing ?? realTiming;
    this.#log = guarded(adapted(options.log ?? consoleLogger));
    this.#pool = new CreditPool(options.max ?? workerDefaults.max, this.#timing);
    // Each call under way adds a listener, and removes it when it ends.
    setMaxListeners(0, this.#draining.signal, this.#stop.signal);
    this.#metrics = new Map(tasks.map(({ type }) => [type, createTypeMetrics()]));
    const clusters = clusterOptions(options).map((cluster) => ({ cluster, connection: connect(cluster) }));
    this.#connections = clusters.map(({ connection }) => connection);
    this.#clusters = clusters.map(
      ({ cluster, connection }) =>
        new Cluster(cluster.id, connection.gateway, this.#timing, sessionWaitMsOf(options), cluster.weight, cluster.role),
    );
    this.#status = createStatus(this.#pool, this.#clusters, tasks);
    this.#pauses = createPauses(tasks);
    this.#runner = this.#createRunner();
    answerForHeldRuns(this.#runner.held, this.#stop.signal);
    for (const cluster of this.#clusters) this.#watch(cluster);
    this.#sources = this.#startSources();
    const detectsLeaks = options.leakDetection ?? process.env['NODE_ENV'] !== 'production';
    this.#cancelLeakDetection = detectsLeaks ? this.#detectLeaks() : () => {};
    this.status$ = this.#status.changes$;
    this.metrics$ = sample(this.metrics, METRICS_MS, this.#timing, this.#stop.signal);
    // Register for shutdown on a signal, except with a test's clock, on which that drain would never finish.
    if (this.#timing === realTiming) openWorkers().add(this);
    this.#draining.signal.addEventListener('abort', declaration.started(this.#log, this.#timing));
    replaceReloadedWorkers([...this.#metrics.keys()], this.drain, this.#stop.signal);
    announceStart({ running: this, addresses: this.#connections.flatMap(({ addresses }) => addresses) });
  }

  readonly pause = (type?: string): void => {
    this.#pauses.pause(type, this.#sources.jobTypes);
    this.#status.changed();
  };

  readonly resume = (type?: string): void => {
    this.#pauses.resume(type, this.#sources.jobTypes, this.#draining.signal.aborted);
    this.#status.changed();
  };

  readonly drain = (options: DrainOptions = {}): Promise<DrainReport> => {
    checkNamesOfCall('options of drain', options, drainOptionNames);
    const deadline = options.deadline ?? this.#options.drainDeadline ?? workerDefaults.drainDeadline;
    this.#drained ??= this.#drain(durationMs(deadline));
    return this.#drained;
  };

  readonly status = (): WorkerStatus => this.#status.now();

  readonly health = (): WorkerHealth => healthOf(this.#status.now());

  readonly metrics = (): WorkerMetrics => snapshotOf(this.#pool, this.#metrics, this.#sources.jobTypes);

  async [Symbol.asyncDispose](): Promise<void> {
    await this.drain();
  }

  readonly #metricsOf = (type: string): TypeMetrics => {
    const metrics = this.#metrics.get(type) ?? createTypeMetrics();
    this.#metrics.set(type, metrics);
    return metrics;
  };

  #createRunner(): Runner {
    return new Runner({
      timing: this.#timing,
      slots: new Slots(this.#pool.max, this.#timing, this.#draining.signal),
      scheduler: new HandlerScheduler(this.#timing),
      log: this.#log,
      failures: this.#options.logFailures === false ? noFailureLog : createFailureLog(this.#log, this.#timing),
      onFailure: this.#options.onFailure,
      draining: this.#draining.signal,
      isPaused: (type) => this.#pauses.switchOf(type).paused,
      stop: this.#stop.signal,
      metricsOf: this.#metricsOf,
      onStart: (job) => {
        if (this.#jobs.observed) this.#jobs.next(job);
      },
      onEnd: (job) => {
        if (this.#outcomes.observed) this.#outcomes.next(job);
      },
      onUnconfirmed: (job) => {
        if (this.#draining.signal.aborted) this.#unconfirmed.push(job);
      },
    });
  }

  #watch({ id, health, jobStream, session, cancelWatch }: Cluster): void {
    health.onChange(() => {
      this.#pool.recheck();
      this.#status.changed();
      if (health.state === 'down') this.#log.warn('cluster down', { code: 'worker-cluster-down', cluster: id, problem: health.problem });
    });
    for (const one of [jobStream, session, cancelWatch.channel])
      one.onRevoked((jobKeys, reason) => this.#runner.revoke(id, jobKeys, reason));
  }

  #startSources(): RunningSources {
    return startSources({
      options: this.#options,
      tasks: this.#tasks,
      clusters: this.#clusters,
      pool: this.#pool,
      runner: this.#runner,
      status: this.#status,
      timing: this.#timing,
      log: this.#log,
      draining: this.#draining.signal,
      switchOf: this.#pauses.switchOf,
      metricsOf: this.#metricsOf,
      fetchOf: (task) => (task.isFetchInferred && this.#hasJobSubscribers ? [] : task.fetch),
    });
  }

  /** Subscribers of `jobs$` see a job before its input schema does. So this restarts the sources that fetch only the schema's fields. */
  #fetchAllVariables(): void {
    if (this.#hasJobSubscribers) return;
    this.#hasJobSubscribers = true;
    for (const { type, isFetchInferred } of this.#tasks) {
      const wanted = this.#pauses.switchOf(type);
      if (!isFetchInferred || wanted.paused) continue;
      wanted.pause();
      wanted.resume();
    }
  }

  /** Logs each credit that is still held after its lease. */
  #detectLeaks(): Cancel {
    return detectLeaks(
      this.#timing,
      () => this.#runner.held.values(),
      ({ raw, task, cluster }) => {
        this.#metricsOf(task.type).leaks += 1;
        this.#log.error('credit outlived its lease', {
          code: 'worker-credit-leak',
          type: task.type,
          jobKey: raw.key,
          cluster: cluster.id,
        });
      },
    );
  }

  async #drain(deadlineMs: number): Promise<DrainReport> {
    const context = {
      timing: this.#timing,
      log: this.#log,
      runner: this.#runner,
      unconfirmed: this.#unconfirmed,
      expectsJobs: () => this.#clusters.some(({ jobStream, session }) => jobStream.isUnsubscribing || session.isUnsubscribing),
      stopDemand: () => this.#stopDemand(),
      abortCommands: () => this.#stop.abort(),
      close: () => this.#close(),
    };
    const report = await drain(context, deadlineMs);
    openWorkers().delete(this);
    this.#status.setState('closed');
    this.#jobs.complete();
    this.#outcomes.complete();
    return report;
  }

  #stopDemand(): Promise<unknown> {
    this.#status.setState('draining');
    this.#draining.abort();
    this.#pauses.stop();
    this.#pool.close();
    for (const task of this.#tasks) task.waiting.giveBack();
    return this.#sources.ended;
  }

  async #close(): Promise<void> {
    this.#cancelLeakDetection();
    for (const { jobStream, session, cancelWatch } of this.#clusters) {
      jobStream.close();
      session.close();
      cancelWatch.channel.close();
    }
    await Promise.allSettled(this.#connections.map((connection) => connection.close()));
  }
}

function clusterOptions(options: WorkerOptions): readonly ClusterOptions[] {
  const clusters = options.clusters ?? [{ ...options, id: 'default' }];
  if (clusters.length === 0) throw new RangeError('clusters is an empty list: name at least one, or leave the option out');
  const ids = new Set(clusters.map(({ id }) => id));
  if (ids.size !== clusters.length) throw new RangeError('Two clusters have the same id: give each an id of its own');
  return clusters;
}
