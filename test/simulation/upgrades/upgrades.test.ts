/** Runs clusters whose members change their builds. The invariants hold, and each planted bug is found. */
import { describe, expect, it } from 'vitest';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

/** One of so many seeds must show a planted bug. Any change of the brokers moves the draws of a seed. */
const PLANTED_SEEDS_MAX = 60;
const timeout = 600_000;

describe('a simulated cluster with mixed builds', () => {
  it.each([3, 11])('keeps all invariants (seed %i)', { timeout }, async (seed) => {
    const { failure, answers, story } = await runSeed(seed);
    expect(failure, story.slice(-20).join('\n')).toBe('');
    expect(answers).toBeGreaterThan(5);
  });

  it.each(plantedBugs)('breaks "$invariant" with the planted bug: $name', { timeout }, async (bug) => {
    let failure = '';
    for (let seed = bug.seed; failure === '' && seed < bug.seed + PLANTED_SEEDS_MAX; seed++) ({ failure } = await runPlanted(bug, seed));
    expect(failure).toContain(bug.invariant);
  });
});
