/** The edit checker accepts a stop in the words of any SDK, and only after an edit that needs a patch. */
import { expect, test } from 'vitest';
import { allowedStops, type EditedProgram } from './edited-program.ts';

const program: EditedProgram = {
  hasOldJournal: false,
  hasKeys: true,
  hasCheckpoints: false,
  edits: ['attempts', 'addition'],
  versions: [],
};

test.each([
  'guard the change with ctx.patched',
  'guard the change with worker.Patched',
  'keep the call with { deprecated: true }',
  'keep the call as worker.DeprecatePatch',
  'keep it with job.deprecatePatch',
])('a run may stop with the remedy: %s', (remedy) => {
  const isAllowed = (deployed: number): boolean => allowedStops(program, deployed).some((cause) => cause.test(remedy));
  expect([0, 1, 2].map(isAllowed)).toEqual([false, false, true]);
});
