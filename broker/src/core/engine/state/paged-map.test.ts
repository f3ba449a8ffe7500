/** The paged map against a `Map`, and the memory that it keeps. */
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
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

test('it keeps its hidden class when its counters leave the first piece', async () => {
  // Other tests have widened the fields of the class that is loaded already.
  const unused = './paged-map.ts?unused';
  const { PagedMap: Unused } = (await import(unused)) as { readonly PagedMap: typeof PagedMap };
  setFlagsFromString('--allow-natives-syntax');
  onTestFinished(() => setFlagsFromString('--no-allow-natives-syntax'));
  const haveSameClass = runInThisContext('(one, other) => %HaveSameMap(one, other)') as (one: object, other: object) => boolean;
  const [fresh, grown] = [new Unused(), new Unused<number, true>()];
  for (const key of [1, 2 ** 14, 2 ** 40]) grown.set(key, true);
  expect(haveSameClass(fresh, grown)).toBe(true);
});
