/** Runs clusters whose members change their builds. The invariants hold, and each planted bug is found. */
import { expect } from 'vitest';
import { testEvent, testNewSeeds, testPlantedBugs, testScenarios } from '../seed-tests.ts';
import { MISTAKES } from './operator.ts';
import { CLOCK_BEHIND, plantedBugs, runPlanted, runSound } from './planted-bugs.ts';
import { runSeed } from './world.ts';

testNewSeeds('upgrades', 1, runSeed, ([run]) => expect(run?.marks?.answers).toBeGreaterThan(0));

testEvent(
  'an upgrade ends well although the operator makes every mistake',
  1,
  (seed) => runSeed(seed, { brokers: 3, route: 'forward', mistakes: MISTAKES }),
  ({ marks = {} }) => (marks.answers ?? 0) > 5 && MISTAKES.every((mistake) => `mistake.${mistake}` in marks),
);

// Few seeds lose the power while a clock is behind.
testEvent(
  'an upgrade ends well although the power fails while a clock is behind',
  1,
  (seed) => runSeed(seed, CLOCK_BEHIND),
  'mistake.wrongClock',
);

testPlantedBugs(plantedBugs, runPlanted);

testScenarios(plantedBugs, runSound);
