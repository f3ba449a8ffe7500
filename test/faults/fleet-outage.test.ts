/** The time until new work is confirmed again is not that of the first lucky call. */
import { expect, test } from 'vitest';
import type { Create } from './fleet-load.ts';
import { recoveryMs } from './fleet-outage.ts';

const confirmed = (sentMs: number, atMs: number): Create => ({ sentMs, confirmed: { atMs, clusterId: 0 } });

test.each([
  ['no create fails', [confirmed(50, 60), confirmed(110, 120)], 20],
  ['one fails between two confirmed ones', [confirmed(110, 120), { sentMs: 700 }, confirmed(800, 810)], 710],
  ['one is confirmed only when the site returns', [confirmed(110, 120), confirmed(700, 5_100), confirmed(800, 810)], 710],
  ['they fail until the end', [confirmed(110, 120), { sentMs: 3_900 }, confirmed(4_900, 4_910)], Infinity],
])('%s', (_, creates, expected) => {
  expect(recoveryMs(creates, 100, 5_000)).toBe(expected);
});
