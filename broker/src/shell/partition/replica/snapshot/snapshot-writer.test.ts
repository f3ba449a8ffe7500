/** When a batch is written before its time. `test/faults/durability` has the rules for what it contains. */
import { expect, test } from 'vitest';
import { rowsBeforeNextCommit } from './snapshot-writer.ts';

function batchOf(added: number, deleted: number) {
  return Array.from({ length: added + deleted }, (_, key) => ({ table: 1, key, row: key < added ? {} : null }));
}

test('a state that only grows or only shrinks is written in small batches', () => {
  expect([batchOf(6_000, 0), batchOf(0, 6_000), batchOf(100, 100)].map(rowsBeforeNextCommit)).toEqual([6_000, 6_000, 6_000]);
});

test('rows that come and go do not cause the next batch, up to a limit', () => {
  const steady = batchOf(5_000, 5_000);
  expect(rowsBeforeNextCommit(steady)).toBeGreaterThan(steady.length);
  expect(rowsBeforeNextCommit(batchOf(12_000, 12_000))).toBe(24_000);
});
