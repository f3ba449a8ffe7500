/** A history of an old release is upgraded when its writer opens it. */
import { expect, onTestFinished, test } from 'vitest';
import { BatchWriter } from '../../../../core/protocol/batch-codec.ts';
import { PartitionQueries } from '../queries/partition-queries.ts';
import { ReadModelWriter } from '../read-model-writer.ts';
import { prepareSchema } from '../schema.ts';
import { change, type Database, query } from '../statements.ts';
import { event, inOrder, testDatabase } from '../test-database.suite.ts';

const { open } = testDatabase();

async function opened(): Promise<Database> {
  const database = await open();
  onTestFinished(() => database.close());
  return database;
}

/** A release of any object makes a sweep keep what earlier backups may need. */
const releasesIn = async (database: Database): Promise<number> =>
  (await database.read(inOrder(query('SELECT at FROM object_release')))).length;

test.each([
  [1, 1],
  [3, 1],
  [4, 0],
])('one of level %i answers only after its upgrade, and notes %i releases of objects', async (level, releases) => {
  const database = await opened();
  await database.transaction(prepareSchema(database.dialect, level));
  const rows = [
    "definition (key, process, tenant) VALUES (1, 'p', 't')",
    "job (key, instance, definition, type, state) VALUES (3, 2, 1, 'work', 0)",
  ];
  await database.transaction(inOrder(...rows.map((row) => change(`INSERT INTO ${row}`))));
  const queries = new PartitionQueries({ number: 1, partitionId: 1, deploymentPartition: 1 }, database.dialect);
  const ask = async () => (await database.read(queries.ask({ kind: 'search', collection: 'jobs', search: {} }, undefined))).answer;
  expect(await ask()).toMatchObject({ kind: 'unavailable' });
  await ReadModelWriter.open(database, 1);
  expect(await ask()).toMatchObject({ items: [{ item: { type: 'work' } }] });
  expect(await database.read(inOrder(query('SELECT key FROM job WHERE run_state IS NULL')))).toEqual([]);
  expect(await releasesIn(database)).toBe(releases);
});

test.each([
  [3, 1],
  [5, 0],
])('a new history of a log that begins at level %i notes %i releases of objects', async (level, releases) => {
  const database = await opened();
  const out = new BatchWriter();
  out.add({ ...event('PARTITION', 'CONFIGURED', -1, { level }), position: 1 }, '');
  const range = { term: 1, firstPosition: 1, lastPosition: 1 };
  const writer = await ReadModelWriter.open(database, 1);
  await writer?.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
  expect(await releasesIn(database)).toBe(releases);
});
