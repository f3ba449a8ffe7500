/**
 * Random handlers with durable steps give the result of ordinary code, and no confirmed step runs twice. Each commit takes new
 * seeds. SEEDS=n runs n of them, and FROM=n starts at that one.
 */
import { JournalState } from '@millrace/proto/v1/journal';
import { expect, test } from 'vitest';
import { JOURNAL_HEADER, Journal } from '../../../workers/src/steps/journal.ts';
import { Replay } from '../../../workers/src/steps/replay.ts';
import { newSeed } from '../../new-seed.ts';
import { method, type PlantedMember, withMember } from '../planted-member.ts';
import { runSeed } from './world.ts';

const count = Number(process.env['SEEDS'] ?? 40);
const from = Number(process.env['FROM'] ?? newSeed());
/** A planted bug must be found within so many seeds. */
const SEARCH_SEEDS_MAX = 150;

test(`${count} handlers from the seed ${from} agree with ordinary code`, { timeout: 60_000 + count * 1_000 }, async () => {
  const totals: Record<string, number> = {};
  const failures: string[] = [];
  for (let seed = from; seed < from + count; seed++) {
    const { failure, counts } = await runSeed(seed);
    if (failure !== '') failures.push(`FROM=${seed} SEEDS=1: ${failure}`);
    for (const [name, times] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + times;
  }
  console.info(`Handlers from the seed ${from}: ${JSON.stringify(totals)}`);
  if (failures.length > 0) expect.fail(`${failures.length} failed:\n${failures.slice(0, 5).join('\n')}`);
  if (count >= 40) expect(Object.keys(totals)).toEqual(expect.arrayContaining(['parked', 'moved', 'worker killed', 'leaders killed']));
});

/** The worker reads another journal from the header than the broker has written. */
function misreading(change: (settled: JournalState['settled']) => JournalState['settled']): PlantedMember {
  return method(Journal.prototype, 'merge', (sound, headersJson) => {
    const state = JournalState.decode(Buffer.from(JSON.parse(headersJson)[JOURNAL_HEADER] ?? '', 'base64'));
    const bytes = JournalState.encode({ ...state, settled: change(state.settled) }).finish();
    sound(JSON.stringify({ [JOURNAL_HEADER]: Buffer.from(bytes).toString('base64') }));
  });
}

test.each<[string, RegExp, PlantedMember]>([
  ['a replay hands results over in another order', /that of ordinary code/, misreading((settled) => settled.toReversed())],
  ['a replay lacks the last entry', /confirmed step .* runs again/, misreading((settled) => settled.slice(0, -1))],
  [
    'a handler acts on a caught failure that a replay sees later',
    /that of ordinary code/,
    method(Replay.prototype, 'agreesWithJournal', () => true),
  ],
])('finds a planted bug: %s', async (_name, breaks, member) => {
  let failure = '';
  for (let seed = 1; seed <= SEARCH_SEEDS_MAX && !breaks.test(failure); seed++)
    ({ failure } = await withMember(member, () => runSeed(seed)));
  expect(failure).toMatch(breaks);
});
