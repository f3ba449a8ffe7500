/** The index of variables by scope follows their table. */
import { expect, test } from 'vitest';
import { UndoLog } from './undo-log.ts';
import { Variables } from './variables.ts';

test('a scope that ends takes its variables and their size along, and an undo brings them back in their order', () => {
  const undoLog = new UndoLog();
  const variables = new Variables(undoLog, () => undefined);
  let told = 0;
  variables.watchBytes((_scopeKey, by) => {
    told += by;
  });
  const seen = () => ({ names: [...variables.of(1).keys()], rows: variables.table.size, bytes: variables.bytesOf(1), told });
  for (const [key, name] of ['b', 'a', 'c'].entries()) variables.put({ key: key + 2, scopeKey: 1, name, value: 'true' });
  undoLog.begin();
  variables.removeScope(1);
  expect(seen()).toEqual({ names: [], rows: 0, bytes: 0, told: 0 });
  undoLog.rollback();
  expect(seen()).toEqual({ names: ['b', 'a', 'c'], rows: 3, bytes: 15, told: 15 });
});
