/** Applies a task's `attempts` and `backoff` to the failures that name no retries or wait of their own. */
import { checkNames, exponentialBackoffMs } from '@millrace/client/internal';
import type { Work } from '../interceptors/compose.ts';
import type { Outcome } from '../job/outcome.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import type { Timing } from '../time/timing.ts';

interface Policy {
  readonly attempts?: number;
  readonly backoff?: { readonly from?: Duration; readonly to?: Duration };
}

/** The defaults and the jitter are those of an enqueued job. */
const FROM_MS = 1_000;
const TO_MS = 3_600_000;
const JITTER = 0.25;

/**
 * Wraps the work on a job, outside all interceptors: `retry()` skips failures that already have retries or a backoff, so they must be
 * filled in afterwards. Throws for invalid options.
 */
export function withAttempts(work: Work, type: string, { attempts, backoff }: Policy, timing: Timing): Work {
  if (attempts === undefined && backoff === undefined) return work;
  if (attempts !== undefined && !(Number.isInteger(attempts) && attempts >= 1))
    throw new RangeError(`Expected attempts of the task '${type}' to be a whole number from 1, but got ${attempts}`);
  const waitMs = backoff === undefined ? undefined : readBackoff(type, backoff, timing);
  return (job, ctx, scope) => {
    // Only ever lower the retries, because the broker counts an attempt only when they fall. `deadLetter` reads the lowered number.
    Object.assign(job, { retries: Math.min(job.retries, attempts ?? job.retries) });
    const apply = (end: Outcome): Outcome =>
      end.kind === 'fail' ? { ...end, retries: end.retries ?? job.retries - 1, backoff: end.backoff ?? waitMs?.(job.attempt ?? 1) } : end;
    const result = work(job, ctx, scope);
    return result instanceof Promise ? result.then(apply) : apply(result);
  };
}

function readBackoff(type: string, backoff: NonNullable<Policy['backoff']>, timing: Timing): (attempt: number) => number {
  const name = `backoff of the task '${type}'`;
  const problem = `Expected ${name} to be like { from: '1s', to: '1h' }, with from <= to, but got ${JSON.stringify(backoff)}`;
  if (typeof backoff !== 'object' || backoff === null) throw new RangeError(problem);
  checkNames(name, backoff, { from: true, to: true });
  const firstMs = durationMs(backoff.from ?? Math.min(FROM_MS, durationMs(backoff.to ?? TO_MS)));
  const maxMs = durationMs(backoff.to ?? Math.max(firstMs, TO_MS));
  if (firstMs > maxMs) throw new RangeError(problem);
  return (attempt) => Math.round(exponentialBackoffMs({ firstMs: firstMs * (1 + JITTER * timing.random()), maxMs }, attempt - 1));
}
