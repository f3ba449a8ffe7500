/** Tests the map for what comes and goes. */
import { expect, test } from 'vitest';
import { OldGeneration } from '../../../../test/support/old-generation.ts';
import { TransientMap } from './transient-map.ts';

/** Entries that are in the map at any moment, and that pass through it. */
const OPEN = 64;
const PASSING = 10_000;

test('a map has the same entries as a map of the language, in the same order', () => {
  const map = new TransientMap<number, string>();
  const expected = new Map<number, string>();
  for (let key = 0; key < 10_000; key++) {
    map.set(key, `value ${key}`);
    expected.set(key, `value ${key}`);
    // Leaves more and more entries.
    const gone = (key * 7919) % (key + 1);
    map.delete(gone);
    expected.delete(gone);
  }
  expect(map.size).toBe(expected.size);
  expect(map.entries()).toEqual([...expected]);
  for (const [key, value] of expected) expect(map.get(key)).toBe(value);
  expect(map.get(10_000)).toBeUndefined();
});

test('what was deleted does not reach the old generation', () => {
  const map = new TransientMap<number, readonly number[]>();
  for (let key = 0; key < OPEN; key++) map.set(key, [key]);
  const old = new OldGeneration();
  for (let key = OPEN; key < PASSING; key++) {
    map.delete(key - OPEN);
    map.set(key, Array<number>(100).fill(key));
    if (key % 1_000 === 0) old.collectYoung();
  }
  // All of them together have 8 MB.
  expect(old.grownBytes).toBeLessThan(2 * 1024 * 1024);
});
