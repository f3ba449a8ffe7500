/** The thread for questions ends with its broker. */
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { QuestionThread } from './question-thread.ts';

test('a question that comes after the end starts no thread', { timeout: 60_000 }, async () => {
  const thread = new QuestionThread({ folder: tmpdir(), url: undefined });
  await thread.close();
  const question = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const { answers } = await thread.ask({ partitions: [], question, visible: undefined });
  expect(answers).toEqual({ kind: 'unavailable', problem: 'the broker stops: ask another one' });
});

test('the thread is not ended within its work', { timeout: 60_000 }, async () => {
  const thread = new QuestionThread({ folder: tmpdir(), url: undefined });
  const question = { kind: 'get', collection: 'processInstances', key: '0' } as const;
  const asked = thread.ask({ partitions: [], question, visible: undefined });
  await thread.close();
  expect((await asked).answers).toEqual([]);
});
