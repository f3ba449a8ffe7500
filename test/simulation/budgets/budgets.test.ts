/** Clusters with small disks fill up and recover by themselves, and planted bugs are found. */
import { expect, test } from 'vitest';
import { testPlantedBugs } from '../seed-tests.ts';
import { plantedBugs, runPlanted, SMALL_DISKS } from './planted-bugs.ts';
import { runSeed } from './world.ts';

test('full disks take work again after each restart', { timeout: 600_000 }, async () => {
  const { failure, marks } = await runSeed(1, SMALL_DISKS);
  expect(failure).toBe('');
  expect(marks?.['refused.disk']).toBeGreaterThan(0);
});

test('followers keep room for their stores in a burst that the leader has room for', { timeout: 600_000 }, async () => {
  expect((await runSeed(9_400_031)).failure).toBe('');
});

test('leaders that give out a backlog at once leave room for their followers', { timeout: 600_000 }, async () => {
  expect((await runSeed(1_028_166_257)).failure).toBe('');
});

test('a follower whose disk became full within a step catches up', { timeout: 600_000 }, async () => {
  expect((await runSeed(1_028_166_247)).failure).toBe('');
});

testPlantedBugs(plantedBugs, runPlanted);
