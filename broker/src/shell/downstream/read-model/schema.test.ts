/** Databases of earlier versions keep their content. */

import { expect, test } from 'vitest';
import { answered, directReadModel } from '../../../../../test/features/history/direct-read-model.ts';
import { FIRST_LEVEL } from '../../../core/protocol/levels.ts';
import { prepareSchema, UPGRADES } from './schema.ts';
import { change, put, query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

/** Takes back what version 11 has added. */
const TO_VERSION_10 = [
  'DROP INDEX variable_plain',
  'DROP TABLE job_failure',
  'DROP TABLE deleted_form',
  'ALTER TABLE subscription DROP COLUMN consumed',
  ...['variable', 'message', 'evaluation'].flatMap((table) =>
    ['plain', 'digest'].map((name) => `ALTER TABLE ${table} DROP COLUMN ${name}`),
  ),
];

test('rows of version 10 are found by their values, and keep their spelling', async () => {
  const database = await open();
  const { dialect } = database;
  await database.transaction(prepareSchema(dialect, FIRST_LEVEL));
  const old = ['"M\\u00fcller"', '19.90', '{"b": 1.0, "a": []}', `"${'x'.repeat(5_000_000)}\\/"`];
  const values = [...old, ...Array<string>(5_000).fill('1'), '1e2'];
  const variables = values.map((value, key) => ({ key, instance: 1, scope: 1, name: 'a', value }));
  await database.transaction(
    inOrder(
      ...[...TO_VERSION_10, dialect.setVersion(10)].map((text) => change(text)),
      ...dialect.insert('variable', { own: ['key', 'instance', 'scope', 'value'], common: ['name'] }, variables),
      put('message', ['key'], { key: 1, variables: '{"total": 2.50}' }),
      put('job', ['key'], { key: 1, type: 'charge', failures: 2, error_code: 'E', updated: 5 }),
      put('user_task', ['key'], { key: 1, form: 9 }),
      put('file', ['key'], { key: 9, tenant: 'north' }),
    ),
  );
  expect(await database.transaction(prepareSchema(dialect))).toBe(true);
  const readModel = directReadModel(new Map([[1, database]]));
  const $in = ['"Müller"', '19.9', '{"a":[],"b":1}', '100'];
  const found = answered(await readModel.search('variables', { filter: { value: { $in } } }));
  expect(found.items.map(({ value }) => value)).toEqual([...old.slice(0, 3), '1e2']);
  expect(await readModel.search('variables', { filter: { value: { $like: '*x/"' } } })).toMatchObject({ totalItems: 1 });
  expect(await readModel.search('messages', { filter: { variables: '{"total":2.5}' } })).toMatchObject({ totalItems: 1 });
  expect(await readModel.search('deletedForms', {})).toMatchObject({ items: [{ tenantId: 'north' }] });
  const events = await readModel.statistics('jobEvents', { from: '1970-01-01', to: '1970-01-02', by: ['type'] });
  expect(events).toMatchObject({ items: [{ event: 'failed', jobType: 'charge', count: 3 }] });
  await database.close();
});

test('a database of version 4 gets the newer tables and keeps its rows; others are refused', async () => {
  const database = await open();
  const { dialect } = database;
  const run = (...texts: readonly string[]) => database.transaction(inOrder(...texts.map((text) => change(text))));
  const rows = (text: string) => database.read(inOrder(query(text)));
  expect(await database.transaction(prepareSchema(dialect, FIRST_LEVEL))).toBe(true);
  await run(
    ...TO_VERSION_10,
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
  for (const version of [3, 5 + UPGRADES.length]) {
    await run(dialect.setVersion(version));
    expect(await database.transaction(prepareSchema(dialect))).toBe(false);
  }
  await database.close();
});
