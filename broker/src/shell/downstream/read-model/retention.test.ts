/** Old instances are deleted whole, the oldest first, and those that still run stay. */
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { readNumber } from './meta.ts';
import { OpenSize } from './open-size.ts';
import { deleteSlice } from './retention.ts';
import { prepareSchema } from './schema.ts';
import { change, type Database, put, query, type SqlRow, type Statement } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();
const KEY = ['key'];
const DAY_MS = 86_400_000;
const NOW_MS = 100 * DAY_MS;
/** They share the size that is kept. */
const PARTITIONS = 4;

/** An instance with a variable. `ended`: days ago; null while it runs. */
function instance(key: number, ended: number | null, root: number | null = null): readonly Statement[] {
  const row = { key, root, parent: root, started: NOW_MS - 90 * DAY_MS, ended: ended === null ? null : NOW_MS - ended * DAY_MS };
  return [
    put('instance', KEY, { ...row, state: ended === null ? 0 : 1, incidents: 0 }),
    put('variable', KEY, { key, instance: key, scope: key, name: 'text', value: `"${'x'.repeat(1000)}"` }),
  ];
}

async function filled(...rows: readonly (readonly Statement[])[]): Promise<Database> {
  const database = await open();
  await database.transaction(prepareSchema(database.dialect));
  await database.transaction(inOrder(...rows.flat()));
  return database;
}

const keysOf = (rows: readonly SqlRow[]): readonly unknown[] => rows.map(({ key }) => key);
async function left(database: Database): Promise<readonly (readonly unknown[])[]> {
  const rows = (table: string) => database.read(inOrder(query(`SELECT key FROM ${table} ORDER BY key`)));
  return [keysOf(await rows('instance')), keysOf(await rows('variable'))];
}

test('an instance goes with all that it called, when its time is over', async () => {
  const database = await filled(
    ...[instance(1, 50), instance(2, 60, 1), instance(3, 40), instance(4, 10), instance(5, null), instance(6, 50, 5)],
  );
  const keep = { keepMs: 30 * DAY_MS, keepBytes: 10 ** 12 };
  expect(await database.transaction(deleteSlice(database.dialect, keep, NOW_MS, PARTITIONS, new OpenSize()))).toBe(true);
  expect(await database.transaction(deleteSlice(database.dialect, keep, NOW_MS, PARTITIONS, new OpenSize()))).toBe(false);
  expect(await left(database)).toEqual([
    [4, 5, 6],
    [4, 5, 6],
  ]);
  expect(await database.read(readNumber('complete-since'))).toBe(NOW_MS - 40 * DAY_MS);
  await database.close();
});

test('messages and evaluated decisions without an instance go by their age, too', async () => {
  const evaluation = (key: number, days: number, of: number | null) =>
    put('evaluation', KEY, { key, instance: of, evaluated: NOW_MS - days * DAY_MS });
  const message = (key: number, days: number) => put('message', KEY, { key, state: 1, published: NOW_MS - days * DAY_MS });
  const database = await filled(
    instance(1, null),
    [evaluation(1, 50, null), evaluation(2, 10, null), evaluation(3, 50, 1)],
    [message(1, 50), message(2, 10)],
  );
  const keysIn = async (table: string) => keysOf(await database.read(inOrder(query(`SELECT key FROM ${table} ORDER BY key`))));
  await database.transaction(
    deleteSlice(database.dialect, { keepMs: 30 * DAY_MS, keepBytes: 10 ** 12 }, NOW_MS, PARTITIONS, new OpenSize()),
  );
  expect([await keysIn('evaluation'), await keysIn('message')]).toEqual([[2, 3], [2]]);
  // The database is too large, whatever has made it so.
  await database.transaction(deleteSlice(database.dialect, { keepMs: 30 * DAY_MS, keepBytes: 0 }, NOW_MS, PARTITIONS, new OpenSize()));
  if (database.dialect.needsFrequentValues) expect([await keysIn('evaluation'), await keysIn('message')]).toEqual([[3], []]);
  await database.close();
});

test('the oldest instances go while the database is too large', async () => {
  const database = await filled(...Array.from({ length: 600 }, (_, index) => instance(index + 1, 20 - index / 100)));
  // PostgreSQL takes the size from statistics, and makes them anew with this command.
  const used = async (): Promise<number> => {
    await database.transaction(inOrder(change('ANALYZE')));
    return Number((await database.read(inOrder(query(database.dialect.usedBytes))))[0]?.['bytes']);
  };
  // It reports new rows once a second. Statistics from before that would count them twice.
  await pause(1_100);
  await used();
  await expect.poll(used, { timeout: 20_000 }).toBeGreaterThan(600_000);
  const keep = { keepMs: 30 * DAY_MS, keepBytes: (await used()) * 0.9 * PARTITIONS };
  await database.transaction(deleteSlice(database.dialect, keep, NOW_MS, PARTITIONS, new OpenSize()));
  expect((await left(database))[0]).toEqual(Array.from({ length: 400 }, (_, index) => index + 201));
  await expect.poll(used, { timeout: 20_000 }).toBeLessThan(keep.keepBytes / PARTITIONS);
  expect(await database.transaction(deleteSlice(database.dialect, keep, NOW_MS, PARTITIONS, new OpenSize()))).toBe(false);
  await database.close();
});
