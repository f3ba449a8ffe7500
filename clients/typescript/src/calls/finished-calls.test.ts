/** What finished calls and outcomes leave on the heap. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { OldGeneration } from '../../../../test/support/old-generation.ts';
import { OutcomeQueue } from '../jobs/outcome-queue.ts';
import { RunningCalls } from './running-calls.ts';

const OPEN = 64;
/** Enough for V8 to optimize the code, which can then allocate in the old generation. */
const REQUESTS = 20_000;
/** All requests together have 80 MB. */
const PROMOTED_BYTES_MAX = 5 * 1024 * 1024;

/** Returns by how much the old generation grows. `begin` returns what ends a request. */
async function promotedBytes(begin: (request: readonly number[]) => () => void): Promise<number> {
  const old = new OldGeneration();
  const ends: (() => void)[] = [];
  for (let count = 0; count < REQUESTS; count++) {
    ends[count % OPEN]?.();
    ends[count % OPEN] = begin(Array<number>(500).fill(count));
    if (count % 500 !== 0) continue;
    // A scheduled flush refers to its outcome.
    await setImmediate();
    old.collectYoung();
  }
  return old.grownBytes;
}

test('the request of a finished call does not reach the old generation', async () => {
  const calls = new RunningCalls();
  expect(await promotedBytes((request) => calls.add(true, () => request))).toBeLessThan(PROMOTED_BYTES_MAX);
});

test('the result of a settled outcome does not reach the old generation', async () => {
  const queue = new OutcomeQueue<readonly number[]>(() => true);
  let lastBatch = 0n;
  const promoted = await promotedBytes((result) => {
    void queue.add({ jobKey: 1n });
    queue.resume();
    return queue.settle.bind(queue, ++lastBatch, () => result);
  });
  expect(queue.pending).toBe(OPEN);
  expect(promoted).toBeLessThan(PROMOTED_BYTES_MAX);
});
