/** Runs clusters with foreign volumes, old copies and wrong clocks. The invariants hold, and each finds its planted bug. */
import { describe, expect, it } from 'vitest';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed, STORY_NAMES } from './world.ts';

/** One of so many seeds must show a planted bug. Any change of the brokers moves the draws of a seed. */
const PLANTED_SEEDS_MAX = 60;
const timeout = 300_000;

describe('a simulated cluster in operation', () => {
  it.each(STORY_NAMES)('keeps all invariants: %s', { timeout }, async (name) => {
    const { failure, acknowledged, story } = await runSeed(1, name);
    expect(failure, story.slice(-20).join('\n')).toBe('');
    expect(acknowledged).toBeGreaterThan(2);
  });

  it.each([
    [47, 'a foreign folder gets its identity from a broker that cannot tell'],
    [630, 'a foreign folder asks for the vote of a broker that cannot tell'],
    [795, 'a foreign folder has other terms than the cluster'],
    [256, 'a gateway gossips about the leaders of the earlier cluster'],
  ])('keeps all invariants with seed %i: %s', { timeout }, async (seed) => {
    expect((await runSeed(seed)).failure).toBe('');
  });

  it.each(plantedBugs)('breaks "$invariant" with the planted bug: $name', { timeout }, async (bug) => {
    let failure = '';
    for (let seed = bug.seed; failure === '' && seed < bug.seed + PLANTED_SEEDS_MAX; seed++) ({ failure } = await runPlanted(bug, seed));
    expect(failure).toContain(bug.invariant);
  });
});
