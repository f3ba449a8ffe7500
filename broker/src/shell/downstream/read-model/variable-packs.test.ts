/**
 * A history with packs of variables answers like one without, whatever is written, deleted and asked.
 *
 * SEEDS=n runs n seeds, FROM=n starts at another one.
 */

import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { answered, directReadModel, type SqlBug } from '../../../../../test/features/history/direct-read-model.ts';
import type { World } from '../../../../../test/features/history/plain-evaluator.ts';
import { fieldsWithOperators, RandomFilters } from '../../../../../test/features/history/random-filters.ts';
import { openPlay, playCommand } from '../../../../../test/features/history/random-play.ts';
import { JSON_TEXTS } from '../../../../../test/features/history/random-rows.ts';
import { chance, pick } from '../../../../../test/simulation/fuzz/choice.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { createSeededRandom, type Random } from '../../platform/random.ts';
import { SqlDatabase } from './database.ts';
import { forget, HAS_CHECKSUMS, HAS_RUN_DOCUMENTS } from './meta.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import type { Query } from './queries/thread-messages.ts';
import type { ReadModel } from './queries.ts';
import { sqliteDialect } from './sqlite-dialect.ts';
import { put, query } from './statements.ts';
import { inOrder, planOf, testDatabase } from './test-database.suite.ts';
import { eventAt, SummedHistory } from './time-sums/summed-history.suite.ts';
import { deletePacks, INDEXED_START, PACKED_VALUES, PACKED_VARIABLES } from './variable-packs.ts';

const { SEEDS = '1', FROM = '1' } = process.env;
const seeds = Array.from({ length: Number(SEEDS) }, (_, index) => Number(FROM) + index);
const INSTANCES = 40;
/** The last two are stored alike. */
const NAMES = ['a', 'A', 'ab', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'z\0', 'z\u2400'];
const VALUES = [...JSON_TEXTS, `"${'y'.repeat(600)}"`, `"${'y'.repeat(601)}"`, `"${'y'.repeat(62)}😀"`, ...Array<string>(30).fill('3')];

async function openHistory(packsVariables: boolean): Promise<SummedHistory> {
  const open = async () => Object.assign(new SqlDatabase(':memory:'), { dialect: { ...sqliteDialect, packsVariables } });
  const history = await SummedHistory.open({ ...testDatabase(), open });
  // Checksums and documents have tests of their own.
  for (const mark of [HAS_CHECKSUMS, HAS_RUN_DOCUMENTS]) await history.database.transaction(forget(mark));
  return history;
}

const openBoth = async () => [await openHistory(true), await openHistory(false)] as const;

function instanceEvent(intent: string, key: number, parentProcessInstanceKey = -1): AnyRecord {
  const value = { processInstanceKey: key, processDefinitionKey: 1 + (key % 2), flowScopeKey: -1, parentProcessInstanceKey };
  return eventAt(key, 'PROCESS_INSTANCE', intent, key, value);
}

function variableEvent(intent: string, key: number, instance: number, name: string, value: string, scopeKey = instance): AnyRecord {
  return eventAt(key, 'VARIABLE', intent, key, { processInstanceKey: instance, scopeKey, name, value });
}

/** Instances that run side by side, call each other, get and lose variables, end, and are deleted. */
function randomRecords(random: Random): readonly AnyRecord[] {
  const records: AnyRecord[] = [];
  const running = new Map<number, { readonly names: string[]; readonly keys: number[] }>();
  const ended: number[] = [];
  let last = 10;
  for (let left = INSTANCES; left > 0;) {
    const isNew = running.size < 2 || chance(random, 0.2);
    const key = isNew ? ++last : pick(random, [...running.keys()]);
    if (isNew) records.push(instanceEvent('ELEMENT_ACTIVATING', key, chance(random, 0.2) ? (ended.at(-1) ?? -1) : -1));
    const { names, keys } = running.get(key) ?? { names: [...NAMES], keys: [] };
    running.set(key, { names, keys });
    for (const name of names.splice(0, pick(random, [0, 1, 3, 12]))) {
      keys.push(++last);
      records.push(variableEvent('CREATED', last, key, name, pick(random, VALUES), chance(random, 0.05) ? 5 : key));
    }
    if (keys.length > 0 && chance(random, 0.3)) records.push(variableEvent('UPDATED', pick(random, keys), key, '', pick(random, VALUES)));
    for (const gone of keys.splice(0, chance(random, 0.1) ? 1 : 0)) records.push(variableEvent('DELETED', gone, key, '', 'null'));
    if (chance(random, 0.5)) continue;
    records.push(instanceEvent(pick(random, ['ELEMENT_COMPLETED', 'ELEMENT_TERMINATED']), key));
    running.delete(key);
    ended.push(key);
    left--;
    if (chance(random, 0.2)) records.push(eventAt(last, 'HISTORY_DELETION', 'DELETED', -1, { processInstanceKey: pick(random, ended) }));
  }
  return records;
}

