/**
 * Runs groups of Raft nodes with faults. The guarantees of Raft hold, the same seed gives the same
 * run, and planted bugs are found.
 */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

const SEEDS = 12;

testNewSeeds('raft', SEEDS, runSeed, (outcomes) => {
  expect(outcomes.map(({ seed }) => runSeed(seed))).toEqual(outcomes);
  for (const count of ['commits', 'elections', 'crashes'] as const)
    expect(outcomes.reduce((sum, outcome) => sum + outcome[count], 0)).toBeGreaterThan(SEEDS);
});

testEvent('a member that joined last has the time to catch up', 7078, runSeed, ({ virtualMs }) => virtualMs > 150_000);

testPlantedBugs(plantedBugs, runPlanted, { seedsMax: 1_000, found: (_, seed) => expect(runSeed(seed).failure).toBe('') });
