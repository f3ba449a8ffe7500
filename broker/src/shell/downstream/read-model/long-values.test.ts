/** A history that shares long values must answer like one that has just been opened, and keep no value without a variable. */

import { expect, onTestFinished, test } from 'vitest';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { LONG_VALUE_MIN } from './long-values.ts';
import { forget, HAS_VARIABLE_PACKS } from './meta.ts';
import { RECENT_VALUES_MAX } from './projection/variable-rows.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { change, query } from './statements.ts';
import { event, inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

const FILLER = 'x'.repeat(LONG_VALUE_MIN);
const LIST = `["${FILLER}",1]`;
const TEXT = `"${FILLER}a"`;
/** Equal beginnings, equal values in other spellings, one that answers cut, and a surrogate pair at the end of the indexed part. */
const VALUES = ['1', LIST, `["${FILLER}", 1.0]`, TEXT, `"${FILLER}b"`, `"${FILLER}\\u0061"`, `"${'😀'.repeat(9_000)}"`];

const variable = (intent: string, key: number, value: string) =>
  event('VARIABLE', intent, key + 100_000, { processInstanceKey: key, scopeKey: key, name: 'data', value });
const instance = (intent: string, key: number) => event('PROCESS_INSTANCE', intent, key, { processInstanceKey: key, flowScopeKey: -1 });
const started = (key: number, value: string) => [variable('CREATED', key, value), instance('ELEMENT_ACTIVATING', key)];
const erased = (key: number) => [
  instance('ELEMENT_COMPLETED', key),
  event('HISTORY_DELETION', 'DELETED', key, { processInstanceKey: key }),
];

async function openHistory() {
  const database = await open();
  onTestFinished(() => database.close());
  const reopen = async () => (await ReadModelWriter.open(database, 1)) as ReadModelWriter;
  let writer = await reopen();
  // These snapshots end instances, unlike real ones, and packs do not expect that.
  await database.transaction(forget(HAS_VARIABLE_PACKS));
  const queries = new PartitionQueries({ number: 1, partitionId: 1, deploymentPartition: 1 }, database.dialect);
  const search = async (collection: 'variables' | 'processInstances', asked: object, defersLarge = false) => {
    const { answer } = await database.read(queries.ask({ kind: 'search', collection, search: asked, defersLarge }, undefined));
    return (answer as { readonly items: readonly { readonly item: Record<string, unknown> }[] }).items;
  };
  return {
    database,
    search,
    values: async () => (await search('variables', { fullValues: true })).map(({ item }) => item['value']),
    count: async (from: string) => Number((await database.read(inOrder(query(`SELECT count(*) AS n FROM ${from}`))))[0]?.['n']),
    restart: async () => void (writer = await reopen()),
    expire: () => writer.deleteOld({ keepMs: 0, keepBytes: Number.POSITIVE_INFINITY }, 2, 1),
    write(records: readonly AnyRecord[], snapshot: 'no' | 'end' = 'no') {
      const out = new BatchWriter();
      const range = { term: 1, firstPosition: writer.position + 1, lastPosition: writer.position + records.length };
      for (const [index, record] of records.entries()) out.add({ ...record, position: range.firstPosition + index }, '');
      return writer.write({ ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
    },
  };
}

type History = Awaited<ReturnType<typeof openHistory>>;

test('copies share one row, which goes with the last of them and comes back for the next', async () => {
  const history = await openHistory();
  await history.write([...started(1, LIST), ...started(2, LIST)]);
  await history.write(started(3, LIST));
  expect([await history.count('long_value'), await history.count('variable WHERE length(value) > 64')]).toEqual([1, 0]);
  await history.write([...erased(1), variable('UPDATED', 2, '1')]);
  expect(await history.values()).toEqual(['1', LIST]);
  await history.write(erased(3));
  expect(await history.count('long_value')).toBe(0);
  await history.write([...started(4, TEXT), ...started(5, LIST)]);
  expect(await history.values()).toEqual(['1', TEXT, LIST]);
});

test('the value of a transaction that was rolled back is written again', async () => {
  const history = await openHistory();
  const rename = (from: string, to: string) => history.database.transaction(inOrder(change(`ALTER TABLE ${from} RENAME TO ${to}`)));
  await rename('variable', 'away');
  await expect(history.write(started(1, LIST))).rejects.toThrow(/variable/);
  await rename('away', 'variable');
  await history.write(started(1, LIST));
  expect(await history.values()).toEqual([LIST]);
});

test('a value that is no longer recent is stored once more', async () => {
  const history = await openHistory();
  await history.write(Array.from({ length: RECENT_VALUES_MAX + 1 }, (_, key) => variable('CREATED', key, `["${FILLER}",${key + 1}]`)));
  await history.write([variable('CREATED', 50_000, LIST), variable('CREATED', 50_001, LIST)]);
  expect(await history.count('long_value')).toBe(RECENT_VALUES_MAX + 2);
});

async function answersOf({ search }: History, value: string): Promise<readonly unknown[]> {
  const answers: unknown[] = [await search('variables', { sort: [{ field: 'value' }] }), await search('variables', {}, true)];
  for (const condition of [value, { $neq: value }, { $like: '*b"' }, { $gt: TEXT }]) {
    answers.push((await search('variables', { filter: { value: condition }, fullValues: true })).map(({ item }) => item));
    const found = await search('processInstances', { filter: { variables: [{ name: 'data', value: condition }] } });
    answers.push(found.map(({ item }) => item['processInstanceKey']));
  }
  return answers;
}

test('answers stay the same through updates, deletions, snapshots and restarts', async () => {
  const [sharing, plain] = [await openHistory(), await openHistory()];
  const random = createSeededRandom(1);
  const below = (count: number) => Math.floor(random.fraction() * count);
  const anyValue = () => VALUES[below(VALUES.length)] ?? '';
  const running: number[] = [];
  for (let key = 1; key <= 60; key++) {
    running.push(key);
    const isSnapshot = key % 7 === 0;
    const records = (isSnapshot ? running : [key]).flatMap((one) => started(one, anyValue()));
    records.push(variable('UPDATED', running[below(running.length)] ?? 0, anyValue()));
    for (const ended of running.length > 4 ? running.splice(below(running.length), 1) : [])
      records.push(...(key % 2 === 0 ? erased(ended) : [instance('ELEMENT_COMPLETED', ended)]));
    if (key % 11 === 0) await sharing.restart();
    await sharing.write(records, isSnapshot ? 'end' : 'no');
    await plain.restart();
    await plain.write(records, isSnapshot ? 'end' : 'no');
    if (key % 3 === 0) await Promise.all([sharing.expire(), plain.expire()]);
    const value = anyValue();
    expect(await answersOf(sharing, value)).toEqual(await answersOf(plain, value));
  }
  expect(await sharing.count('long_value')).toBeGreaterThan(0);
  await sharing.write(running.map((key) => instance('ELEMENT_COMPLETED', key)));
  await sharing.expire();
  expect(await sharing.count('long_value')).toBe(0);
});
