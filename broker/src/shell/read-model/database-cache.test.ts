/** The connections of a thread share the memory for pages. */
import { expect, test } from 'vitest';
import { SqlDatabase } from './database.ts';
import { query } from './statements.ts';
import { inOrder } from './test-database.suite.ts';

test('the cache of a connection follows the number of partitions', async () => {
  const first = new SqlDatabase(':memory:');
  const others = Array.from({ length: 7 }, () => new SqlDatabase(':memory:'));
  const cacheMib = async () => Number((await first.read(inOrder(query('PRAGMA cache_size'))))[0]?.['cache_size']) / -1024;
  expect(await cacheMib()).toBe(4);
  for (const other of others.splice(1)) await other.close();
  expect(await cacheMib()).toBe(8);
  await others[0]?.close();
  expect(await cacheMib()).toBe(16);
  await first.close();
});
