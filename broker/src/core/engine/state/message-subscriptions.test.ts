/** Tests that the index of free subscriptions finds the same as a search through all of them. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { valueTypes } from '../../protocol/value-types.ts';
import { MessageSubscriptions } from './message-subscriptions.ts';
import { Residency } from './residency.ts';
import { UndoLog } from './undo-log.ts';

const processes = ['a', 'ab', 'b'];
const change = fc.record({
  key: fc.nat(30),
  state: fc.constantFrom('CREATED', 'CREATED', 'CORRELATING', undefined),
  bpmnProcessId: fc.constantFrom(...processes),
  correlationKey: fc.constantFrom('k', 'other'),
  elementInstanceKey: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
});

test('each process has the free subscription of its lowest element first, whatever came and went', async () => {
  await fc.assert(
    fc.property(fc.array(change, { size: 'medium' }), (changes) => {
      const subscriptions = new MessageSubscriptions(new UndoLog(), new Residency());
      for (const { key, state, ...members } of changes) {
        const value = valueTypes.MESSAGE_SUBSCRIPTION.codec.complete({ tenantId: 't', messageName: 'paid', ...members });
        if (state === undefined) subscriptions.table.delete(key);
        else subscriptions.table.put(key, { value, state, offer: undefined });
      }
      const free = [...subscriptions.table.entries()]
        .filter(([, { state, value }]) => state === 'CREATED' && value.correlationKey === 'k')
        .map(([key, { value }]) => ({ key, bpmnProcessId: value.bpmnProcessId, elementInstanceKey: value.elementInstanceKey }))
        .sort((a, b) => Number(a.elementInstanceKey - b.elementInstanceKey) || a.key - b.key);
      const firstOf = (id: string) => free.find(({ bpmnProcessId }) => bpmnProcessId === id);
      expect(subscriptions.firstFreeOfEach('t', 'paid', 'k')).toEqual(free.filter((one) => one === firstOf(one.bpmnProcessId)));
      for (const id of processes) expect(subscriptions.firstFree('t', 'paid', 'k', id)).toBe(firstOf(id)?.key);
    }),
  );
});
