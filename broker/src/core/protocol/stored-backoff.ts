/** Validates the retry backoff that is stored with a job, and so applies whichever worker reports the failure. */

/** The wait after a failure doubles from `fromMs` to `toMs`. */
export interface StoredBackoff {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Longest wait of a stored backoff: 365 days. */
const BACKOFF_MS_MAX = 365 * 24 * 3_600_000;

/** Why a job cannot have this backoff; undefined if it can. */
export function backoffProblem({ fromMs, toMs }: StoredBackoff): string | undefined {
  if (![fromMs, toMs].every((ms) => Number.isInteger(ms) && ms >= 1 && ms <= BACKOFF_MS_MAX))
    return `Expected a backoff with waits from 1 ms to 365 days, but it goes from ${fromMs} ms to ${toMs} ms`;
  return toMs < fromMs ? `Expected a backoff whose 'to' is at least its 'from' of ${fromMs} ms, but it is ${toMs} ms` : undefined;
}
