/** Runs the brokers of a cluster with clients and faults. Everything that was answered is there, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds(
  'brokers',
  1,
  (seed) => runSeed(seed, { isLong: false }),
  ([run]) => expect(run?.marks?.commands).toBeGreaterThan(0),
);

testEvent(
  'answered work survives while processes die often and partitions are added',
  2,
  (seed) => runSeed(seed, { killShare: 0.03, added: 1, commandsMax: 1 }),
  ({ marks: { acknowledged = 0, crashes = 0, additions = 0 } = {} }) => acknowledged > 20 && crashes * additions > 0,
);

testPlantedBugs(plantedBugs, runPlanted);

testScenarios(plantedBugs, runSound);
