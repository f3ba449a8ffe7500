/** The paged map against a `Map`, and the memory that it keeps. */
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { CounterMap } from './counter-map.ts';
import { PagedMap } from './paged-map.ts';

test('it has what a Map has, while pieces become empty and are used again', () => {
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
  fc.assert(property, { numRuns: 20 });
});

test('counters that have passed through it leave no pieces behind', () => {
  const set = vi.spyOn(CounterMap.prototype, 'set');
  const map = new PagedMap<number, true>();
  for (let key = 0; key < 20_000_000; key += 10_000) {
    map.set(key + 10_000, true);
    map.delete(key);
  }
  const pieces = new Set(set.mock.contexts);
  set.mockRestore();
  expect(pieces.size).toBe(2);
});
