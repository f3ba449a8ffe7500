/** Compares the set with a sorted list while it grows over many leaves and shrinks again. */
import { expect, test } from 'vitest';
import { RankedKeys } from './ranked-keys.ts';

const COUNT = 5_000;
const ALL = Number.POSITIVE_INFINITY;

test.each<[string, (index: number) => readonly [number, number | string]]>([
  ['ascending', (index) => [index >> 4, index]],
  ['descending', (index) => [7, COUNT - index]],
  ['scattered', (index) => [(index * 31) % 97, (index * 7_919) % COUNT]],
  ['huge', (index) => [index % 9, index % 700 === 699 ? 2 ** 50 + index : index]],
  ['text', (index) => [index % 13, `id ${index}`]],
])('%s keys keep their order', (_name, entryOf) => {
  const set = new RankedKeys<number | string>(Uint32Array);
  const entries = Array.from({ length: COUNT }, (_, index) => entryOf(index));
  for (const entry of [...entries, ...entries]) set.add(...entry);
  const copy = set.copy();
  while (entries.length > 0) {
    const sorted = [...entries].sort((a, b) => a[0] - b[0] || (a[1] < b[1] ? -1 : 1));
    const keys = sorted.map(([, key]) => key);
    expect([set.size, set.firstRank, set.range(0, ALL, ALL)]).toEqual([keys.length, sorted[0]?.[0], keys]);
    expect(set.range(7, 7, ALL)).toEqual(keys.filter((_, index) => sorted[index]?.[0] === 7));
    expect(set.range(sorted[500]?.[0] ?? 0, ALL, 3, keys[500])).toEqual(keys.slice(500, 503));
    const gone = entries.splice(0, 1_000);
    for (const entry of [...gone, ...gone]) set.delete(...entry);
    expect(gone.filter((entry) => set.has(...entry) || !copy.has(...entry))).toEqual([]);
  }
  expect([set.size, set.bytes, set.firstRank]).toEqual([0, 0, ALL]);
});
