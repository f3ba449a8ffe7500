/** How outcomes are divided into batches. */
import { Outcome, WorkRequest } from '@millrace/proto/v1/job_stream';
import { expect, test } from 'vitest';
import { OutcomeQueue } from './outcome-queue.ts';

test('many failures with long stack traces fit the 4 MiB of a request', async () => {
  const sizes: number[] = [];
  const queue = new OutcomeQueue<number>((batch, outcomes) => {
    sizes.push(WorkRequest.encode(WorkRequest.create({ outcomes: { batch, outcomes } })).finish().length);
    queue.settle(batch, () => 1);
    return true;
  });
  const outcome = Outcome.create({ fail: { stackTrace: 'x'.repeat(10_000) } });
  expect(await Promise.all(Array.from({ length: 500 }, () => queue.add(outcome)))).toHaveLength(500);
  expect(Math.max(...sizes)).toBeLessThan(4 * 2 ** 20);
});
