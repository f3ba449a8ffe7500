/** Random fleets of workers keep their jobs moving, and planted bugs are found. */
import { expect } from 'vitest';
import { testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

const SEEDS = 20;

testNewSeeds('progress', SEEDS, runSeed, async ([outcome], first) => expect((await runSeed(first)).hash).toBe(outcome?.hash));
testScenarios(plantedBugs, runSound);
testPlantedBugs(plantedBugs, runPlanted);
