/** The delay of a history grows only while nobody can notice it. */
import { expect, test } from 'vitest';
import { CollectionDelay, UNREAD_DELAY_MS_MAX } from './collection-delay.ts';

function open(mayGrow = true) {
  const time = { ms: 0 };
  const delay = new CollectionDelay({ bytes: 4_000, delayMs: 200 }, mayGrow, { nowMs: () => time.ms, monotonicMs: () => time.ms });
  const rounds = (count: number, bytes = 100): number[] => Array.from({ length: count }, () => delay.next(bytes, 0));
  return { time, delay, rounds };
}

test('it grows while records keep coming, and begins anew after a pause', () => {
  const { delay, rounds } = open();
  expect(rounds(5)).toEqual([400, 800, 1_600, UNREAD_DELAY_MS_MAX, UNREAD_DELAY_MS_MAX]);
  expect(delay.next(100, 200)).toBe(200);
});

test('it does not collect more than a batch', () => {
  const { delay, rounds } = open();
  rounds(5);
  expect([delay.next(6_000, 0), delay.next(3_000, 0), delay.next(90_000, 0)]).toEqual([1_000, 1_000, 200]);
});

test('other exporters keep their delay', () => {
  const { delay, rounds } = open(false);
  expect(rounds(2)).toEqual([200, 200]);
  expect(delay.read(7)).toBeUndefined();
});

test('readers wait for what was held back, for a limited time, and keep the delay short', () => {
  const { time, delay, rounds } = open();
  rounds(3);
  expect(delay.read(7)).toEqual({ position: 7, waitMs: 1_000 });
  time.ms = 400;
  expect(delay.read(9)).toEqual({ position: 7, waitMs: 600 });
  time.ms = 1_000;
  expect(delay.read(9)).toBeUndefined();
  expect(rounds(2)).toEqual([200, 200]);
  time.ms = 2_000;
  expect(rounds(2)).toEqual([400, 800]);
});
