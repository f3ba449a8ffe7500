/** What a finished job leaves on the heap. */
import { expect, test } from 'vitest';
import { OldGeneration } from '../../../test/support/old-generation.ts';
import { contextOf } from './handler-context.ts';
import { InFlight } from './in-flight.ts';

const HELD = 64;
const JOBS = 5_000;

test('finished jobs and their contexts do not reach the old generation', () => {
  const held = new InFlight<number, object>();
  const old = new OldGeneration();
  for (let key = 0; key < JOBS; key++) {
    const job = { raw: Array<number>(500).fill(key), lease: {}, task: {}, cluster: { id: '' }, attempt: 1 };
    held.set(
      key,
      contextOf(job as never, console, () => {}),
    );
    held.delete(key - HELD);
    if (key % 500 === 0) old.collectYoung();
  }
  expect(held.size).toBe(HELD);
  // All of them together have 20 MB.
  expect(old.grownBytes).toBeLessThan(5 * 1024 * 1024);
});
