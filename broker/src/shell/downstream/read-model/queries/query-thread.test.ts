/** The thread for questions ends with its broker. */
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { systemTimers, type Timers } from '../../../platform/timers.ts';
import { QuestionThread } from './query-thread.ts';

const CLOSE_MS = 60_000;

test('a question that comes after the end starts no thread', { timeout: 60_000 }, async () => {
  const thread = new QuestionThread({ folder: tmpdir(), url: undefined });
  await thread.close(systemTimers, CLOSE_MS);
  const question = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const { answers } = await thread.ask({ partitions: [], question, visible: undefined });
  expect(answers).toEqual({ kind: 'unavailable', problem: 'the broker stops: ask another one' });
});

test('the thread is not ended within its work', { timeout: 60_000 }, async () => {
  const thread = new QuestionThread({ folder: tmpdir(), url: undefined });
  const question = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const asked = thread.ask({ partitions: [], question, visible: undefined });
  await thread.close(systemTimers, CLOSE_MS);
  expect((await asked).answers).toEqual([]);
});

test('a thread that has not ended itself in time is ended, and its questions are answered', { timeout: 60_000 }, async () => {
  const thread = new QuestionThread({ folder: tmpdir(), url: undefined });
  const question = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const asked = thread.ask({ partitions: [], question, visible: undefined });
  const atOnce: Timers['schedule'] = (_, expire) => {
    queueMicrotask(expire);
    return () => {};
  };
  await thread.close({ schedule: atOnce }, CLOSE_MS);
  expect((await asked).answers).toMatchObject({ kind: 'unavailable' });
});
