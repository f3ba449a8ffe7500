/** Tests where keys and positions go on after a restore. */
import { expect, test } from 'vitest';
import { jumpFrom } from './jump.ts';

const NOON = Date.UTC(2027, 0, 1, 12);
const at = (nowMs: number, newestMs = NOON) => ({ nowMs, newestMs });

test('a restore leaves room for what the lost time may have used', () => {
  expect(jumpFrom(5_000, at(NOON))).toBeGreaterThan(5_000 + 2 ** 36);
});

test('a later restore is ahead of all earlier ones, whichever timeline it is made from', () => {
  const first = jumpFrom(5_000, at(NOON));
  const ofFirst = jumpFrom(first + 100_000, at(NOON + 1_000, NOON + 1_000));
  const ofOriginal = jumpFrom(5_000, at(NOON + 2_000));
  expect(ofFirst).toBeGreaterThan(first + 1_000_000);
  expect(ofOriginal).toBeGreaterThan(ofFirst + 1_000_000);
});

test.each([0, NOON - 3_600_000, NOON + 1_000])('a clock that is behind the archive (%i) does not lead back', (nowMs) => {
  const highest = jumpFrom(0, at(NOON));
  expect(jumpFrom(highest, at(nowMs, NOON + 60_000))).toBeGreaterThanOrEqual(highest + 2 ** 36);
});

test('a clock in the far future does not use up all keys', () => {
  expect(() => jumpFrom(0, at(Date.UTC(2100, 0)))).toThrow('correct the clock');
});
