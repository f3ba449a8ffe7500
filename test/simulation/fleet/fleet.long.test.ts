/** Runs simulated fleets. All invariants hold, a seed always goes the same way, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { CALM, DIRECTED, plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('fleet', 3, runSeed, async ([outcome], first) => expect((await runSeed(first)).hash).toBe(outcome?.hash));

testEvent(
  'a job that dies with its broker waits for its lease',
  9,
  (seed) => runSeed(seed, { ...CALM, callRate: 20, cutRate: 3, brokerRate: 1.5, faultMsMax: 1_500, delayMsMax: 80 }),
  'exempt.jobNotSent.dying',
);

testEvent(
  'a job that is lost with a proxy waits for its lease',
  4,
  (seed) => runSeed(seed, { ...CALM, callRate: 20, cutRate: 1, proxyRate: 1.5, faultMsMax: 1_500, delayMsMax: 80 }),
  'exempt.jobNotSent.brokenFeed',
);

testEvent(
  'other clusters refuse the commands of a clone',
  1,
  (seed) => runSeed(seed, DIRECTED, 'the instances of a clone are canceled, and those of the original wait'),
  ({ story }) => story.some((line) => line.includes('clone: commands for another cluster wait: the sender is a clone')),
);

testPlantedBugs(plantedBugs, runPlanted);

testScenarios(plantedBugs, runSound);
