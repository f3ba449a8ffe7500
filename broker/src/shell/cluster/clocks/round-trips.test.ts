/** When the distance between brokers gets a warning. */
import { expect, test } from 'vitest';
import { RoundTrips } from './round-trips.ts';

test.each([
  ['a long line', 1, [150, 180], [expect.stringContaining('--election-timeout-ms to at least 750')]],
  ['a long line with a fitting time-out', 2, [150, 180], []],
  ['a busy neighbour', 1, [900, 900, 2], []],
])('%s', (_, timeoutFactor, times, expected) => {
  const warnings: string[] = [];
  const trips = new RoundTrips(timeoutFactor, { info: () => undefined, warn: (_, text) => warnings.push(text), error: () => undefined });
  for (let round = 0; round < 100; round++) for (const tookMs of times) trips.note(1, tookMs);
  expect(warnings).toEqual(expected);
});
