/** Rows arrive as they are, although their statements get fewer values. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SqlDatabase } from './database.ts';
import { SqliteInsertion } from './sqlite-insertion.ts';

const columns = { own: ['key', 'parent', 'started', 'ended'], common: ['process', 'state'] };

test('all rows are stored as they are, whichever values are null or equal', async () => {
  const database = new SqlDatabase(':memory:');
  database.exec('CREATE TABLE item (key INTEGER PRIMARY KEY, parent INTEGER, started INTEGER, ended INTEGER, process TEXT, state INTEGER)');
  const insertion = new SqliteInsertion('item', columns);
  const few = fc.constantFrom(null, 0, 1);
  const item = fc.record({ parent: few, started: few, ended: few, process: fc.constantFrom('order', 'refund'), state: few });
  await fc.assert(
    fc.property(fc.array(item, { maxLength: 40, size: 'max' }), (items) => {
      const rows = items.map((one, key) => ({ key, ...one }));
      database.exec('DELETE FROM item');
      for (const { text, parameters } of insertion.statements(rows)) database.run(text, parameters);
      expect(database.all('SELECT * FROM item ORDER BY key')).toEqual(rows);
    }),
  );
  await database.close();
});

test('a statement gets no value that is null in all rows, or that they have twice', () => {
  const rows = [1, 2, 3, 4].map((key) => ({ key, parent: null, started: 10 * key, ended: 10 * key, process: 'order', state: 1 }));
  const statements = [...new SqliteInsertion('item', columns).statements(rows)];
  expect(statements.map(({ parameters }) => parameters)).toEqual([['order', 1, 1, 10, 2, 20, 3, 30, 4, 40]]);
});

test('rows of many processes share a statement', () => {
  const rows = Array.from({ length: 16 }, (_, key) => ({ key, parent: null, started: 1, ended: 2, process: `process-${key}`, state: 1 }));
  expect([...new SqliteInsertion('item', columns).statements(rows)]).toHaveLength(1);
});

test.each([
  [240, 15],
  [256, 4],
])('%i rows take %i statements, because only many rows are worth a long one', (length, statements) => {
  const rows = Array.from({ length }, (_, key) => ({ key, parent: null, started: 1, ended: 2, process: 'order', state: 1 }));
  expect([...new SqliteInsertion('item', columns).statements(rows)]).toHaveLength(statements);
});
