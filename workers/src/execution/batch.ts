/**
 * Collects jobs of one type for a handler that takes many. Each job keeps its own slot in the worker, lease and
 * outcome, so a batch never holds more jobs than the worker may.
 */
import type { NamesOf } from '@millrace/client/internal';
import type { JobContext } from '../job/context.ts';
import { LeaseLost } from '../job/errors.ts';
import { type Eventual, type Handler, settle } from '../job/handler.ts';
import type { Job, Variables } from '../job/job.ts';
import { codecs, redacted } from '../job/job-codec.ts';
import { type Outcome, outcome, outcomeOfError, outcomeOfValue, refusedResult } from '../job/outcome.ts';
import { noSteps } from '../steps/handler-run.ts';
import { type TaskOptions, taskOptionNames } from '../task.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import { isFinished, logResultDropped, unlessAbandoned } from './attempt.ts';
import { clockOf } from './attempt-clock.ts';
import { peekSignal } from './handler-context.ts';
import { SignalWatch } from './signal-watch.ts';

/** Options of a batch task. */
export interface BatchOptions<I = unknown, O = unknown> extends Omit<TaskOptions<I, O>, 'max'> {
  /** Jobs in a batch at most; default 100. */
  readonly size?: number;
  /** Longest the first job of a batch waits for others; default '200ms'. */
  readonly linger?: Duration;
  /** Batches that run at once; default 1. The task holds at most `size * max` jobs, and never more than the worker's `max`. */
  readonly max?: number;
}

/** The option names, for rejecting unknown ones. The compiler checks this table against the type. */
export const batchOptionNames: NamesOf<BatchOptions> = { ...taskOptionNames, size: true, linger: true };

/** What a batch handler gets beside its jobs. */
export interface BatchContext {
  /** Aborts when every job of the batch is lost, or the worker's drain deadline has passed. */
  readonly signal: AbortSignal;
  readonly log: JobContext['log'];
}

/**
 * Works on many jobs, and returns a Map from `job.key` to variables or an outcome, or nothing to complete them all. A thrown error applies
 * to every job. Any other result, or a missing entry, fails jobs for good, because their work may be done.
 */
export type BatchHandler<I = Variables, O = object> = (
  jobs: readonly Job<I>[],
  ctx: BatchContext,
) => BatchResult<O> | Promise<BatchResult<O>>;

/** A batch handler that may also return an Observable, whose last value counts. */
export type AcceptedBatchHandler<I, O = object> = (jobs: readonly Job<I>[], ctx: BatchContext) => Eventual<BatchResult<O>>;

/** What a batch handler returns. */
export type BatchResult<O> = ReadonlyMap<string, O | Outcome<O> | undefined> | void;

/** Default size and wait of a batch. */
export const batchDefaults = { size: 100, lingerMs: 200, max: 1 } as const;

interface Waiting {
  readonly job: Job<never>;
  readonly ctx: JobContext;
  readonly resolve: (outcome: Outcome) => void;
}

/** Presents a batch handler to the worker as an ordinary handler of single jobs. */
export interface Batcher {
  readonly handler: Handler<never, object>;
  /**
   * Gives back what waits for a batch to fill; jobs that come later are given back too, until
   * `open`.
   */
  giveBack(): void;
  /** Takes jobs again. */
  open(): void;
}

