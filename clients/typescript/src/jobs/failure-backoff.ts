/** How long workers wait by default before a failed job is offered again. */
import type { Duration } from '../values/duration.ts';

/** By the retries that the job has left: 1, 2, 3 or more. */
const BACKOFFS: readonly Duration[] = ['2m', '10s', '1s'];

/**
 * The wait before a failed job is offered again, by the retries that it has left. With none there is no wait, but an
 * incident. It depends on the retries left, because another process may have made the earlier attempts. A service
 * that is down for two minutes costs no job its last retry.
 *
 * @example
 * await client.failJob({ jobKey, retries, message, backoff: failureBackoff(retries) });
 */
export function failureBackoff(retriesLeft: number): Duration {
  return retriesLeft <= 0 ? '0s' : (BACKOFFS[Math.min(retriesLeft, BACKOFFS.length) - 1] ?? '1s');
}
