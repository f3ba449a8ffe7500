/** Databases of earlier versions keep their content. */
import { expect, test } from 'vitest';
import { prepareSchema } from './schema.ts';
import { change, query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

test('a database of version 4 gets the newer tables and keeps its rows; others are refused', async () => {
  const database = await open();
  const { dialect } = database;
  const run = (...texts: readonly string[]) => database.transaction(inOrder(...texts.map((text) => change(text))));
  const rows = (text: string) => database.read(inOrder(query(text)));
  expect(await database.transaction(prepareSchema(dialect))).toBe(true);
  await run(
    'DROP TABLE batch_item',
    'DROP TABLE batch_operation',
    'DROP INDEX incident_of_operation',
    'DROP INDEX incident_open_key',
    'DROP INDEX user_task_open_key',
    'DROP INDEX evaluation_alone',
    'ALTER TABLE incident DROP COLUMN operation',
    'ALTER TABLE job DROP COLUMN failures',
    'ALTER TABLE job DROP COLUMN failed_workers',
    'ALTER TABLE job DROP COLUMN timeouts',
    dialect.setVersion(4),
    "INSERT INTO incident (key, message) VALUES (7, 'no stock')",
  );
  expect(await database.transaction(prepareSchema(dialect))).toBe(true);
  expect(await rows('SELECT key, message, operation FROM incident')).toEqual([{ key: 7, message: 'no stock', operation: null }]);
  expect(await rows('SELECT * FROM batch_item CROSS JOIN batch_operation')).toEqual([]);
  for (const version of [3, 11]) {
    await run(dialect.setVersion(version));
    expect(await database.transaction(prepareSchema(dialect))).toBe(false);
  }
  await database.close();
});
