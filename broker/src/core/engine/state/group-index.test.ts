/**
 * Tests that groups stay sorted and without duplicates, in whatever order rows are added, removed and
 * restored, and that names of groups never collide.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ElementInstanceRow, ElementInstances } from './element-instances.ts';
import { groupName, OrderedGroups } from './group-index.ts';
import { Residency } from './residency.ts';
import { UndoLog } from './undo-log.ts';
import { Variables } from './variables.ts';

test('a group is the sorted set of what was added and not removed', async () => {
  const moves = fc.array(fc.tuple(fc.boolean(), fc.integer({ min: 0, max: 20 })));
  await fc.assert(
    fc.property(moves, (steps) => {
      const groups = new OrderedGroups<number>((a, b) => a - b);
      const expected = new Set<number>();
      for (const [adds, entry] of steps) {
        if (adds) groups.add('g', entry);
        else groups.remove('g', entry);
        if (adds) expected.add(entry);
        else expected.delete(entry);
      }
      expect(groups.of('g')).toEqual([...expected].sort((a, b) => a - b));
    }),
  );
});

test('different parts give different names', () => {
  expect(groupName('a', 'b:c')).not.toBe(groupName('a:b', 'c'));
  expect(groupName('', '1:a')).not.toBe(groupName('1:a', ''));
});

test('what an undone step has removed is back in its place', () => {
  const undoLog = new UndoLog();
  const elements = new ElementInstances(undoLog, new Residency());
  const variables = new Variables(undoLog, () => {});
  for (const key of [2, 3, 4, 5]) {
    elements.table.put(key, { flowScopeKey: 1, processInstanceKey: 1 } as ElementInstanceRow);
    variables.put({ key: key + 10, scopeKey: 1, name: `v${key}`, value: '1' });
  }
  undoLog.begin();
  for (const key of [3, 5, 2]) {
    elements.table.delete(key);
    variables.table.delete(key + 10);
  }
  undoLog.rollback();
  expect([...elements.children(1)]).toEqual([2, 3, 4, 5]);
  expect([...variables.of(1).keys()]).toEqual(['v2', 'v3', 'v4', 'v5']);
});
