/**
 * Limits how long a handler may take. Then its signal aborts, and the attempt fails when the handler has ended or is
 * abandoned.
 */
import { checkNames, type NamesOf } from '@millrace/client/internal';
import { logAbandoned, openAttempt, STOP_MS_MAX } from '../execution/attempt.ts';
import { AttemptClock, clockKey } from '../execution/attempt-clock.ts';
import { peekSignal } from '../execution/handler-context.ts';
import { LeaseLost, TimedOut } from '../job/errors.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { type Cancel, realTiming, type Timing } from '../time/timing.ts';
import { builtInTimeOut, type Interceptor } from './interceptor.ts';

/** Options of `timeOut`. */
export interface TimeOutOptions {
  readonly limit: Duration;
  /** Wait before the broker offers the job again; default the task's policy. */
  readonly backoff?: Duration;
  readonly timing?: Timing;
}

const optionNames: NamesOf<TimeOutOptions> = { limit: true, backoff: true, timing: true };

/**
 * Fails attempts that take longer than the limit, whatever their handler then returns. The time that a job waits for its batch, or in a
 * pipeline's queue, does not count. The limit also applies to the task's schemas, stores and sinks.
 *
 * @example
 * worker({ use: [timeOut({ limit: '20s' })] });
 */
export function timeOut(options: TimeOutOptions): Interceptor {
  checkNames('options of timeOut', options, optionNames);
  const limitMs = durationMs(options.limit);
  const timing = options.timing ?? realTiming;
  return builtInTimeOut(
    limitMs,
    (job, ctx, next, scope) =>
      new Promise<Outcome>((resolve) => {
        const outer = peekSignal(ctx);
        const controller = new AbortController();
        const abort = () => controller.abort(outer.reason);
        let waits: readonly Cancel[] = [];
        const clock = new AttemptClock(timing, limitMs - (scope?.callbacks?.takeSpentMs() ?? 0), ctx, () => {
          const message = `Expected the handler of '${job.type}' to end within ${limitMs} ms, but it did not`;
          // If the lease was lost first, the timeout is no failure. It only limits the wait for the handler.
          const isLost = LeaseLost.is(outer.reason);
          const failure = isLost
            ? outcome.giveBack()
            : outcome.fail(message, options.backoff === undefined ? {} : { backoff: options.backoff });
          clock.verdict = failure;
          const abandon = () => {
            end(failure);
            if (!isLost) logAbandoned(ctx.log, job, 'timeout');
          };
          // Wait on both clocks: a test with runHandler may stop its virtual clock at the limit, while the scope's clock keeps running.
          waits = [...new Set([timing, scope?.timing ?? timing])].map((one) => one.after(STOP_MS_MAX, abandon));
          controller.abort(new TimedOut(message));
        });
        const attempt = openAttempt(ctx, { [clockKey]: clock }, controller.signal);
        const end = (result: Outcome) => {
          clock.stop();
          for (const cancel of waits) cancel();
          outer.removeEventListener('abort', abort);
          if (clock.verdict) attempt.close();
          resolve(clock.verdict ?? result);
        };
        outer.addEventListener('abort', abort);
        if (outer.aborted) abort();
        next(attempt.ctx).then(end, (error: unknown) => end(outcome.fail(String(error), { cause: error })));
      }),
  );
}
