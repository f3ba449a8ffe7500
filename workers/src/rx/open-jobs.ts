/**
 * Tracks the unfinished jobs of one RxJS pipeline, and provides the promises that `settle` returns. A job is emitted once for each attempt,
 * as with the `retry()` interceptor, so there is a promise for the attempt and one for the job.
 */
import { onRepetition } from '../execution/attempt.ts';
import type { SettledJob } from '../execution/runner.ts';
import type { JobContext } from '../job/context.ts';
import type { Job } from '../job/job.ts';
import type { Timing } from '../time/timing.ts';

export interface Ends {
  readonly ofAttempt: Promise<SettledJob>;
  /** All attempts share this promise. */
  readonly ofJob: Promise<SettledJob>;
}

interface OpenJob {
  readonly job: Job<unknown>;
  readonly sinceMs: number;
  readonly ended: Promise<SettledJob>;
  readonly finish: (end: SettledJob) => void;
  /** Tells the latest attempt that another one follows. */
  onRepeat?: () => void;
}

export class OpenJobs {
  readonly #timing: Timing;
  /** By cluster and key. The worker has one delivery of a job at a time, and emits it once for each attempt. */
  readonly #open = new Map<string, OpenJob>();

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Opens an attempt. `isOver` says whether it was settled or aborted. */
  lease(job: Job<unknown>, ctx: JobContext, isOver: () => boolean): Ends {
    const open = this.#openOf(job);
    const ofAttempt = new Promise<SettledJob>((fulfil) => {
      void open.ended.then(fulfil);
      open.onRepeat?.();
      open.onRepeat = () => {
        if (isOver()) fulfil(this.#endWithoutCommand(open, 'failed', 'The job runs again in this worker'));
      };
      onRepetition(ctx, open.onRepeat);
    });
    return { ofAttempt, ofJob: open.ended };
  }

  /** Tells those who settle a job what became of it. */
  ended(end: SettledJob): void {
    const id = `${end.cluster}/${end.key}`;
    this.#open.get(id)?.finish(end);
    this.#open.delete(id);
  }

  /** The worker has closed, so no outcome reaches the broker any more. */
  close(): void {
    const problem = 'The worker had closed before the job was settled';
    for (const open of this.#open.values()) open.finish(this.#endWithoutCommand(open, 'unknown', problem));
    this.#open.clear();
  }

  #openOf(job: Job<unknown>): OpenJob {
    const id = `${job.cluster}/${job.key}`;
    const known = this.#open.get(id);
    if (known) return known;
    let finish: OpenJob['finish'] = () => {};
    const ended = new Promise<SettledJob>((fulfil) => {
      finish = fulfil;
    });
    const open = { job, sinceMs: this.#timing.now(), ended, finish };
    this.#open.set(id, open);
    return open;
  }

  #endWithoutCommand({ job: { type, key, cluster }, sinceMs }: OpenJob, kind: SettledJob['kind'], problem: string): SettledJob {
    return { type, key, cluster, kind, attempts: 0, ambiguous: false, problem, heldMs: this.#timing.now() - sinceMs };
  }
}
