/** The check of the histories after a move must find planted faults. */
import { expect, test } from 'vitest';
import { type HistoryRow, movedHistoryFaults } from './moved-history.ts';

const former = { processInstanceKey: '1', state: 'TERMINATED', movedToKey: '2' };
const present = { processInstanceKey: '2', state: 'COMPLETED', movedFromKey: '1' };

test.each<[string, HistoryRow[], number, number]>([
  ['nothing is wrong', [former, present], 0, 0],
  ['it has not arrived', [former], 1, 0],
  ['it still waits', [former, { ...present, state: 'ACTIVE' }], 1, 0],
  ['it has arrived twice', [former, present, { ...present, processInstanceKey: '3' }], 0, 1],
  ['it has also ended at the source', [{ processInstanceKey: '1', state: 'COMPLETED' }, present], 1, 1],
])('%s', (_name, rows, lost, doubled) => {
  expect(movedHistoryFaults(['1'], rows)).toMatchObject({ lost: { length: lost }, doubled: { length: doubled } });
});
