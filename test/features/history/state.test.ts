/**
 * After any commands, the history says what the state of the engine says: with random models, and with user tasks
 * in nested calls that are corrected, denied and migrated.
 *
 * SEEDS=n runs n seeds, FROM=n starts at another one.
 */
import { expect, test } from 'vitest';
import { BatchWriter } from '../../../broker/src/core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { SqlDatabase } from '../../../broker/src/shell/downstream/read-model/database.ts';
import { ReadModelWriter } from '../../../broker/src/shell/downstream/read-model/read-model-writer.ts';
import type { Tamper } from '../../scenarios/driver/checked-engine.ts';
import { chance } from '../../simulation/fuzz/choice.ts';
import { directReadModel } from './direct-read-model.ts';
import { openPlay, type PlayKind, playCommand } from './random-play.ts';
import { factsOfHistory, factsOfState } from './state-comparison.ts';

const { SEEDS = '2', FROM = '1' } = process.env;
const seeds = Array.from({ length: Number(SEEDS) }, (_, index) => Number(FROM) + index);
/** Seeds that once failed: a job that fails after its uncaught error was resolved; a message that arrives at once. */
const KEPT = [22, 52];
const COMMANDS = { tasks: 100, random: 40 };

/** Returns the first differences. `tamper` changes what the history gets. */
async function differencesOf(kind: PlayKind, seed: number, tamper: Tamper = (record) => record): Promise<readonly string[]> {
  const play = await openPlay(kind, seed);
  const { broker, random } = play;
  const database = new SqlDatabase(':memory:');
  const writer = await ReadModelWriter.open(database, 1);
  const readModel = directReadModel(new Map([[1, database]]));
  let batch = new BatchWriter();
  let differences: readonly string[] = [];
  for (let left = COMMANDS[kind]; left > 0 && differences.length === 0; left--) {
    const records = await playCommand(play, kind);
    for (const record of records.flatMap((one) => tamper(one) ?? [])) batch.add(record, '');
    // Rows are changed within their transaction, or in a later one.
    if (left > 1 && chance(random, 0.6)) continue;
    const expected = broker.engines.flatMap(({ engine }) => factsOfState(engine.state));
    const range = { firstPosition: (writer?.position ?? 0) + 1, lastPosition: (writer?.position ?? 0) + 1, term: 1 };
    await writer?.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(batch.take()), start: 0 }] });
    batch = new BatchWriter();
    const found = await factsOfHistory(readModel);
    const only = (who: string, own: readonly string[], others: readonly string[]) =>
      own.filter((one) => !others.includes(one)).map((one) => `${who}: ${one}`);
    differences = [...only('engine', expected, found), ...only('history', found, expected)];
  }
  await database.close();
  return differences;
}

test.each(seeds)('user tasks in nested calls, seed %i', async (seed) => expect(await differencesOf('tasks', seed)).toEqual([]));
test.each([...KEPT, ...seeds])('a random model, seed %i', async (seed) => expect(await differencesOf('random', seed)).toEqual([]));

const changed = (record: AnyRecord, value: object): AnyRecord => ({ ...record, value: { ...record.value, ...value } }) as AnyRecord;

test.each<readonly [string, Tamper]>([
  ['a correction counts at once', (one) => (one.intent === 'CORRECTED' ? { ...one, intent: 'UPDATED' } : one)],
  ['a denial is missed', (one) => (one.intent.endsWith('_DENIED') ? undefined : one)],
  ['a task stays in the old version', (one) => (one.valueType === 'USER_TASK' && one.intent === 'MIGRATED' ? undefined : one)],
  [
    'a date with a zone name is lost',
    (one) => (one.valueType === 'USER_TASK' && one.value.dueDate.includes('[') ? changed(one, { dueDate: '' }) : one),
  ],
  [
    'callers do not know of an incident',
    (one) => (one.valueType === 'INCIDENT' ? changed(one, { elementInstancePath: one.value.elementInstancePath.slice(-1) }) : one),
  ],
])('a planted bug is found: %s', async (_what, tamper) => {
  let differences: readonly string[] = [];
  for (let seed = 1; seed <= 20 && differences.length === 0; seed++) differences = await differencesOf('tasks', seed, tamper);
  expect(differences).not.toEqual([]);
});
