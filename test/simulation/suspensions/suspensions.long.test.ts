/** Suspends and resumes in simulated clusters. All invariants hold, and planted bugs are found. */
import { expect, test } from 'vitest';
import { withMember } from '../planted-member.ts';
import { plantedBugs } from './planted-bugs.ts';
import { runSeed } from './world.ts';

/** One of so many seeds must show a planted bug. Any change of the brokers moves the draws of a seed. */
const PLANTED_SEEDS_MAX = 20;
const timeout = 300_000;

test('nothing moves while it is suspended, and nothing is lost', { timeout }, async () => {
  let held = 0;
  for (const seed of [1, 2]) {
    const outcome = await runSeed(seed);
    expect(outcome.failure, outcome.story.slice(-20).join('\n')).toBe('');
    held += outcome.held;
  }
  expect(held).toBeGreaterThan(0);
});

test.each(plantedBugs)('the planted bug is found: $name', { timeout }, async ({ member, found, firstSeed = 1 }) => {
  let failure = '';
  for (let seed = firstSeed; !found.test(failure) && seed < firstSeed + PLANTED_SEEDS_MAX; seed++)
    ({ failure } = await withMember(member, () => runSeed(seed)));
  expect(failure).toMatch(found);
});
