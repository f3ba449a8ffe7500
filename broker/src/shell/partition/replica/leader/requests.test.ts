/** Tests that every caller gets an answer. */
import { expect, test } from 'vitest';
import type { Answer } from '../partition.ts';
import { Requests } from './requests.ts';

test('a caller that has gone before its command is added does not stay in memory', async () => {
  const requests = new Requests();
  const answer = await Promise.race([
    new Promise<Answer>((resolve) => requests.add(resolve, AbortSignal.abort())),
    new Promise((resolve) => setImmediate(resolve)),
  ]);
  expect(answer).toMatchObject({ kind: 'unavailable', written: 'unknown' });
});
