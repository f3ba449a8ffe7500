/** Runs clusters with foreign volumes, old copies and wrong clocks. The invariants hold, and each finds its planted bug. */

import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed, STORY_NAMES } from './world.ts';

// Seeds take the stories in turn, so each is told once.
testNewSeeds('operations', STORY_NAMES.length, runSeed, (outcomes) => {
  for (const { marks } of outcomes) expect(marks?.acknowledged).toBeGreaterThan(2);
});

for (const [event, title] of [
  ['refusedBySome', 'a foreign folder is kept out although only some brokers can tell'],
  ['gatewayOfFormerCluster', 'a gateway that has known an earlier cluster serves the new one'],
] as const)
  testEvent(title, 1, (seed) => runSeed(seed, 'foreignVolumeAtUpgrade', { gateways: 1 }), event);

testPlantedBugs(plantedBugs, runPlanted);
