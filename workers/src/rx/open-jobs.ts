/** The jobs that one pipeline has emitted, until they have ended. None of them stays unsettled in silence. */
import { exponentialBackoffMs } from '@millrace/client';
import { onRepetition } from '../execution/attempt.ts';
import { clockOf } from '../execution/attempt-clock.ts';
import { peekSignal } from '../execution/handler-context.ts';
import type { SettledJob } from '../execution/runner.ts';
import type { JobContext } from '../job/context.ts';
import { LeaseLost } from '../job/errors.ts';
import type { Job } from '../job/job.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import { type LeasedJob, noticingReads, type Watch, watchKey } from './leased-job.ts';

/** Time that own code has to settle a job that is not held after its signal, in milliseconds. The worker waits 800. */
const CLOSING_MS_MAX = 400;
/** Longest that a job stays away which was dropped again and again, in milliseconds. */
const BACKOFF_MS_MAX = 600_000;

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
  readonly #leaseMs: number;
  /** By cluster and key. The worker has one delivery of a job at a time, and emits it once for each attempt. */
  readonly #open = new Map<string, OpenJob>();

  constructor(timing: Timing, leaseMs: number) {
    this.#timing = timing;
    this.#leaseMs = leaseMs;
  }

  /** Makes the value that is emitted for an attempt. `resolve` passes its outcome to the worker. */
  lease<V>(job: Job<V>, ctx: JobContext, resolve: (end: Outcome) => void): LeasedJob<V> {
    const open = this.#openOf(job);
    const signal = peekSignal(ctx);
    const clock = clockOf(ctx);
    let isSettled = false;
    let isWaiting = false;
    let cancel: Cancel | undefined;
    const attemptEnded = new Promise<SettledJob>((fulfil) => {
      void open.ended.then(fulfil);
      open.onRepeat?.();
      open.onRepeat = () => {
        if (isSettled || signal.aborted) fulfil(this.#endWithoutCommand(open, 'failed', 'The job runs again in this worker'));
      };
      onRepetition(ctx, open.onRepeat);
    });
    // Nobody works on a held job that waits, so there is no handler to wait for.
    const leave = () => isWaiting && cancel === undefined && void settle(outcome.giveBack());
    const settle = (end: Outcome): Promise<SettledJob> => {
      isSettled = true;
      watch.stop();
      signal.removeEventListener('abort', leave);
      resolve(end);
      return attemptEnded;
    };
    const watch: Watch = {
      start: () => {
        if (!isSettled && !signal.aborted) cancel ??= this.#watch(ctx, (end) => void settle(end));
      },
      stop() {
        cancel?.();
        cancel = undefined;
      },
      wait() {
        isWaiting = true;
        clock?.pause();
      },
      begin() {
        isWaiting = false;
        clock?.resume();
      },
      emitted: noticingReads<LeasedJob<V>>({ job, ctx, settle }, () => watch.begin()),
      ended: open.ended,
    };
    Object.assign(settle, { [watchKey]: watch });
    signal.addEventListener('abort', leave, { once: true });
    watch.start();
    watch.wait();
    return watch.emitted as LeasedJob<V>;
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
    const backoffMs = ctx.attempt > 1 ? exponentialBackoffMs({ firstMs: this.#leaseMs, maxMs: BACKOFF_MS_MAX }, ctx.attempt - 1) : 0;
    let cancel = this.#timing.after(this.#leaseMs, () => drop(backoffMs));
    const signal = peekSignal(ctx);
    const onAbort = () => {
      cancel();
      const why = LeaseLost.is(signal.reason) ? signal.reason.why : undefined;
      if (why === 'closing') cancel = this.#timing.after(CLOSING_MS_MAX, () => drop(0));
      else if (why === 'ended') drop(0);
      else cancel = this.#timing.after(CLOSING_MS_MAX, () => settle(outcome.giveBack()));
    };
    signal.addEventListener('abort', onAbort, { once: true });
    return () => {
      cancel();
      signal.removeEventListener('abort', onAbort);
    };
  }
}
