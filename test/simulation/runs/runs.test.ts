/** Jobs, ids and schedules agree with their model, and planted bugs are found. The nightly search of seeds runs all stages. */
import { testEvent, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testEvent('runs and schedules keep their promises while they move', 1, (seed) => runSeed(seed, 'fleet'), 'deliveredAfterMove');

testPlantedBugs(plantedBugs, runPlanted);
