/**
 * `npm test [-- PATH ...]` prepares the clone and runs the unit tier, or the tests of all tiers below the paths.
 * The last line is "N passed, N failed".
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setUp } from '../build/set-up.mjs';
import { helpOf } from '../commands/choice.mjs';
import { root, run } from '../support/run.mjs';

const countsPath = join(root, '.cache', 'test-counts.json');

await setUp();
rmSync(countsPath, { force: true });
const reporters = ['--reporter=default', '--reporter=./tools/tests/count-tests.mjs'];
const given = process.argv.slice(2);
const chosen = given.length === 0 ? ['--project=unit*'] : given;
const { code } = await run(['node', 'node_modules/vitest/vitest.mjs', 'run', ...reporters, ...chosen], { show: true });
const counts = readCounts();
const isGood = code === 0 && counts.failed === 0 && counts.passed > 0;
if (counts.passed + counts.failed + counts.skipped === 0)
  console.error(`Expected a path with tests or one of these commands, but got ${given.join(' ')}.\n\n${helpOf('test')}`);
if (counts.skipped > 0) console.log(`${counts.skipped} not run`);
console.log(`${counts.passed} passed, ${isGood ? 0 : Math.max(1, counts.failed)} failed`);
process.exitCode = isGood ? 0 : code || 1;

/** A runner that ended without figures has failed. */
function readCounts() {
  try {
    return JSON.parse(readFileSync(countsPath, 'utf8'));
  } catch {
    return { passed: 0, failed: 1, skipped: 0 };
  }
}
