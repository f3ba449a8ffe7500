/** What deleted values leave on the heap. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { OldGeneration } from '../../../test/support/old-generation.ts';
import { InFlight } from './in-flight.ts';

const HELD = 64;
/** Enough for V8 to optimize the code, which can then allocate in the old generation. */
const VALUES = 40_000;

test('what a deleted closure refers to does not reach the old generation', async () => {
  const held = new InFlight<number, () => readonly number[]>();
  const hold = (key: number, request: readonly number[]): void => held.set(key, () => request);
  const old = new OldGeneration();
  for (let key = 0; key < VALUES; key++) {
    hold(key, Array<number>(500).fill(key));
    held.delete(key - HELD);
    if (key % 500 !== 0) continue;
    // The compiler works in the background.
    await setImmediate();
    old.collectYoung();
  }
  expect(held.size).toBe(HELD);
  // All requests together have 160 MB, and the empty slots with their tables 4 MB.
  expect(old.grownBytes).toBeLessThan(10 * 1024 * 1024);
});
