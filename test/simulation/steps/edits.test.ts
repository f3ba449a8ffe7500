/** Handlers that are edited between their replays have no wrong effect. SEEDS=n runs n seeds, and FROM=n starts at that one. */
import { expect, test } from 'vitest';
import { withMember } from '../planted-member.ts';
import { FIRST_SEED } from '../seed-tests.ts';
import { runEditedSeed } from './edited-world.ts';
import { editBugs } from './planted-bugs.ts';

const count = Number(process.env['SEEDS'] ?? 40);
const from = Number(process.env['FROM'] ?? FIRST_SEED);
/** A planted bug must be found within so many seeds. */
const SEARCH_SEEDS_MAX = 400;

test('edited handlers act as ordinary code, or stop with a cause', { timeout: 120_000 + count * 1_000 }, async () => {
  const totals: Record<string, number> = {};
  const failures: string[] = [];
  for (let seed = from; seed < from + count; seed++) {
    const { failure, marks = {} } = await runEditedSeed(seed);
    if (failure !== '') failures.push(`FROM=${seed} SEEDS=1: ${failure}`);
    for (const name in marks) totals[name] = (totals[name] ?? 0) + 1;
  }
  console.info(`${count} edited handlers from the seed ${from}: ${JSON.stringify(totals)}`);
  if (failures.length > 0) expect.fail(`${failures.length} failed:\n${failures.slice(0, 10).join('\n')}`);
  if (count >= 40) expect(Object.keys(totals)).toEqual(expect.arrayContaining(['completed', 'stopped']));
});

test.each(editBugs.map((bug) => [bug.name, bug] as const))('finds a planted bug: %s', { timeout: 300_000 }, async (_name, bug) => {
  let failure = '';
  for (let seed = bug.from; seed < bug.from + SEARCH_SEEDS_MAX && !bug.breaks.test(failure); seed++)
    ({ failure } = await withMember(bug.member, () => runEditedSeed(seed)));
  expect(failure).toMatch(bug.breaks);
});
