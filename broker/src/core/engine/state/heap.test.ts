/** Tests the order of the heap, and that the index of due dates is right and does not grow with what has gone. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DueIndex, Heap, UNCHECKED_SIZE_MAX } from './heap.ts';
import { Table } from './table.ts';
import { UndoLog } from './undo-log.ts';

function timers() {
  const undoLog = new UndoLog();
  const table = new Table<number, { readonly dueAtMs: number }>('timers', undoLog);
  return { undoLog, table, index: new DueIndex(table, ({ dueAtMs }) => dueAtMs) };
}

test('a large heap keeps its current entries in order while it drops outdated ones', async () => {
  const numbers = fc.uniqueArray(fc.nat(), { minLength: 3 * UNCHECKED_SIZE_MAX, maxLength: 4 * UNCHECKED_SIZE_MAX });
  const property = fc.property(numbers, (all) => {
    const current = new Set(all);
    const heap = new Heap<number>(
      (a, b) => a < b,
      (number) => current.has(number),
    );
    for (const number of all) heap.push(number);
    for (const number of all.slice(all.length / 2)) {
      current.delete(number);
      heap.dropSomeOutdated();
    }
    expect(heap.size).toBeLessThan(all.length);
    const popped = Array.from({ length: heap.size }, () => heap.pop() as number);
    expect(popped.filter((number) => current.has(number))).toEqual([...current].sort((a, b) => a - b));
  });
  await fc.assert(property, { numRuns: 5, endOnFailure: true });
});

test('the index has the due dates of the rows, also after steps that were undone', async () => {
  const change = fc.record({ key: fc.nat(20), dueAtMs: fc.option(fc.nat(10)) });
  await fc.assert(
    fc.property(fc.array(fc.record({ changes: fc.array(change), isUndone: fc.boolean() })), (steps) => {
      const { undoLog, table, index } = timers();
      for (const { changes, isUndone } of steps) {
        undoLog.begin();
        for (const { key, dueAtMs } of changes) {
          if (dueAtMs === null) table.delete(key);
          else table.put(key, { dueAtMs });
        }
        if (isUndone) undoLog.rollback();
        else undoLog.commit();
      }
      const rows = [...table.entries()].sort(([aKey, a], [bKey, b]) => a.dueAtMs - b.dueAtMs || aKey - bKey);
      expect(index.due(10, 100)).toEqual(rows.map(([key]) => key));
    }),
  );
});

test.each([1, 64, 5000])('timers that are cancelled behind one that waits leave the memory, with %i open at a time', (open) => {
  const { table, index } = timers();
  table.put(0, { dueAtMs: 0 });
  for (let key = 1; key <= 50_000; key++) {
    table.put(key, { dueAtMs: key });
    if (key > open) table.delete(key - open);
  }
  expect(index.next()).toBe(0);
  expect(index.size).toBeLessThanOrEqual(2 * table.size + UNCHECKED_SIZE_MAX);
});

test('entries that end in their order leave at once, with one look each', () => {
  let [ended, looks] = [0, 0];
  const heap = new Heap<number>(
    (a, b) => a < b,
    (number) => ++looks > 0 && number > ended,
  );
  for (let number = 1; number <= 300; number++) heap.push(number);
  for (ended = 1; ended <= 100; ended++) heap.dropSomeOutdated();
  expect([heap.size, heap.peek(), looks]).toEqual([200, 101, 100]);
});
