/**
 * Retries the write of a finished handler's result while the codec's key or object store is unavailable, so that the work need not be
 * repeated. The codec encrypts values and moves large ones out of the broker.
 */
import { type JobCodec, MillraceError } from '@millrace/client';
import type { JobContext } from '../job/context.ts';
import { codecFailure, failureOf, messageOf, NonRetryable } from '../job/errors.ts';
import { type FailOutcome, refusedResult, unstoredResult } from '../job/outcome.ts';
import type { Logger } from '../telemetry/log.ts';
import { backoffMs } from '../time/backoff.ts';
import { pause, type Timing } from '../time/timing.ts';
import type { AttemptScope } from './attempt.ts';
import { whenAborted } from './handler-context.ts';

/** How long a write is repeated, in milliseconds. */
const REPEAT_MS_MAX = 60_000;

interface StoreRetries {
  readonly timing: Timing;
  /** The timeout of the task, in milliseconds. */
  readonly limitMs?: number | undefined;
  /** Calls the listener when the result is not wanted any more, or at once if that is so. Returns what ends the listening. */
  whenStopped(listener: () => void): () => void;
  warn: Logger['warn'];
}

/** Rejects with the last error of `write`. `retries` is undefined where no worker holds a lease to wait in, as in `runHandler`. */
export async function storeResult<T>(write: () => T, retries: StoreRetries | undefined): Promise<Awaited<T>> {
  if (!retries) return await write();
  const { timing, limitMs = REPEAT_MS_MAX } = retries;
  const endMs = timing.now() + Math.min(limitMs, REPEAT_MS_MAX);
  for (let failures = 0; ; failures += 1) {
    try {
      return await write();
    } catch (error) {
      const waitMs = backoffMs(failures, () => timing.random());
      if (!(MillraceError.is(error) && error.retryable) || timing.now() + waitMs >= endMs) throw error;
      if (failures === 0)
        retries.warn('result not stored: the worker tries again', { code: 'worker-result-not-stored', error: messageOf(error) });
      const stop = new AbortController();
      const forget = retries.whenStopped(() => stop.abort());
      await pause(timing, waitMs, stop.signal);
      forget();
      if (stop.signal.aborted) throw error;
    }
  }
}

export function storeRetriesOf(ctx: JobContext, scope: AttemptScope | undefined): StoreRetries | undefined {
  if (!scope?.gateway) return undefined;
  return {
    timing: scope.timing,
    limitMs: scope.callbacks?.limitMs,
    whenStopped: (listener) => whenAborted(ctx, listener),
    warn: (message, fields) => ctx.log.warn(message, fields),
  };
}

/** The failure of a job whose handler succeeded, but whose result the codec could not encode. */
export function failureOfEncoding(codec: JobCodec, error: unknown): FailOutcome {
  const failure = codecFailure(codec, error);
  return NonRetryable.is(failure) ? refusedResult(failureOf(failure), failure) : unstoredResult(error);
}
