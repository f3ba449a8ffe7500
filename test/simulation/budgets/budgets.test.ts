/** Clusters with small disks fill up and recover by themselves, and planted bugs are found. */
import { testEvent, testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted, SMALL_DISKS } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testEvent('full disks take work again after a restart', 1, (seed) => runSeed(seed, SMALL_DISKS), 'refused.disk');

testPlantedBugs(plantedBugs, runPlanted);
