/**
 * Manages the workers behind one Observable of jobs (a "source"), one for each subscription, and lets a program pause them and check their
 * health.
 */
import type { Observable, Subscriber } from 'rxjs';
import { expectRun, noteRun } from '../declaration.ts';
import { messageOf } from '../job/errors.ts';
import type { WorkerHealth } from '../lifecycle/health.ts';
import { adapted } from '../telemetry/library-loggers.ts';
import { consoleLogger, guarded, type Logger } from '../telemetry/log.ts';
import { realTiming } from '../time/timing.ts';
import { type PipelinePlan, PipelineWorker } from './pipeline-worker.ts';

/** Controls all subscriptions of a source, also later ones. Its methods can be passed on without the object. */
export interface PipelineControl {
  /** Requests no more jobs. Those that were emitted go on. */
  readonly pause: () => void;
  /** Requests jobs again. */
  readonly resume: () => void;
  /** Whether the source can get jobs, for a readiness probe. It makes no call. A source without a subscriber is not ready. */
  readonly health: () => WorkerHealth;
}

export const controlKey: unique symbol = Symbol.for('millrace.pipelineControl');

/**
 * The control of what `fromStream`, `fromPoll` or `mergeClusters` has returned. Throws a TypeError for any other Observable.
 *
 * @example
 * const { pause, resume, health } = controlOf(jobs$);
 */
export function controlOf(source: Observable<unknown>): PipelineControl {
  const control = (source as { [controlKey]?: PipelineControl } | undefined)?.[controlKey];
  if (control) return control;
  throw new TypeError('Expected controlOf to get a source of jobs: pass what fromStream, fromPoll or mergeClusters returns, before pipe()');
}

/** Delay before a repeated subscription gets the error that the worker cannot start, in milliseconds. */
const REFUSAL_DELAY_MS = 1_000;

export class SourceWorkers {
  readonly #plan: PipelinePlan;
  readonly #log: Logger;
  /** The workers that have not begun to drain. */
  readonly #workers = new Set<PipelineWorker>();
  #isPaused = false;
  /** Why the last subscription got no worker. */
  #refusal: { readonly problem: string; readonly isLogged: boolean } | undefined;

  readonly control: PipelineControl = {
    pause: () => this.#setPaused(true),
    resume: () => this.#setPaused(false),
    health: () => {
      const all = [...this.#workers].filter(({ isSubscribed }) => isSubscribed).map((one) => one.health());
      return (
        all.find(({ ready }) => !ready) ?? all[0] ?? { ready: false, problem: this.#refusal?.problem ?? 'the pipeline has no subscriber' }
      );
    },
  };

  constructor(plan: PipelinePlan) {
    this.#plan = plan;
    this.#log = guarded(adapted(plan.worker.log ?? consoleLogger));
    expectRun(`source '${plan.type}'`, 'Call subscribe() at the end of the pipeline', this.#log);
  }

  /** Reuses a worker whose subscriber has left, if there is one. So RxJS's `retry` does not add a second worker with its own `max`. */
  subscribe(subscriber: Subscriber<object>): void {
    noteRun();
    const left = [...this.#workers].find(({ isSubscribed }) => !isSubscribed);
    let worker: PipelineWorker;
    try {
      worker = left ?? new PipelineWorker(this.#plan, () => this.#workers.delete(worker));
    } catch (error) {
      return this.#refuse(subscriber, error);
    }
    this.#refusal = undefined;
    this.#workers.add(worker);
    worker.attach(subscriber);
    worker.setPaused(this.#isPaused);
  }

  /** Fails a subscription. From the second time on, the error is logged and delayed, or `retry()` would loop until the stack overflows. */
  #refuse(subscriber: Subscriber<object>, error: unknown): void {
    const { timing = realTiming } = this.#plan.worker;
    const earlier = this.#refusal;
    this.#refusal = { problem: `the pipeline cannot start: ${messageOf(error)}`, isLogged: earlier !== undefined };
    if (!earlier) return subscriber.error(error);
    if (!earlier.isLogged) this.#log.error('the pipeline cannot start', { code: 'worker-pipeline-refused', type: this.#plan.type, error });
    subscriber.add(timing.after(REFUSAL_DELAY_MS, () => subscriber.error(error)));
  }

  #setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const worker of this.#workers) if (worker.isSubscribed) worker.setPaused(isPaused);
  }
}
