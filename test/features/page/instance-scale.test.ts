/** The time axis of a timeline. */
import { expect, test } from 'vitest';
import { longPauses, positionOf, scaleOf, ticksOf } from '../../../packages/page/src/views/instance-scale.ts';

const WEEKS_MS = 14 * 86_400_000;
const whole = { from: 0, to: WEEKS_MS + 10 };
const sleep = { from: 5, to: WEEKS_MS + 5 };
const steps = [
  { from: 0, to: 5 },
  { from: sleep.to, to: whole.to },
];

test('steps of milliseconds are visible beside a sleep of weeks', () => {
  const scale = scaleOf(whole, longPauses(whole, [...steps, sleep], steps));
  expect([0, 5, sleep.to, whole.to].map((ms) => positionOf(scale, ms).toFixed(2))).toEqual(['0.00', '0.42', '0.58', '1.00']);
  expect(ticksOf(scale, 0.1).map(({ offsetMs }) => offsetMs)).toEqual([0, 2, 4, 0, 2, 4]);
});

test('a time in which something runs keeps its scale', () => {
  expect(longPauses(whole, [...steps, sleep], [...steps, sleep])).toEqual([]);
  expect(ticksOf(scaleOf(whole, []), 0.3).map(({ offsetMs, unitMs }) => offsetMs / unitMs)).toEqual([0, 7]);
});
