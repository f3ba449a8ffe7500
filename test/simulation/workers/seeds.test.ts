/** Random worker programs keep the rules of an attempt under random faults, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

const SEEDS = 300;

testNewSeeds('workers', SEEDS, runSeed, (outcomes) =>
  expect(outcomes.reduce((sum, { stopped }) => sum + stopped, 0)).toBeGreaterThan(SEEDS / 4),
);

testEvent('a stream without jobs does not keep the trial of a half-open circuit', 352, runSeed, ({ story }) =>
  story.some((line) => line.includes('the circuit is half')),
);

testEvent('the late end of an abandoned handler does not stop the next delivery', 1171, runSeed, ({ abandoned }) => abandoned > 0);

testPlantedBugs(plantedBugs, runPlanted, { seedsMax: 1_000 });
