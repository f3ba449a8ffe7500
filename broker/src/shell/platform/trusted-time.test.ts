/** The time by which data may be deleted. */
import { expect, test } from 'vitest';
import { TrustedTime, trustedNowMs } from './trusted-time.ts';

const DAY_MS = 86_400_000;

test('in a cluster it is never later than the confirmed time, and there is none without one', () => {
  const trusted = new TrustedTime();
  const clock = { nowMs: () => 30 * DAY_MS, monotonicMs: () => 0 };
  expect(trustedNowMs(trusted.buffer, clock)).toBeUndefined();
  trusted.set(1_000.5);
  expect(trustedNowMs(trusted.buffer, clock)).toBe(1_000);
  trusted.set(undefined);
  expect(trustedNowMs(trusted.buffer, clock)).toBeUndefined();
});

test('a single broker believes a jump ahead after an hour', () => {
  let [passedMs, offsetMs] = [0, DAY_MS];
  const clock = { nowMs: () => passedMs + offsetMs, monotonicMs: () => passedMs };
  expect(trustedNowMs(undefined, clock)).toBe(DAY_MS);
  [passedMs, offsetMs] = [3_000_000, 30 * DAY_MS];
  expect(trustedNowMs(undefined, clock)).toBe(DAY_MS + 3_000_000);
  passedMs = 3_600_000;
  expect(trustedNowMs(undefined, clock)).toBe(clock.nowMs());
});
