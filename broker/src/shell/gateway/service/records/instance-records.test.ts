/** When the records of an instance are complete, and why not. */
import { expect, test } from 'vitest';
import { wireKey } from '../../../../core/protocol/key.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import { FIRST_POSITION } from '../../../partition/replica/raft/raft-entries.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { recordsOfInstance } from './instance-records.ts';

const KEY = 7;
const COMPACTED = 100;

function event(valueType: 'PROCESS_INSTANCE' | 'INSTANCE_MOVE', intent: string, key: number, given: object): object {
  const value = valueTypes[valueType].codec.complete(given);
  return { recordType: 'EVENT', valueType, intent, key, value, timestampMs: 0, sourcePosition: COMPACTED };
}

const start = event('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', KEY, { processInstanceKey: KEY });
const step = event('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', KEY + 1, { processInstanceKey: KEY });
const other = event('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', 1, { processInstanceKey: 1 });
const arrival = event('INSTANCE_MOVE', 'ARRIVED', 1, { processInstanceKey: 1, instanceKeys: [1, KEY] });
const steps = (count: number): object[] => Array(count).fill(step);

function answerOf(firstPosition: number, log: readonly object[]): Promise<object> {
  const partition = {
    id: 1,
    refreshStatus: async () => undefined,
    status: () => ({ firstPosition, committedPosition: firstPosition + log.length - 1 }),
    readRecords(from: number) {
      const left = log.map((record, index) => ({ ...record, position: firstPosition + index })).slice(from - firstPosition);
      return { next: async (max: number) => left.splice(0, max), close() {} };
    },
  };
  const context = { cluster: { clusterId: 0, version: '' }, router: { ofKey: () => partition } } as unknown as GatewayContext;
  const date = new Date(0).toISOString();
  const instance = { processInstanceKey: String(wireKey(1, KEY)), startDate: date, endDate: date } as Item<'processInstances'>;
  return recordsOfInstance(instance, context, new AbortController().signal);
}

test.each([
  ['all that was ever written', FIRST_POSITION, [step]],
  ['the start', COMPACTED, [other, start, step]],
  ['the arrival from another cluster', COMPACTED, [other, arrival, step]],
  ['as many as fit in an answer', COMPACTED, [other, start, ...steps(999)]],
])('they are complete if the log has %s', async (_name, firstPosition, log) => {
  expect(await answerOf(firstPosition, log)).toMatchObject({ isComplete: true, lacksBeginning: false, hasMore: false });
});

test.each([
  ['nothing', []],
  ['only later steps', [other, step]],
  ['the start, but not the step that has created the instance', [{ ...start, sourcePosition: COMPACTED - 1 }]],
])('the beginning is missing if the log has %s', async (_name, log) => {
  expect(await answerOf(COMPACTED, log)).toMatchObject({ isComplete: false, lacksBeginning: true, hasMore: false });
});

test('the limit counts also in the batch in which the instance ends', async () => {
  const log = [other, start, ...steps(1_000), { ...other, timestampMs: 60_000 }];
  expect(await answerOf(COMPACTED, log)).toMatchObject({ isComplete: false, lacksBeginning: false, hasMore: true });
});
