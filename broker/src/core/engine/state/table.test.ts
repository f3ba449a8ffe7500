/** Tests which changes a table hands to the store. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type RowChange, Table } from './table.ts';
import { UndoLog } from './undo-log.ts';

const key = fc.integer({ min: 1, max: 8 });
const step = fc.record({
  changes: fc.array(fc.record({ key, isPut: fc.boolean() }), { maxLength: 6 }),
  isUndone: fc.boolean(),
  isStored: fc.boolean(),
});

test('the store has the rows of the table after each hand-over, and deletes only rows that it has', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const undoLog = new UndoLog();
      const table = new Table<number, object>('jobs', undoLog);
      const store = new Map<number | string, object>();
      let version = 0;
      for (const { changes, isUndone, isStored } of steps) {
        undoLog.begin();
        for (const change of changes)
          if (change.isPut) table.put(change.key, { version: ++version });
          else table.delete(change.key);
        if (isUndone) undoLog.rollback();
        else undoLog.commit();
        if (!isStored) continue;
        const { dirtyCount } = table;
        const handed: RowChange[] = [];
        table.takeDirty(handed);
        expect([handed.length, new Set(handed.map((change) => change.key)).size]).toEqual([dirtyCount, dirtyCount]);
        for (const change of handed)
          if (change.row === null) expect(store.delete(change.key)).toBe(true);
          else store.set(change.key, change.row);
        expect(store).toEqual(new Map(table.entries()));
      }
    }),
    { numRuns: 500 },
  );
});

test('a row in a page is not handed over until it leaves the page', () => {
  const table = new Table<number, object>('jobs', new UndoLog());
  table.load(1, { stored: true });
  table.put(2, { stored: false });
  expect([table.moveToPage(1), table.moveToPage(2), table.dirtyCount]).toEqual([true, false, 0]);
  table.leavePage(2);
  const handed: RowChange[] = [];
  table.takeDirty(handed);
  expect(handed).toEqual([{ table: table.id, key: 2, row: { stored: false } }]);
});
