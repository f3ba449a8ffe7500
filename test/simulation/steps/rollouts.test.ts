/** Orders go through rollouts with the effects of ordinary code, and known faults are found. */
import { expect } from 'vitest';
import { testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './rollout-bugs.ts';
import { runSeed } from './rollout-world.ts';

const SEEDS = 8;

testNewSeeds('rollouts', SEEDS, runSeed, async ([outcome], first) => expect((await runSeed(first)).hash).toBe(outcome?.hash));
testPlantedBugs(plantedBugs, runPlanted);
