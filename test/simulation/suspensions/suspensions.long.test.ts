/** Suspends and resumes in simulated clusters. All invariants hold, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('suspensions', 1, runSeed, async ([run], seed) => expect((await runSeed(seed)).hash).toBe(run?.hash));

testEvent('commands are held, and none is lost', 1, runSeed, 'held');

testPlantedBugs(plantedBugs, runPlanted);
