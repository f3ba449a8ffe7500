/**
 * The worker behind one subscription of an RxJS pipeline. After an error of the pipeline it pauses and waits for a new subscriber, so that
 * RxJS's `retry` gets the same jobs and the same `max`. After a normal unsubscription it drains.
 */
import type { Subscriber } from 'rxjs';
import { peekSignal } from '../execution/handler-context.ts';
import type { Handler } from '../job/handler.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import type { DrainOptions, DrainReport } from '../lifecycle/drain.ts';
import type { WorkerHealth } from '../lifecycle/health.ts';
import { pipelines } from '../lifecycle/pipelines.ts';
import type { RunningWorker } from '../lifecycle/running-worker.ts';
import { type WorkerOptions, workerDefaults } from '../options.ts';
import { pipelineKey } from '../steps/handler-run.ts';
import type { TaskOptions } from '../task.ts';
import { durationMs } from '../time/duration.ts';
import { type Cancel, realTiming, type Timing } from '../time/timing.ts';
import { worker } from '../worker.ts';
import { Emission } from './emission.ts';
import { OpenJobs } from './open-jobs.ts';
import { Outlet } from './outlet.ts';
import { isFailing } from './stage.ts';

export interface PipelinePlan {
  readonly type: string;
  readonly worker: WorkerOptions;
  readonly task: TaskOptions<unknown, object>;
}

export class PipelineWorker {
  readonly #timing: Timing;
  readonly #deadlineMs: number;
  readonly #jobs: OpenJobs;
  readonly #outlet: Outlet;
  readonly #running: RunningWorker;
  readonly #onDrain: () => void;
  #subscriber: Subscriber<object> | undefined;
  #cancelWait: Cancel | undefined;
  #isPaused = false;

  /** Throws for invalid options. */
  constructor(plan: PipelinePlan, onDrain: () => void) {
    const timing = plan.worker.timing ?? realTiming;
    this.#timing = timing;
    this.#deadlineMs = durationMs(plan.worker.drainDeadline ?? workerDefaults.drainDeadline);
    this.#onDrain = onDrain;
    this.#jobs = new OpenJobs(timing);
    const jobsMax = Math.floor((plan.worker.max ?? workerDefaults.max) / (plan.task.weight ?? 1));
    this.#outlet = new Outlet(timing, this.#deadlineMs, jobsMax);
    const leaseMs = durationMs(plan.task.lease ?? workerDefaults.lease);
    const context = { timing, leaseMs, jobs: this.#jobs, owner: this.#outlet, lenders: new Set<Emission>() };
    const handler: Handler<unknown> = (job, ctx) =>
      peekSignal(ctx).aborted
        ? outcome.giveBack()
        : new Promise<Outcome>((resolve) => this.#outlet.add(new Emission(job, ctx, context, resolve)));
    this.#running = worker(plan.worker)
      .task<unknown>(plan.type, plan.task, Object.assign(handler, { [pipelineKey]: true }))
      .run();
    pipelines().open.add(this.#drain);
    this.#running.outcomes$.subscribe({
      next: (end) => {
        this.#jobs.ended(end);
        this.#drainIfUnused();
      },
      complete: () => {
        this.#jobs.close();
        pipelines().open.delete(this.#drain);
      },
    });
  }

  get isSubscribed(): boolean {
    return this.#subscriber !== undefined;
  }

  health(): WorkerHealth {
    return this.#running.health();
  }

  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#running.pause();
    else this.#running.resume();
  }

  attach(subscriber: Subscriber<object>): void {
    this.#cancelWait?.();
    this.#subscriber = subscriber;
    this.#outlet.open(subscriber);
    subscriber.add(() => {
      const hasFailed = isFailing();
      this.#subscriber = undefined;
      // Decide in a microtask. By then, a `retry` or `repeat` without a delay has subscribed again.
      void Promise.resolve().then(() => {
        if (this.#subscriber || this.#outlet.isClosed) return;
        if (hasFailed) this.#awaitSubscriber();
        else void this.#drain({});
      });
    });
  }

  #awaitSubscriber(): void {
    this.setPaused(true);
    this.#cancelWait?.();
    this.#cancelWait = this.#timing.after(this.#deadlineMs, () => {
      this.#outlet.close();
      this.#drainIfUnused();
    });
  }

  /** Drains only when no job is left, so that jobs which were running beside the failed one are not cut off by the drain deadline. */
  #drainIfUnused(): void {
    if (this.#outlet.isClosed && this.#jobs.size === 0) void this.#drain({});
  }

  readonly #drain = (options: DrainOptions): Promise<DrainReport> => {
    this.#cancelWait?.();
    this.#onDrain();
    const drained = this.#running.drain(options);
    this.#outlet.close();
    this.#subscriber?.complete();
    return drained;
  };
}
