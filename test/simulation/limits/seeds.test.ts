/** Limits hold under random faults, and planted bugs are found. */
import { expect } from 'vitest';
import { testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('limits', 6, runSeed, (outcomes) => expect(Math.min(...outcomes.map(({ activations }) => activations))).toBeGreaterThan(50));

testPlantedBugs(plantedBugs, runPlanted);
