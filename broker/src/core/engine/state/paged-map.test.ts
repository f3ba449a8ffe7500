/** The paged map against a `Map`, and the memory that it keeps. */
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CounterMap } from './counter-map.ts';
import { PIECES, pieceOfCounter } from './counter-pieces.ts';
import { PagedMap } from './paged-map.ts';

test('it has what a Map has, while pieces become empty and are used again', async () => {
  const keys = fc.tuple(fc.constantFrom(0, 2 ** 14, 2 ** 20, 2 ** 24, 2 ** 40), fc.nat(2)).map(([first, offset]) => first + offset);
  const property = fc.property(fc.array(fc.tuple(keys, fc.boolean()), { size: 'large' }), (steps) => {
    const [map, expected] = [new PagedMap<number, number>(), new Map<number, number>()];
    for (const [value, [key, isSet]] of steps.entries()) {
      expect(isSet ? map.set(key, value) : map.delete(key)).toBe(expected.get(key));
      if (isSet) expected.set(key, value);
      else expected.delete(key);
    }
    expect([map.size, new Map(map.entries())]).toEqual([expected.size, expected]);
  });
  await fc.assert(property, { numRuns: 20 });
});

test('counters that have passed through it leave no pieces behind', () => {
  const set = vi.spyOn(CounterMap.prototype, 'set');
  const map = new PagedMap<number, true>();
  for (let key = 0; key < 20_000_000; key += 10_000) {
    map.set(key + 20_000, true);
    map.delete(key);
  }
  const pieces = new Set(set.mock.contexts);
  set.mockRestore();
  expect(pieces.size).toBe(2);
});

test('it keeps its hidden class when its counters leave the first piece', async ({ skip }) => {
  // Other tests have widened the fields of the class that is loaded already.
  const unused = './paged-map.ts?unused';
  const { PagedMap: Unused } = (await import(unused)) as { readonly PagedMap: typeof PagedMap };
  setFlagsFromString('--allow-natives-syntax');
  onTestFinished(() => setFlagsFromString('--no-allow-natives-syntax'));
  const haveSameClass = runInThisContext('(one, other) => %HaveSameMap(one, other)') as (one: object, other: object) => boolean;
  // The way to write the field that the map avoids. Where it costs nothing, there is nothing to test.
  class Narrow {
    first = 0;
  }
  const [small, large] = [new Narrow(), new Narrow()];
  large.first = 2 ** 40;
  skip(haveSameClass(small, large), 'this version of V8 widens a field without a new class');
  const [fresh, grown] = [new Unused(), new Unused<number, true>()];
  for (const key of [1, 2 ** 14, 2 ** 40]) grown.set(key, true);
  expect(haveSameClass(fresh, grown)).toBe(true);
});

test.each([0, 2 ** 24 - 9000, 2 ** 31 - 9000, 2 ** 45])(
  'it has what a Map has while its window grows and moves, from %d on',
  async (first) => {
    const [map, expected] = [new PagedMap<number, number>(), new Map<number, number>()];
    const wrong: number[] = [];
    let last = first;
    for (const [value, random] of (await fc.sample(fc.noBias(fc.nat()), { numRuns: 12_000, seed: 1 })).entries()) {
      last += value === 7000 ? 50_000 : random % 7;
      // Counters that are a power of two apart may have the same slot.
      const other = last - (random % 3 === 0 ? -(2 ** (random % 16)) : random % 2 ** (value % 15));
      for (const key of other < last && random % 5 === 0 ? [last, other] : [last]) {
        if (map.set(key, value) !== expected.get(key)) wrong.push(key);
        expected.set(key, value);
      }
      if (map.get(other) !== expected.get(other) || map.delete(other) !== expected.get(other)) wrong.push(other);
      expected.delete(other);
    }
    expect(wrong).toEqual([]);
    const sorted = (entries: Iterable<[number, number]>): string => [...entries].sort(([a], [b]) => a - b).join(' ');
    expect([map.size, sorted(map.entries()), sorted(map.newestEntries(last))]).toEqual([expected.size, sorted(expected), sorted(expected)]);
    const byPiece = [...expected.keys()].sort((a, b) => pieceOfCounter(a) - pieceOfCounter(b) || a - b);
    expect(Array.from({ length: PIECES }, (_, piece) => map.countersOf(piece)).flat()).toEqual(byPiece);
  },
);

test.each([
  { distance: 14, open: 500, isHashed: false },
  { distance: 14, open: 1000, isHashed: true },
  { distance: 100, open: 10, isHashed: true },
])('the window grows only for dense counters, and up to its limit: %o', ({ distance, open, isHashed }) => {
  const set = vi.spyOn(CounterMap.prototype, 'set');
  onTestFinished(() => set.mockRestore());
  const map = new PagedMap<number, true>();
  for (let count = 0; count < 2000; count++) {
    map.set(count * distance, true);
    map.delete((count - open) * distance);
  }
  expect(set.mock.calls.length > 0).toBe(isHashed);
});
