/** The exponential backoff of all SDK packages. */

/** How the waits after failures in a row grow. */
export interface ExponentialBackoff {
  /** The first wait, in milliseconds. */
  readonly firstMs: number;
  /** The longest wait, in milliseconds. */
  readonly maxMs: number;
  /** Growth from one wait to the next. Default: 2. */
  readonly factor?: number;
}

/**
 * The wait before retry number `retry` (from 0), in milliseconds and without jitter.
 *
 * @example
 * exponentialBackoffMs({ firstMs: 100, maxMs: 5_000 }, 3); // 800
 */
export function exponentialBackoffMs({ firstMs, maxMs, factor = 2 }: ExponentialBackoff, retry: number): number {
  // The power overflows after many retries, and 0 times infinity is NaN.
  return Math.min(maxMs, firstMs === 0 ? 0 : firstMs * factor ** retry);
}