/** Cuts the records into transactions, some of which fail first. */
async function writeInPieces(histories: readonly SummedHistory[], records: readonly AnyRecord[], random: Random): Promise<void> {
  for (let at = 0; at < records.length;) {
    const piece = records.slice(at, (at += pick(random, [5, 60, 150])));
    const [fails, restarts] = [chance(random, 0.3), chance(random, 0.3)];
    for (const history of histories) {
      if (fails) await history.fail(piece);
      if (restarts) await history.restart();
      await history.write(piece);
    }
  }
}

async function randomHistories(seed: number) {
  const [random, histories] = [createSeededRandom(seed), await openBoth()];
  const definitions = [1, 2].map((key) => put('definition', ['key'], { key, process: `p${key}`, tenant: `t${key}`, version: 1 }));
  for (const { database } of histories) await database.transaction(inOrder(...definitions));
  await writeInPieces(histories, randomRecords(random), random);
  for (const history of histories) await history.age(60, 0);
  return histories;
}

/** Returns the queries with different answers. */
async function differences(packed: ReadModel, full: ReadModel, seed: number): Promise<readonly string[]> {
  const random = createSeededRandom(seed);
  const wrong: string[] = [];
  const compare = async <T extends object | undefined>(asked: unknown, ask: (readModel: ReadModel) => Promise<T>): Promise<T> => {
    const expected = await ask(full);
    if (!isDeepStrictEqual(await ask(packed), expected)) wrong.push(JSON.stringify(asked).slice(0, 300));
    return expected;
  };
  const search = async (collection: 'variables' | 'processInstances', asked: object, options = {}) =>
    answered(await compare([collection, asked, options], (readModel) => readModel.search(collection, asked, options)));
  const all = { page: { limit: 10_000 }, fullValues: true };
  const { items: variables } = await search('variables', all);
  const world = {
    variables,
    processInstances: (await search('processInstances', all)).items,
    processDefinitions: [],
    jobs: [],
  } as unknown as World;
  const [draw, ofInstances] = [new RandomFilters(random, world, 'variables'), new RandomFilters(random, world, 'processInstances')];
  const some = () => draw.single(pick(random, ['name', 'variableKey', 'processInstanceKey', 'scopeKey']), pick(random, ['$eq', '$in']));
  const filters = [
    ...fieldsWithOperators('variables').map((one) => draw.single(...one)),
    ...Array.from({ length: 8 }, () => [draw.combined(), { $or: [some(), some()] }, { ...some(), $and: [some()] }]).flat(),
  ];
  for (const filter of filters)
    await search('variables', { filter, page: { limit: 20 } }, chance(random, 0.2) ? { visible: [{ tenantIds: ['t1'] }] } : {});
  for (const [name, operator] of fieldsWithOperators('processInstances'))
    if (name === 'variables') await search('processInstances', { filter: ofInstances.single(name, operator) });
  for (const { name, value, variableKey } of world.variables.filter(() => chance(random, 0.3))) {
    await search('processInstances', { filter: { variables: [{ name, value }] } });
    await search('variables', { filter: { name, value } });
    await compare(variableKey, (readModel) => readModel.get('variables', String(variableKey)));
  }
  for (const field of ['variableKey', 'variableKey', ...Object.keys(variables[0] ?? {})]) {
    const [sort, limit] = [[{ field, order: pick(random, ['ASC', 'DESC']) }], 1 + random.integer(30)];
    const { endCursor: after } = await search('variables', { sort, page: { limit } });
    const { endCursor: before } = await search('variables', { sort, page: { limit, after } });
    await search('variables', { sort, page: before === null ? { from: 3 } : { limit, before } });
  }
  return wrong;
}

async function expectExactValues({ database }: SummedHistory): Promise<void> {
  const rows = (select: string) => database.read(inOrder(query(`${select} ORDER BY 1, 2, 3`)));
  const needed = await rows(`SELECT v.instance, v.name, ${INDEXED_START} AS start FROM ${PACKED_VARIABLES} v`);
  expect(await rows(`SELECT m.value AS instance, w.name, w.start FROM ${PACKED_VALUES}`)).toEqual(needed);
  expect(await rows("SELECT * FROM packed_value WHERE instances = '[]'")).toEqual([]);
}

