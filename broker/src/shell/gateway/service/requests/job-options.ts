/** Converts the `JobOptions` of the contract to those of the records, and back. Enqueues, calls, schedules and retries share it. */
import type { JobOptions as WireOptions } from '@millrace/proto/v1/jobs';
import { FORMAT, type JobOptions, jobOptions, UNSET } from '../../../../core/protocol/values/job-options.ts';
import { durationMs } from './request-fields.ts';

/** Completes the options with their defaults. `jobOptionsProblem` checks them. */
export function jobOptionsOf(options: WireOptions | undefined, queue = ''): JobOptions {
  const { initial } = jobOptions;
  if (options === undefined) return queue === '' ? initial : jobOptions.complete({ queue });
  const { attempts = initial.attempts, priority, backoffFromMs: from } = options;
  const to = options.backoffToMs === undefined ? undefined : durationMs(options.backoffToMs);
  const backoffFromMs = from === undefined ? Math.min(initial.backoffFromMs, to ?? initial.backoffFromMs) : durationMs(from);
  return jobOptions.complete({
    attempts,
    priority,
    backoffFromMs,
    backoffToMs: to ?? Math.max(initial.backoffToMs, backoffFromMs),
    failsWhenExhausted: options.failWhenExhausted === true,
    keepCompletedMs: keptMs(options.keepCompletedMs),
    keepFailedMs: keptMs(options.keepFailedMs),
    edition: options.edition ?? 0,
    unsetOptions: options.edition === FORMAT ? unsetOptionsOf(options) : 0,
    queue,
  });
}

/** Which options the caller has left unset, as bits of {@link UNSET}. The worker's job definition supplies those when the job fails. */
export function unsetOptionsOf({ attempts, backoffFromMs, backoffToMs, endIsDefault }: Partial<WireOptions>): number {
  const backoff = (backoffFromMs ?? backoffToMs) === undefined ? UNSET.backoff : 0;
  return (attempts === undefined ? UNSET.attempts : 0) + backoff + (endIsDefault === true ? UNSET.end : 0);
}

/** A negative time must not become -1, which stands for none. */
function keptMs(given: bigint | undefined): number {
  return given === undefined ? -1 : durationMs(given < 0n ? given - 1n : given);
}

/** The opposite of {@link jobOptionsOf}. */
export function jobOptionsToWire(options: JobOptions): WireOptions {
  const { attempts, priority, backoffFromMs, backoffToMs, keepCompletedMs, keepFailedMs } = options;
  return {
    attempts,
    priority,
    backoffFromMs: BigInt(backoffFromMs),
    backoffToMs: BigInt(backoffToMs),
    failWhenExhausted: options.failsWhenExhausted,
    keepCompletedMs: keepCompletedMs < 0 ? undefined : BigInt(keepCompletedMs),
    keepFailedMs: keepFailedMs < 0 ? undefined : BigInt(keepFailedMs),
    edition: options.edition || undefined,
  };
}
