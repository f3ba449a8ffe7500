/** How the shared backoff grows, and where it stops. */
import { expect, test } from 'vitest';
import { exponentialBackoffMs } from './backoff.ts';

test.each([
  [{ firstMs: 100, maxMs: 500 }, [100, 200, 400, 500]],
  [{ firstMs: 100, maxMs: 5_000, factor: 4 }, [100, 400, 1_600, 5_000]],
  [{ firstMs: 0, maxMs: 500 }, [0, 0, 0, 0]],
])('the waits of %o, also when the power overflows', (backoff, waits) => {
  expect([0, 1, 2, 5_000].map((retry) => exponentialBackoffMs(backoff, retry))).toEqual(waits);
});
