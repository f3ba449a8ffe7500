/** The workers of one source of jobs, and how a program pauses them and asks for their health. */
import type { Observable, Subscriber } from 'rxjs';
import type { WorkerHealth } from '../lifecycle/health.ts';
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

export const controlKey: unique symbol = Symbol.for('millrace.control');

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

export class SourceWorkers {
  readonly #plan: PipelinePlan;
  /** Those that do not drain. */
  readonly #workers = new Set<PipelineWorker>();
  #isPaused = false;

  readonly control: PipelineControl = {
    pause: () => this.#setPaused(true),
    resume: () => this.#setPaused(false),
    health: () => {
      const all = [...this.#workers].filter(({ isSubscribed }) => isSubscribed).map((one) => one.health());
      return all.find(({ ready }) => !ready) ?? all[0] ?? { ready: false, problem: 'the pipeline has no subscriber' };
    },
  };

  constructor(plan: PipelinePlan) {
    this.#plan = plan;
  }

  /** A subscriber takes over the worker that another has left, so that `retry` stays within one `max`. */
  subscribe(subscriber: Subscriber<object>): void {
    const left = [...this.#workers].find(({ isSubscribed }) => !isSubscribed);
    const worker: PipelineWorker = left ?? new PipelineWorker(this.#plan, () => this.#workers.delete(worker));
    this.#workers.add(worker);
    worker.attach(subscriber);
    worker.setPaused(this.#isPaused);
  }

  #setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const worker of this.#workers) if (worker.isSubscribed) worker.setPaused(isPaused);
  }
}