test.each(seeds)('random records, seed %i', async (seed) => {
  const [packed, full] = await randomHistories(seed);
  expect([await packed.rowsOf('variable_pack WHERE size > 1'), await packed.rowsOf('variable')]).not.toContain(0);
  expect(await differences(packed.readModel, full.readModel, seed)).toEqual([]);
  await expectExactValues(packed);
});

test.each(seeds.flatMap((seed) => [['tasks', seed] as const, ['random', seed] as const]))('an engine: %s, seed %i', async (kind, seed) => {
  const [play, [packed, full]] = [await openPlay(kind, seed), await openBoth()];
  const records: AnyRecord[] = [];
  for (let left = 60; left > 0; left--) records.push(...(await playCommand(play, kind)));
  await writeInPieces([packed, full], records, play.random);
  const all = ({ readModel }: SummedHistory) => readModel.search('variables', { page: { limit: 10_000 } });
  expect(await all(packed)).toEqual(await all(full));
  await expectExactValues(packed);
});

test.each<readonly [string, SqlBug]>([
  ['a key is looked for only at the start of packs', ['m.value - s.slot', 'm.value']],
  ['long values are compared by their start', ['v.name = w.name AND v.value = ?', 'v.name = w.name AND v.value != ?']],
])('a planted bug is found: %s', async (_what, bug) => {
  const [packed, full] = await randomHistories(1);
  expect(await differences(directReadModel(new Map([[1, packed.database]]), bug), full.readModel, 1)).not.toEqual([]);
});

test('instances that end together share the rows of their equal values, and take all along when they expire', async () => {
  const history = await openHistory(true);
  const variablesOf = (key: number) => Object.entries({ id: String(key), kind: '"mail"', to: `{"id":${key}}` });
  await history.write(
    [10, 20, 30].flatMap((key) => [
      ...variablesOf(key).map(([name, value], index) => variableEvent('CREATED', key + 1 + index, key, name, value)),
      instanceEvent('ELEMENT_ACTIVATING', key),
      instanceEvent('ELEMENT_COMPLETED', key),
    ]),
  );
  const counts = () => Promise.all(['variable', 'variable_pack', 'packed_value'].map((table) => history.rowsOf(table)));
  expect(await counts()).toEqual([0, 3, 5]);
  await history.age(15, 0);
  expect(await counts()).toEqual([0, 2, 4]);
  await history.age(35, 0);
  expect(await counts()).toEqual([0, 0, 0]);
});

const KEY = String(wireKey(1, 12));

const INDEXED: readonly object[] = [
  { kind: 'get', collection: 'variables', key: KEY },
  { kind: 'items', collection: 'variables', keys: [12, 13], fullValues: true },
  { kind: 'search', collection: 'variables', search: { filter: { name: 'a' } } },
  { kind: 'search', collection: 'variables', search: { filter: { processInstanceKey: KEY, name: 'a' } } },
  { kind: 'search', collection: 'variables', search: { filter: { variableKey: { $gt: KEY } } } },
  { kind: 'search', collection: 'processInstances', search: { filter: { variables: [{ name: 'a', value: `"${'y'.repeat(99)}"` }] } } },
  { kind: 'search', collection: 'processInstances', search: { filter: { variables: [{ name: 'a', value: { $gt: '1' } }] } } },
];

test.each(INDEXED)('packs are found by an index: %j', async (asked) => {
  const { database } = await openHistory(true);
  const queries = new PartitionQueries({ partitionId: 1, number: 1, deploymentPartition: 1 }, database.dialect);
  const steps = await database.read(planOf(queries.ask(asked as Query, undefined)));
  const reads = steps.filter((step) => /^\w+ p\b|^SEARCH w\b/.test(step));
  expect(new Set(reads.map((step) => step.split(' ')[0]))).toEqual(new Set(['SEARCH']));
});

test('a deletion reads only the lists of its own instances', async () => {
  const { database } = await openHistory(true);
  const steps = await database.read(planOf(inOrder(...deletePacks({ text: 'SELECT 12', parameters: [] }))));
  const byWholeKey = 'SEARCH packed_value USING PRIMARY KEY (name=? AND start=? AND written=?)';
  expect(steps.filter((step) => step.includes('packed_value'))).toEqual([byWholeKey, byWholeKey]);
});
