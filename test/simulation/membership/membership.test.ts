/**
 * Clusters of members under faults: what membership promises holds, the same seed gives the same
 * run, and bugs that were put in are found.
 */

import { describe, expect, it } from 'vitest';
import { Membership } from '../../../broker/src/core/membership/membership.ts';
import { BROKEN_PROMISE } from '../broken-promise.ts';
import { loadPlantedCore } from '../planted-core.ts';
import { plantedBugs } from './planted-bugs.ts';
import { type Outcome, runSeed } from './world.ts';

/** Seeds of the short form; `npm run simulate -- --core membership` runs any number. */
const SEEDS = 7;

const outcomes = new Map<number, Outcome>();

/** The outcome of a seed without planted bugs; each is computed once. */
function outcomeOf(seed: number): Outcome {
  const known = outcomes.get(seed) ?? runSeed(seed, Membership);
  outcomes.set(seed, known);
  return known;
}

describe('a simulated cluster', () => {
  it('keeps all promises, and the same seed gives the same run', () => {
    const first = Array.from({ length: SEEDS }, (_, index) => outcomeOf(index + 1));
    expect(first.filter(({ failure }) => failure !== '')).toEqual([]);
    expect(first.map(({ seed }) => runSeed(seed, Membership))).toEqual(first);
    for (const count of ['crashes', 'falseDeaths'] as const) {
      expect(first.reduce((sum, outcome) => sum + outcome[count], 0)).toBeGreaterThan(SEEDS);
    }
  });

  it('does not revive a member with a restart that an earlier life has left pending', () => {
    expect(outcomeOf(22).failure).toBe('');
  });

  it.each(plantedBugs)('finds the planted bug: $name', async (bug) => {
    const planted = await loadPlantedCore<{ readonly Membership: typeof Membership }>('membership', bug);
    expect(runSeed(bug.seed, planted.Membership).failure).toMatch(BROKEN_PROMISE);
    expect(outcomeOf(bug.seed).failure).toBe('');
  });
});
