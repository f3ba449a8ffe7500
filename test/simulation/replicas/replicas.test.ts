/** Runs the replicas of a partition with clients and faults. Everything that was answered is there, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('replicas', 1, runSeed, ([run]) => expect(run?.marks?.commands).toBeGreaterThan(0));

testEvent(
  'answered work survives crashes and new leaders',
  1,
  runSeed,
  ({ marks: { acknowledged = 0, crashes = 0, leaders = 0 } = {} }) => acknowledged > 10 && crashes > 0 && leaders > 1,
);

testPlantedBugs(plantedBugs, runPlanted);
