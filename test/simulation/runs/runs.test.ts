/** Jobs, ids and schedules agree with their model, and planted bugs are found. The nightly search of seeds runs all stages. */
import { expect } from 'vitest';
import { testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('runs', 1, runSeed, ([run]) => expect(run?.marks?.delivered).toBeGreaterThan(0));

testPlantedBugs(plantedBugs, runPlanted);
