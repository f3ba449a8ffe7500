/** Repeats a failed handler in this process, for faults that pass sooner than a round through the broker. */
import { checkNames, exponentialBackoffMs, type NamesOf } from '@millrace/client/internal';
import { checkNumber } from '../check-number.ts';
import { openAttempt, type Repetition, repetitionKey } from '../execution/attempt.ts';
import { peekSignal } from '../execution/handler-context.ts';
import type { Job } from '../job/job.ts';
import { type FailOutcome, outcome } from '../job/outcome.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { pause, realTiming } from '../time/timing.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

/** How often and how soon a handler runs again. */
export interface RetryOptions {
  /** Attempts at most, the first one included. Default: 3. */
  readonly attempts?: number;
  /**
   * The wait begins at `from`, stretched by a random factor of 1 to 2, and doubles with each attempt up to `to`. Default: from '100ms'
   * to '2s'.
   */
  readonly backoff?: { readonly from?: Duration; readonly to?: Duration };
  /** Further attempts after the first one, unless `attempts` is set. */
  readonly retries?: number;
  /** Stands for `backoff.from`, unless that is set. */
  readonly delay?: Duration;
  /** Stands for `backoff.to`, unless that is set. */
  readonly maxDelay?: Duration;
  /** Whether this failure is worth another attempt; `failure.cause` is what was thrown. Default: each is. */
  readonly shouldRetry?: (failure: FailOutcome, job: Job) => boolean;
}

/** The time before the end of a lease that is reserved for reporting the last failure, in milliseconds. At most a quarter of the lease. */
const REPORT_MS_MAX = 500;

const optionNames: NamesOf<RetryOptions> = { attempts: true, backoff: true, retries: true, delay: true, maxDelay: true, shouldRetry: true };

/**
 * Makes quick attempts while the worker has the job. They use none of the job's retries: only the last failure
 * reaches the broker. A BPMN error is not repeated, nor a failure that names its own retries or
 * backoff, such as `NonRetryable`. A task's `timeout` applies to each attempt. Each starts from the job as delivered, plus
 * its checkpoints. A shutdown between two attempts gives the job back; when its lease is about to end and is not
 * renewed, the last failure is reported. Throws for invalid options.
 *
 * @example
 * worker({ use: [retry({ attempts: 4, backoff: { from: '50ms' } })] });
 */
export function retry(options: RetryOptions = {}): Interceptor {
  checkNames('options of retry', options, optionNames);
  const { retries = 2, delay = '100ms', maxDelay = '2s', shouldRetry = () => true } = options;
  checkNumber('retries of retry', retries, 0);
  const { attempts = retries + 1, backoff = {} } = options;
  checkNumber('attempts of retry', attempts, 1);
  checkNames('backoff of retry', backoff, { from: true, to: true });
  const [delayMs, delayMsMax] = [durationMs(backoff.from ?? delay), durationMs(backoff.to ?? maxDelay)];
  return builtIn('retry', async (job, ctx, next, scope) => {
    const timing = scope?.timing ?? realTiming;
    const signal = peekSignal(ctx);
    const reportMs = Math.max(0, Math.min(REPORT_MS_MAX, (ctx.lease.deadline() - timing.now()) / 4));
    const leftMs = () => ctx.lease.deadline() - reportMs - timing.now();
    for (let number = 1; !signal.aborted; number += 1) {
      if (number > 1) ctx.log.debug('handler runs again', { attempt: number });
      const repetition: Repetition = {};
      const attempt = openAttempt(ctx, { [repetitionKey]: repetition });
      const last = await next(attempt.ctx);
      if (last.kind !== 'fail' || last.retries !== undefined || last.backoff !== undefined) return last;
      if (number + 1 > attempts || !shouldRetry(last, job)) return last;
      attempt.close();
      repetition.onPlanned?.();
      // Wait in parts, each no longer than the lease is known to last, because the lease may be renewed meanwhile.
      let waitMs = exponentialBackoffMs({ firstMs: delayMs * (1 + timing.random()), maxMs: delayMsMax }, number - 1);
      do {
        const stepMs = Math.min(waitMs, leftMs());
        await pause(timing, stepMs, signal);
        waitMs -= stepMs;
        if (!signal.aborted && leftMs() < 1) return last;
      } while (waitMs > 0 && !signal.aborted);
    }
    return outcome.giveBack();
  });
}
