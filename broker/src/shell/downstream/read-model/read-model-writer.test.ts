/** The rules by which records are written into the read model. */
import { expect, test } from 'vitest';
import { ReadModelWriter } from './read-model-writer.ts';
import { testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();
const records = { packed: [], snapshot: 'no' } as const;

test('records of a former leader are refused, and a snapshot is taken in any term', async () => {
  const writer = await ReadModelWriter.open(await open(), 1);
  await writer?.write({ ...records, term: 4, firstPosition: 1, lastPosition: 5 });
  await expect(writer?.write({ ...records, term: 3, firstPosition: 6, lastPosition: 7 })).rejects.toThrow('term 4 or later');
  // This broker had no replica for a while, so its log begins later.
  await writer?.write({ packed: [], snapshot: 'end', term: 0, firstPosition: 50, lastPosition: 50 });
  await writer?.write({ ...records, term: 4, firstPosition: 51, lastPosition: 52 });
  expect(writer?.position).toBe(52);
  await writer?.close();
});

test('a history that began with a snapshot says since when it is complete', async () => {
  const database = await open();
  const writer = await ReadModelWriter.open(database, 1);
  await writer?.write({ ...records, term: 1, firstPosition: 1, lastPosition: 5 });
  expect(writer?.completeSinceMs).toBe(0);
  await writer?.write({ packed: [], snapshot: 'end', term: 0, firstPosition: 50, lastPosition: 50 });
  const sinceMs = writer?.completeSinceMs;
  expect(sinceMs).toBeGreaterThan(0);
  const next = await ReadModelWriter.open(database, 1);
  expect(next?.completeSinceMs).toBe(sinceMs);
  await next?.close();
});

test('a writer stops when another one has taken over', async () => {
  const database = await open();
  const former = await ReadModelWriter.open(database, 1);
  await former?.write({ ...records, term: 1, firstPosition: 1, lastPosition: 5 });
  const next = await ReadModelWriter.open(database, 1);
  expect(next?.position).toBe(5);
  await expect(former?.write({ ...records, term: 1, firstPosition: 6, lastPosition: 9 })).rejects.toThrow('another broker');
  await next?.write({ ...records, term: 2, firstPosition: 6, lastPosition: 7 });
  expect(next?.position).toBe(7);
  await next?.close();
});

test('a batch whose commit had no answer is not written again', async () => {
  const database = await open();
  let isAnswerLost = false;
  const writer = await ReadModelWriter.open(
    {
      dialect: database.dialect,
      read: (statements) => database.read(statements),
      sync: () => database.sync(),
      close: () => database.close(),
      async transaction(statements) {
        const result = await database.transaction(statements);
        if (isAnswerLost) throw new Error('the connection has ended');
        return result;
      },
    },
    1,
  );
  const batch = { ...records, term: 1, firstPosition: 1, lastPosition: 5 };
  isAnswerLost = true;
  await expect(writer?.write(batch)).rejects.toThrow('the connection has ended');
  isAnswerLost = false;
  await writer?.write(batch);
  await writer?.write({ ...batch, firstPosition: 6, lastPosition: 8 });
  expect(writer?.position).toBe(8);
  await writer?.close();
});
