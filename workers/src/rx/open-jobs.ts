/** The jobs that one pipeline has emitted, until they have ended. None of them stays unsettled in silence. */
import type { JobContext } from '../context.ts';
import { LeaseLost } from '../errors.ts';
import type { Job } from '../job.ts';
import { type Outcome, outcome } from '../outcome.ts';
import type { SettledJob } from '../runner.ts';
import type { Cancel, Timing } from '../timing.ts';
import { type LeasedJob, type Watch, watchKey } from './leased-job.ts';

/** Time that own code has to settle a job after the drain deadline, in milliseconds. The drain waits 800. */
const CLOSING_MS_MAX = 400;
/** Longest that a job stays away which was dropped again and again, in milliseconds. */
const BACKOFF_MS_MAX = 600_000;

interface OpenJob {
  readonly job: Job<unknown>;
  readonly sinceMs: number;
  readonly finish: (end: SettledJob) => void;
  /** It was settled or aborted, so the next end of this job is its end. */
  isOver: boolean;
}

export class OpenJobs {
  readonly #timing: Timing;
  readonly #leaseMs: number;
  /** By cluster and key. An interceptor that repeats, or a duplicate, emits a job more than once. */
  readonly #open = new Map<string, readonly OpenJob[]>();

  constructor(timing: Timing, leaseMs: number) {
    this.#timing = timing;
    this.#leaseMs = leaseMs;
  }

  /** Makes the value that is emitted for a job. `resolve` passes its outcome to the worker. */
  lease<V>(job: Job<V>, ctx: JobContext, resolve: (end: Outcome) => void): LeasedJob<V> {
    let finish: OpenJob['finish'] = () => {};
    const ended = new Promise<SettledJob>((fulfil) => {
      finish = fulfil;
    });
    const open: OpenJob = { job, sinceMs: this.#timing.now(), finish, isOver: false };
    const id = `${job.cluster}/${job.key}`;
    this.#open.set(id, [...(this.#open.get(id) ?? []), open]);
    let cancel: Cancel | undefined;
    const watch: Watch = {
      start: () => {
        if (!open.isOver) cancel ??= this.#watch(ctx, (end) => void settle(end));
      },
      stop() {
        cancel?.();
        cancel = undefined;
      },
    };
    watch.start();
    const settle = (end: Outcome): Promise<SettledJob> => {
      watch.stop();
      open.isOver = true;
      resolve(end);
      return ended;
    };
    ctx.signal.addEventListener('abort', () => (open.isOver = true), { once: true });
    return { job, ctx, settle: Object.assign(settle, { [watchKey]: watch }) };
  }

  /** Tells those who settle a job what became of it. */
  ended(end: SettledJob): void {
    const id = `${end.cluster}/${end.key}`;
    const all = this.#open.get(id) ?? [];
    const others = all.some(({ isOver }) => isOver) ? all.filter(({ isOver }) => !isOver) : [];
    for (const open of all) if (!others.includes(open)) open.finish(end);
    if (others.length > 0) this.#open.set(id, others);
    else this.#open.delete(id);
  }

  /** The worker has closed, so no outcome reaches the broker any more. */
  close(): void {
    const problem = 'The worker had closed before the job was settled';
    for (const { job, sinceMs, finish } of [...this.#open.values()].flat()) {
      const { type, key, cluster } = job;
      finish({ type, key, cluster, kind: 'unknown', attempts: 0, ambiguous: false, problem, heldMs: this.#timing.now() - sinceMs });
    }
    this.#open.clear();
  }

  /** Gives the job back after one lease, or when it is lost. Returns how to end the watch. */
  #watch(ctx: JobContext, settle: (end: Outcome) => void): Cancel {
    const drop = (backoffMs: number) => {
      ctx.log.warn('job not settled by the pipeline', {
        code: 'worker-job-unsettled',
        problem:
          'An operator such as filter, debounceTime or switchMap dropped the job, or one threw. ' +
          'Settle jobs before you drop them, as filterJobs does, or use holdJobs for work that takes longer than a lease',
      });
      settle(backoffMs > 0 ? { ...outcome.giveBack(), backoff: backoffMs } : outcome.giveBack());
    };
    // A job returns to the head of its queue. Dropped again and again, it would block those behind it.
    const backoffMs = ctx.attempt > 1 ? Math.min(this.#leaseMs * 2 ** (ctx.attempt - 1), BACKOFF_MS_MAX) : 0;
    let cancel = this.#timing.after(this.#leaseMs, () => drop(backoffMs));
    const onAbort = () => {
      cancel();
      const why = LeaseLost.is(ctx.signal.reason) ? ctx.signal.reason.why : undefined;
      if (why === 'closing') cancel = this.#timing.after(CLOSING_MS_MAX, () => drop(0));
      else if (why === 'ended') drop(0);
      else settle(outcome.giveBack());
    };
    ctx.signal.addEventListener('abort', onAbort, { once: true });
    return () => {
      cancel();
      ctx.signal.removeEventListener('abort', onAbort);
    };
  }
}
