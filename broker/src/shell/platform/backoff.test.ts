/** The pauses of a back-off. */
import { expect, it } from 'vitest';
import { Backoff } from './backoff.ts';
import { createSeededRandom } from './random.ts';

const LIMITS = { firstMs: 100, maxMs: 500 };
const pausesOf = (backoff: Backoff, count: number): number[] => Array.from({ length: count }, () => backoff.nextMs());

it.each([
  [0, [50, 100, 200, 250, 250]],
  [0.999_999, [100, 200, 400, 500, 500]],
])('doubles up to its limit, with the random number %d', (fraction, pauses) => {
  expect(pausesOf(new Backoff(LIMITS, { fraction: () => fraction }), 5)).toEqual(pauses);
});

it('stays within its limit after any number of failures, and begins again after a success', () => {
  const backoff = new Backoff(LIMITS, createSeededRandom(1));
  const late = pausesOf(backoff, 2000).slice(3);
  expect(late.every((pauseMs) => pauseMs >= 250 && pauseMs <= 500)).toBe(true);
  expect(new Set(late).size).toBeGreaterThan(100);
  expect(backoff.isAtMax).toBe(true);
  backoff.reset();
  expect(backoff.isAtMax).toBe(false);
  expect(backoff.nextMs()).toBeLessThanOrEqual(100);
});
