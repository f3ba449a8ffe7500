/** The exemptions of a fleet cover their own case, and nothing beside it. */
import { expect, test } from 'vitest';
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { fleetExemptions } from './lease-exemptions.ts';
import { createFleet } from './stages.ts';

const KEY = wireKey(1, 7);

/** The world stands at the time 0. */
test.each([
  ['a cut of its proxy from its cluster', true, 'mail', ['p0', 'c0'], -20_000, Infinity],
  ['a cut that has just ended', true, 'mail', ['p0', 'c0'], -20_000, -1_000],
  ['a cut that has ended long ago', false, 'mail', ['p0', 'c0'], -20_000, -6_000],
  ['a cut after the poll', false, 'mail', ['p0', 'c0'], -9_000, Infinity],
  ['a cut of another proxy', false, 'mail', ['p1', 'c0'], -20_000, Infinity],
  ['a cut from another cluster', false, 'mail', ['p0', 'c1'], -20_000, Infinity],
  ['a poll for another type', false, 'other', ['p0', 'c0'], -20_000, Infinity],
])('a run shows as running after %s: covered is %s', (_name, isCovered, type, hosts, fromMs, untilMs) => {
  const actors = createFleet(createSeededRandom(1));
  const exemptions = fleetExemptions(actors);
  exemptions.polled?.(type, 'p0', { fromMs: -10_100, untilMs: -10_000 });
  actors.faults.outages.push({ hosts, fromMs, untilMs });
  expect(exemptions.coversStaleOffer?.('mail', KEY)).toBe(isCovered);
});
