/** Runs simulated fleets. All invariants hold, a seed always goes the same way, and planted bugs are found. */
import { expect, test } from 'vitest';
import { MOVING, plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

/** One of so many seeds must show a planted bug. Any change of brokers or proxies moves the draws of a seed. */
const PLANTED_SEEDS_MAX = 40;
const timeout = 600_000;

test('a fleet with faults and changes keeps its promises, the same way twice', { timeout }, async () => {
  const { failure, story, hash, faults, changes, instances, clusterMoves } = await runSeed(5);
  expect(failure, story.slice(-20).join('\n')).toBe('');
  expect(Math.min(faults, changes, instances, clusterMoves)).toBeGreaterThan(0);
  expect((await runSeed(5)).hash).toBe(hash);
});

test('without a shortcut, the seeds that find them pass', { timeout }, async () => {
  for (const seed of [1, 2]) expect((await runSeed(seed, MOVING)).failure).toBe('');
});

test.each(plantedBugs)('the planted bug is found: $name', { timeout }, async (bug) => {
  let failure = '';
  for (let seed = bug.seed; failure === '' && seed < bug.seed + PLANTED_SEEDS_MAX; seed++) ({ failure } = await runPlanted(bug, seed));
  expect(failure).toMatch(bug.breaks);
});
