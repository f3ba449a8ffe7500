/**
 * Tests the search for the oldest message that a process has not received. It continues from a
 * remembered position, and must find the same message as a search from the start, also after an
 * undo.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { valueTypes } from '../../protocol/value-types.ts';
import { Messages } from './messages.ts';
import { Residency } from './residency.ts';
import { UndoLog } from './undo-log.ts';

const group = { tenantId: '<default>', name: 'paid', correlationKey: 'k' };
const processes = ['a', 'b'];
const nowMs = 100;

/** Finds the oldest message by a search through all messages, for comparison. */
function searched(messages: Messages, bpmnProcessId: string): number | undefined {
  const keys = [...messages.table.entries()]
    .filter(([, { value, processIds }]) => value.deadline > nowMs && !processIds.includes(bpmnProcessId))
    .map(([key]) => key);
  return keys.length === 0 ? undefined : Math.min(...keys);
}

test('the oldest message for a process is found, whatever was given, taken back, expired or undone', async () => {
  const move = fc.tuple(
    fc.constantFrom('publish', 'give', 'give', 'give', 'back', 'expire', 'undo'),
    fc.nat(),
    fc.constantFrom(...processes),
  );
  await fc.assert(
    fc.property(fc.array(move, { minLength: 60, maxLength: 300 }), (moves) => {
      const undoLog = new UndoLog();
      const messages = new Messages(undoLog, new Residency());
      let next = 1;
      const change = (kind: string, at: number, bpmnProcessId: string): void => {
        const keys = [...messages.table.entries()].map(([key]) => key);
        const key = keys[at % Math.max(1, keys.length)] ?? 0;
        const deadline = at % 9 === 0 ? nowMs : nowMs + 1;
        if (kind === 'publish')
          messages.table.put(next++, { value: valueTypes.MESSAGE.codec.complete({ ...group, timeToLive: 1, deadline }), processIds: [] });
        else if (kind === 'give') messages.correlate(messages.oldestFor(bpmnProcessId, group, nowMs) ?? -1, bpmnProcessId);
        else if (kind === 'back') messages.uncorrelate(key, bpmnProcessId);
        else if (kind === 'expire') messages.table.delete(key);
      };
      for (let count = 0; count < 60; count++) change('publish', 1, 'a');
      for (const [kind, at, bpmnProcessId] of moves) {
        undoLog.begin();
        change(kind === 'undo' ? (['expire', 'give', 'back'][at % 3] ?? '') : kind, at, bpmnProcessId);
        if (kind === 'undo') {
          // The search before the undo stores its position.
          for (const id of processes) messages.oldestFor(id, group, nowMs);
          undoLog.rollback();
        } else undoLog.commit();
        for (const id of processes) expect(messages.oldestFor(id, group, nowMs)).toBe(searched(messages, id));
      }
    }),
    { numRuns: 30 },
  );
});
