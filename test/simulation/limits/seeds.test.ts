/** Limits hold under random faults, and planted bugs are found. */
import { expect, test } from 'vitest';
import { BROKEN_PROMISE } from '../broken-promise.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

const SEEDS = 6;
/** One of so many seeds must show a planted bug. */
const PLANTED_SEEDS_MAX = 30;
const timeout = 300_000;

test('no limit is exceeded, and all jobs end', { timeout }, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { failure, story, activations } = runSeed(seed);
    expect(failure, `seed ${seed}\n${story.join('\n')}`).toBe('');
    expect(activations).toBeGreaterThan(50);
  }
});

test.each(plantedBugs)('the planted bug is found: $name', { timeout }, async (bug) => {
  let failure = '';
  for (let seed = bug.seed; failure === '' && seed < bug.seed + PLANTED_SEEDS_MAX; seed++) ({ failure } = await runPlanted(bug, seed));
  expect(failure).toMatch(BROKEN_PROMISE);
});
