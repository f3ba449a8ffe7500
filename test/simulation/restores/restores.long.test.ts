/** Restores simulated clusters at random times. All invariants hold, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('restores', 1, runSeed, ([run]) => expect(run?.marks?.restores).toBeGreaterThan(0));

testEvent(
  'a cluster with differing clocks runs to its end after a rehearsal and its restore',
  1,
  (seed) => runSeed(seed, { skewMs: 1_500, restores: 1, isMetered: false, mistakes: ['rehearsal', 'formerClusterLate'] }),
  'mistake.formerClusterLate',
);

const SECOND_LAGS = { partitions: 2, storeFaultShare: 0.05, isMetered: false, refusedKeys: /partitions\/2\/log\// };

testEvent(
  'a partition that is restored without a record gets the messages of the others',
  280,
  (seed) => runSeed(seed, { ...SECOND_LAGS, restores: 1, mistakes: [], crashShare: 0 }),
  'emptyPartitions',
);

testPlantedBugs(plantedBugs, runPlanted);
