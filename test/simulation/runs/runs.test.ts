/** Jobs, ids and schedules agree with their model, and planted bugs are found. The nightly search of seeds runs all stages. */
import { expect } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { testEvent, testNewSeeds, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { growth } from './walk-stages.ts';
import { runSeed } from './world.ts';

testNewSeeds('runs', 1, runSeed, ([run]) => expect(run?.marks?.delivered).toBeGreaterThan(0));

testPlantedBugs(plantedBugs, runPlanted);

testEvent('chains go on when partitions are added', 1, (seed) => growth(createSeededRandom(seed)), 'additions');
