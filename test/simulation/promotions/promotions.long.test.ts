/** Promotes standbys in simulated fleets. All invariants hold, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { BUSY, plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('promotions', 3, runSeed, (outcomes) =>
  expect(outcomes.map(({ marks }) => (marks?.planned ?? 0) + (marks?.forced ?? 0))).not.toContain(0),
);

// The former home must have passed on a deployment that its standby lacks, so that another cluster is forced.
testEvent(
  'a former home that still runs does not get the keys of its standby',
  1,
  (seed) => runSeed(seed, BUSY, 'isolated', 'the former home takes a deployment'),
  'forcedOthers',
);

testPlantedBugs(plantedBugs, runPlanted);

testScenarios(plantedBugs, runSound);
