/** The forms of durations. */
import { expect, test } from 'vitest';
import { parseDurationMs, parseRequestDurationMs, parseRetentionMs } from './duration.ts';

test('a number with a unit', () => {
  expect(['30s', ' 10m ', '12h', '007d', '0h'].map((text) => parseDurationMs(text))).toEqual([30_000, 600_000, 43_200_000, 604_800_000, 0]);
  expect(['', '30', '0.5s', '-1s', '5ms', '1234567d', 'PT0.5S'].filter((text) => parseDurationMs(text) !== undefined)).toEqual([]);
  expect(['3m', '3h'].map((text) => parseRetentionMs(text))).toEqual([undefined, 10_800_000]);
});

test('ISO 8601 of a fixed length', () => {
  const iso = (text: string): number | undefined => parseRequestDurationMs(text);
  expect(['PT3H', 'P2W', 'P1DT1H1M1.5S', 'PT0S'].map(iso)).toEqual([10_800_000, 1_209_600_000, 90_061_500, 0]);
  expect(['P', 'PT', 'P1Y', 'P1M', 'P3H', 'P1DT', '-PT1H', `P${'9'.repeat(400)}D`].map(iso)).toEqual(Array(8).fill(undefined));
});

test.each(['120m', '120 m', 'PT3M', '30s', 'P3M'])(
  'a retention of %s is refused, because it would delete what was meant to stay',
  (text) => {
    expect(parseRetentionMs(text)).toBeUndefined();
  },
);
