/** What the drivers of the databases would lose. */
import { expect, test } from 'vitest';
import { change, query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

test('a text with a zero character is whole, and found', async () => {
  const database = await open();
  const text = 'exit code 1\0no such file';
  const found = await database.transaction(
    inOrder(
      change('CREATE TABLE message (text TEXT)'),
      change('INSERT INTO message VALUES (?)', [text]),
      query('SELECT text FROM message WHERE text = ?', [text]),
    ),
  );
  expect(found).toEqual([{ text: 'exit code 1\u2400no such file' }]);
  await database.close();
});

test('a whole number beyond 2^53 is read as it was written', async () => {
  const database = await open();
  const found = await database.transaction(
    inOrder(
      change('CREATE TABLE message (number BIGINT)'),
      change('INSERT INTO message VALUES (?)', [1e18]),
      query('SELECT number FROM message'),
    ),
  );
  expect(found).toEqual([{ number: 1e18 }]);
  await database.close();
});

test('a transaction that fails changes nothing, and the next one works', async () => {
  const database = await open();
  await database.transaction(inOrder(change('CREATE TABLE message (text TEXT)')));
  const add = (text: string, table: string) =>
    inOrder(change('INSERT INTO message VALUES (?)', [text]), change(`INSERT INTO ${table} VALUES (?)`, [text]));
  await expect(database.transaction(add('lost', 'nowhere'))).rejects.toThrow(/nowhere/);
  await database.transaction(add('kept', 'message'));
  expect(await database.read(inOrder(query('SELECT text FROM message')))).toEqual([{ text: 'kept' }, { text: 'kept' }]);
  await database.close();
});
