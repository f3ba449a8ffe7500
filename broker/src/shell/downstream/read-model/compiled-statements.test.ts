/** SQLite compiles a statement of the history once, whatever its parameters are. */
import { constants, DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SqlDatabase } from './database.ts';

test('a query with a parameter in LIMIT is not compiled again', () => {
  const prepare = vi.spyOn(DatabaseSync.prototype, 'prepare');
  const database = new SqlDatabase(':memory:');
  onTestFinished(() => database.close());
  database.exec('CREATE TABLE item (key INTEGER PRIMARY KEY); INSERT INTO item VALUES (1), (2), (3)');
  // SQLite asks the authorizer only while it compiles.
  const authorizer = vi.fn<() => number>(() => constants.SQLITE_OK);
  (prepare.mock.contexts[0] as DatabaseSync).setAuthorizer(authorizer);
  const first = (count: number) => database.all('SELECT key FROM item ORDER BY key LIMIT ?', [count]);
  expect(first(1)).toEqual([{ key: 1 }]);
  authorizer.mockClear();
  expect(first(2)).toEqual([{ key: 1 }, { key: 2 }]);
  expect(authorizer).not.toHaveBeenCalled();
});
