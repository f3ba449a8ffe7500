/** Repeats a failed handler in this process, for faults that pass sooner than a round through the broker. */
import { checkNames, type NamesOf } from '@millrace/client';
import pRetry from 'p-retry';
import { checkNumber } from '../check-number.ts';
import { type Duration, durationMs } from '../duration.ts';
import { atLayer, type Interceptor } from '../interceptor.ts';
import type { Job } from '../job.ts';
import { type FailOutcome, type Outcome, outcome } from '../outcome.ts';

/** How often and how soon a handler runs again. */
export interface RetryOptions {
  /** Further attempts after the first one. Default: 2. */
  readonly retries?: number;
  /** Wait before the second attempt. It doubles with each further one, and is stretched by a random factor of 1 to 2. Default: '100ms'. */
  readonly delay?: Duration;
  /** Longest wait between two attempts. Default: '2s'. */
  readonly maxDelay?: Duration;
  /** Whether this failure is worth another attempt; `failure.cause` is what was thrown. Default: each is. */
  readonly shouldRetry?: (failure: FailOutcome, job: Job) => boolean;
}

const optionNames: NamesOf<RetryOptions> = { retries: true, delay: true, maxDelay: true, shouldRetry: true };

/**
 * Makes quick attempts inside one lease. They use none of the job's retries: only the last failure
 * reaches the broker. A BPMN error is not repeated, nor a failure that names its own retries or
 * backoff, such as `NonRetryable`. A task's `timeout` applies to each attempt. No attempt begins after
 * `ctx.signal` has aborted, or later than one lease after the first. Throws for invalid options.
 *
 * @example
 * worker({ use: [retry({ retries: 3, delay: '50ms' })] });
 */
export function retry(options: RetryOptions = {}): Interceptor {
  checkNames('options of retry', options, optionNames);
  const { retries = 2, delay = '100ms', maxDelay = '2s', shouldRetry = () => true } = options;
  checkNumber('retries of retry', retries, 0);
  const waits = { retries: Math.floor(retries), minTimeout: durationMs(delay), maxTimeout: durationMs(maxDelay), randomize: true };
  return atLayer('retry', async (job, ctx, next) => {
    const maxRetryTime = Math.max(0, ctx.lease.deadline() - Date.now());
    // It stays when the signal has aborted before the first attempt.
    let last: Outcome = outcome.giveBack();
    const again = new Error('The attempt failed');
    const attempt = async (number: number) => {
      if (number > 1) ctx.log.debug('handler runs again', { attempt: number });
      last = await next(ctx);
      if (last.kind === 'fail' && last.retries === undefined && last.backoff === undefined) throw again;
    };
    try {
      await pRetry(attempt, {
        ...waits,
        maxRetryTime,
        signal: ctx.signal,
        shouldRetry: () => last.kind === 'fail' && shouldRetry(last, job),
      });
    } catch (error) {
      if (error !== again && !ctx.signal.aborted) throw error;
    }
    return last;
  });
}
