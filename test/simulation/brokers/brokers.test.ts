/** Runs the brokers of a cluster with clients and faults. Everything that was answered is there, and planted bugs are found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { CALM } from '../world/faults.ts';
import { plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds(
  'brokers',
  1,
  (seed) => runSeed(seed, { isLong: false }),
  ([run]) => expect(run?.marks?.commands).toBeGreaterThan(0),
);

testEvent(
  'answered work survives while processes die often and partitions are added',
  2,
  (seed) => runSeed(seed, { killShare: 0.03, added: 1, commandsMax: 1 }),
  ({ marks: { acknowledged = 0, crashes = 0, additions = 0 } = {} }) => acknowledged > 20 && crashes * additions > 0,
);

testEvent(
  'a leader whose clock is ahead ends leases early by no more than that, and has warned',
  2,
  (seed) =>
    runSeed(seed, { ...CALM, brokers: 3, added: 0, commandsMax: 4 }, 'a broker whose clock is ahead takes over while workers have jobs'),
  ({ marks = {}, story }) =>
    (marks['exempt.leaderAhead'] ?? 0) > 0 && story.some((line) => / 0: the clock of this broker is 4.0 s ahead/.test(line)),
);

testPlantedBugs(plantedBugs, runPlanted);

testScenarios(plantedBugs, runSound);
