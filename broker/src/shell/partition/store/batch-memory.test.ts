/** The pieces of one batch do not overlap, and the next batch gets the same memory. */
import { expect, it } from 'vitest';
import { BatchMemory } from './batch-memory.ts';

const SIZES = [1, 700_000, 400_000, 3_000_000, 11, 1024 * 1024];

it('gives each piece memory of its own until it is reset', () => {
  const memory = new BatchMemory();
  for (let batch = 0; batch < 3; batch++) {
    const pieces = SIZES.map((size, index) => memory.take(size).fill(batch * SIZES.length + index));
    expect(pieces.map((piece) => piece.length)).toEqual(SIZES);
    for (const [index, piece] of pieces.entries()) expect(piece.every((byte) => byte === batch * SIZES.length + index)).toBe(true);
    memory.reset();
  }
});

it('uses the memory of the last batch again, and keeps no more than that had', () => {
  const memory = new BatchMemory();
  const first = memory.take(1_000);
  const second = memory.take(1024 * 1024);
  memory.reset();
  expect(memory.take(1_000).buffer).toBe(first.buffer);
  memory.reset();
  memory.take(1_000);
  expect(memory.take(1024 * 1024).buffer).not.toBe(second.buffer);
});
