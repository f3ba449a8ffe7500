/** Tests the ages of keys. */
import { expect, test } from 'vitest';
import { KeyTimes } from './key-times.ts';

test('ages stay within 10 ms or a few percent over hours of work with pauses', () => {
  let nowMs = 0;
  const times = new KeyTimes({ monotonicMs: () => nowMs });
  const issuedMs = Array.from({ length: 50_000 }, (_, key) => {
    nowMs += key % 5_000 === 0 ? 3_600_000 : 1 + (key % 23);
    times.issued(key);
    return nowMs;
  });
  const wrong = issuedMs.filter((atMs, key) => Math.abs(times.ageMs(key) - (nowMs - atMs)) > 10 + 0.05 * (nowMs - atMs));
  expect(wrong).toEqual([]);
  expect(times.ageMs(50_000)).toBe(0);
});
