/**
 * Random handlers with durable steps give the result of ordinary code, and no confirmed step runs twice.
 * SEEDS=n runs n seeds, and FROM=n starts at that one.
 */
import { expect, test } from 'vitest';
import { FIRST_SEED } from '../seed-tests.ts';
import { plantedBugs, runPlanted } from './planted-bugs.ts';
import { runSeed } from './world.ts';

const count = Number(process.env['SEEDS'] ?? 40);
const from = Number(process.env['FROM'] ?? FIRST_SEED);
/** A planted bug must be found within so many seeds. */
const SEARCH_SEEDS_MAX = 150;

test(`${count} handlers from the seed ${from} agree with ordinary code`, { timeout: 60_000 + count * 1_000 }, async () => {
  const totals: Record<string, number> = {};
  const failures: string[] = [];
  for (let seed = from; seed < from + count; seed++) {
    const { failure, marks = {} } = await runSeed(seed);
    if (failure !== '') failures.push(`FROM=${seed} SEEDS=1: ${failure}`);
    for (const [name, times] of Object.entries(marks)) totals[name] = (totals[name] ?? 0) + times;
  }
  console.info(`Handlers from the seed ${from}: ${JSON.stringify(totals)}`);
  if (failures.length > 0) expect.fail(`${failures.length} failed:\n${failures.slice(0, 5).join('\n')}`);
  if (count >= 40) expect(Object.keys(totals)).toEqual(expect.arrayContaining(['parked', 'moved', 'worker killed', 'leaders killed']));
});

test.each(plantedBugs.map((bug) => [bug.name, bug] as const))('finds a planted bug: %s', async (_name, bug) => {
  const { breaks } = bug;
  let failure = '';
  for (let seed = 1; seed <= SEARCH_SEEDS_MAX && !breaks.test(failure); seed++) ({ failure } = await runPlanted(bug, seed));
  expect(failure).toMatch(breaks);
});
