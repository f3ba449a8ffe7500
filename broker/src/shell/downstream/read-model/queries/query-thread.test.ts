/** The thread for queries ends with its broker. */
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { systemTimers, type Timers } from '../../../platform/timers.ts';
import { QueryThread } from './query-thread.ts';

const CLOSE_MS = 60_000;

test('a query that comes after the end starts no thread', { timeout: 60_000 }, async () => {
  const thread = new QueryThread({ folder: tmpdir(), url: undefined });
  await thread.close(systemTimers, CLOSE_MS);
  const query = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const { answers } = await thread.ask({ partitions: [], query, visible: undefined });
  expect(answers).toEqual({ kind: 'unavailable', problem: 'the broker stops: ask another one' });
});

test('the thread is not ended within its work', { timeout: 60_000 }, async () => {
  const thread = new QueryThread({ folder: tmpdir(), url: undefined });
  const query = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const asked = thread.ask({ partitions: [], query, visible: undefined });
  await thread.close(systemTimers, CLOSE_MS);
  expect((await asked).answers).toEqual([]);
});

test('a thread that has not ended itself in time is ended, and its queries are answered', { timeout: 60_000 }, async () => {
  const thread = new QueryThread({ folder: tmpdir(), url: undefined });
  const query = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const asked = thread.ask({ partitions: [], query, visible: undefined });
  const atOnce: Timers['schedule'] = (_, expire) => {
    queueMicrotask(expire);
    return () => {};
  };
  await thread.close({ schedule: atOnce }, CLOSE_MS);
  expect((await asked).answers).toMatchObject({ kind: 'unavailable' });
});