/** Opens a batcher. */
export function createBatcher(options: BatchOptions, handler: AcceptedBatchHandler<never>, timing: Timing): Batcher {
  const size = Math.max(1, options.size ?? batchDefaults.size);
  const lingerMs = durationMs(options.linger ?? batchDefaults.lingerMs);
  const batchesMax = Math.max(1, options.max ?? batchDefaults.max);
  let waiting: Waiting[] = [];
  let running = 0;
  let due = false;
  let closed = false;
  let cancel: Cancel | undefined;

  const flush = () => {
    while (waiting.length > 0 && running < batchesMax && (due || waiting.length >= size)) {
      const batch = waiting.slice(0, size);
      waiting = waiting.slice(size);
      running += 1;
      void work(batch, handler, timing).finally(() => {
        running -= 1;
        flush();
      });
    }
    if (waiting.length > 0) return;
    cancel?.();
    cancel = undefined;
    due = false;
  };
  return {
    handler: (job, ctx) => {
      const signal = peekSignal(ctx);
      if (closed || signal.aborted) return outcome.giveBack();
      clockOf(ctx)?.pause();
      return new Promise<Outcome>((resolve) => {
        const one: Waiting = { job, ctx, resolve };
        waiting.push(one);
        // A job whose lease is lost leaves the queue. Another worker may have it, so it would run twice in the next batch.
        const leave = () => {
          if (!waiting.includes(one)) return;
          waiting = waiting.filter((other) => other !== one);
          resolve(outcome.giveBack());
        };
        signal.addEventListener('abort', leave, { once: true });
        cancel ??= timing.after(lingerMs, () => {
          due = true;
          flush();
        });
        flush();
      });
    },
    giveBack() {
      closed = true;
      cancel?.();
      cancel = undefined;
      const unbegun = waiting;
      waiting = [];
      for (const { resolve } of unbegun) resolve(outcome.giveBack());
    },
    open() {
      closed = false;
    },
  };
}

/** Resolves when the handler has ended or is abandoned. */
async function work(batch: readonly Waiting[], handler: AcceptedBatchHandler<never>, timing: Timing): Promise<void> {
  const first = batch[0];
  if (!first) return;
  for (const { ctx } of batch) clockOf(ctx)?.resume();
  const { signal, forget } = allAborted(batch.map(({ ctx }) => peekSignal(ctx)));
  const watch = new SignalWatch();
  const context: BatchContext = {
    ...noSteps,
    get signal() {
      return watch.signalFor(signal);
    },
    log: first.ctx.log,
  };
  const ending = outcomesOf(batch, handler, context).then((outcomeOf) => {
    // If the handler has noticed the abort, it may have left work undone, so its results are dropped and the jobs are given back.
    const isTold = watch.isNoticed;
    const reason: unknown = peekSignal(first.ctx).reason;
    const isLate = LeaseLost.is(reason) && reason.why === 'ended';
    if (isTold && isLate && isFinished(outcomeOf(first.job.key))) logResultDropped(first.ctx.log, first.job);
    // One job's error message may contain a decrypted value of another job, so the codec of every job redacts it.
    const sendable = (end: Outcome): Outcome => batch.reduce((rest, { job }) => redacted(rest, codecs.get(job)), end);
    for (const { job, resolve } of batch)
      resolve(isTold ? outcome.giveBack() : codecs.has(job) ? sendable(outcomeOf(job.key)) : outcomeOf(job.key));
  });
  await unlessAbandoned(ending, signal, timing);
  forget();
}

async function outcomesOf(
  batch: readonly Waiting[],
  handler: AcceptedBatchHandler<never>,
  ctx: BatchContext,
): Promise<(key: Job['key']) => Outcome> {
  try {
    const jobs = batch.map(({ job }) => job);
    const results = await settle(handler(jobs, ctx), ctx);
    const given = new Map(jobs.map((job: Job) => [job.key, outcomeIn(results, job)]));
    return (key) => given.get(key) as Outcome;
  } catch (error) {
    return () => outcomeOfError(error);
  }
}

function outcomeIn(results: unknown, job: Job): Outcome {
  if (!results) return outcome.complete();
  try {
    const map = results as ReadonlyMap<string, unknown>;
    if (map.has(job.key)) return outcomeOfValue(map.get(job.key), job);
    return refusedResult(`The Map of the batch handler has no entry for job.key ${job.key}. To have a job retried, give it outcome.fail()`);
  } catch {
    const remedy = 'Return a Map from job.key to variables or an outcome, or nothing to complete all jobs';
    return refusedResult(`The batch handler has succeeded, but its result is no Map. ${remedy}`);
  }
}

/** A signal that aborts when all of these have. */
function allAborted(signals: readonly AbortSignal[]): { readonly signal: AbortSignal; readonly forget: () => void } {
  const controller = new AbortController();
  let left = signals.filter((signal) => !signal.aborted).length;
  const count = () => {
    left -= 1;
    if (left <= 0) controller.abort(new Error('Expected to work on, but every job of the batch was aborted'));
  };
  for (const signal of signals) signal.addEventListener('abort', count);
  return {
    signal: controller.signal,
    forget: () => {
      for (const signal of signals) signal.removeEventListener('abort', count);
    },
  };
}
