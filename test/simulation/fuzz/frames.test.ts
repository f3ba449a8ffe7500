/**
 * Random HTTP/2 traffic for the gateway. Valid traffic must be answered completely and within the
 * windows. Broken traffic must not cause an internal error or leave anything behind.
 *
 * SEEDS=n runs n seeds of each kind, FROM=n starts at another one, MINUTES=n goes on for so long.
 */
import { expect, test } from 'vitest';
import { playFrames } from './play-frames.ts';

const STEPS = 40;
const SEEDS_DEFAULT = 60;
const from = Number(process.env['FROM'] ?? 1);
const minutes = Number(process.env['MINUTES'] ?? 0);
const seeds = minutes > 0 ? Number.POSITIVE_INFINITY : Number(process.env['SEEDS'] ?? SEEDS_DEFAULT);

test('seed 263700: a wrong message ends a call, and the same frame has the beginning of a large one', async () => {
  expect(await playFrames(263_700, true, STEPS)).toEqual([]);
});

test.each([
  ['valid', false],
  ['broken', true],
])('%s traffic', { timeout: 120_000 + minutes * 60_000 }, async (_, isBroken) => {
  const endMs = minutes > 0 ? performance.now() + (minutes * 60_000) / 2 : Number.POSITIVE_INFINITY;
  for (let seed = from; seed < from + seeds && performance.now() < endMs; seed++) {
    const faults = await playFrames(seed, isBroken, STEPS);
    if (faults.length > 0) expect.fail(`seed ${seed}\n${faults.join('\n')}`);
  }
});
