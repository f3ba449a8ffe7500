/**
 * Clusters of members under faults: what membership promises holds, the same seed gives the same
 * run, and bugs that were put in are found.
 */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { type Outcome, runSeed } from './world.ts';

const outcomes = new Map<number, Outcome>();

/** The outcome of a seed without planted bugs; each is computed once. */
function outcomeOf(seed: number): Outcome {
  const known = outcomes.get(seed) ?? runSeed(seed);
  outcomes.set(seed, known);
  return known;
}

testNewSeeds('membership', 4, runSeed, (first) => expect(first.map(({ seed }) => runSeed(seed))).toEqual(first));

testEvent('members agree again after crashes and false deaths', 1, outcomeOf, ({ crashes, falseDeaths }) => crashes * falseDeaths > 0);

testEvent('a restart that an earlier life has left pending revives no member', 22, outcomeOf, ({ staleRestarts }) => staleRestarts > 0);

testPlantedBugs(plantedBugs, runPlanted, { seedsMax: 200, found: (_, seed) => expect(outcomeOf(seed).failure).toBe('') });
