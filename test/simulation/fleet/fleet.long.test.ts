/** Runs simulated fleets. All invariants hold, a seed always goes the same way, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { CALM, plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('fleet', 3, runSeed, async ([outcome], first) => expect((await runSeed(first)).hash).toBe(outcome?.hash));

testEvent(
  'a job that dies with its broker waits for its lease',
  6,
  (seed) => runSeed(seed, { ...CALM, callRate: 20, cutRate: 3, brokerRate: 1.5, faultMsMax: 1_500, delayMsMax: 80 }),
  'exempt.jobNotSent.dying',
);

testPlantedBugs(plantedBugs, runPlanted);
