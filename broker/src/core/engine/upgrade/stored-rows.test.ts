/** Tests that rows of an earlier release become events that can be written. */
import { expect, test } from 'vitest';
import { encodeRecord } from '../../protocol/record-codec.ts';
import { valueTypes } from '../../protocol/value-types.ts';
import { State } from '../state/state.ts';
import { definitionRecords, instanceRecords, pageRecords } from '../state/state-records.ts';
import { TABLES } from '../state/tables.ts';
import { completeRow } from './stored-rows.ts';

const moment = { position: 1, timestampMs: 0 };

test.each([
  ['incidents', 'INCIDENT', {}],
  ['messages', 'MESSAGE', { processIds: [] }],
  ['jobs', 'JOB', { state: 'ACTIVATABLE' }],
  ['user-tasks', 'USER_TASK', { state: 'CREATED' }],
  ['timers', 'TIMER', {}],
  ['creations', 'PROCESS_INSTANCE_CREATION', {}],
  ['signal-subscriptions', 'SIGNAL_SUBSCRIPTION', {}],
  ['conditional-subscriptions', 'CONDITIONAL_SUBSCRIPTION', {}],
  ['message-subscriptions', 'MESSAGE_SUBSCRIPTION', { state: 'CREATED' }],
  ['message-start-subscriptions', 'MESSAGE_START_EVENT_SUBSCRIPTION', {}],
  ['forms', 'FORM', {}],
  ['resources', 'RESOURCE', {}],
  ['decisions', 'DECISION', {}],
] as const)('a stored row of %s that lacks fields is exported with their initial values', (table, valueType, members) => {
  const state = new State(true);
  state.tables.get(TABLES[table])?.load(7, { ...members, value: { tenantId: 'acme' } });
  const records = [...definitionRecords(state, moment), ...instanceRecords(state, moment)];
  expect(records).toMatchObject([{ valueType, value: { ...valueTypes[valueType].codec.initial, tenantId: 'acme' } }]);
  for (const record of records) expect(encodeRecord(record).length).toBeGreaterThan(0);
});

test('so is a row in the page of an instance that is not in memory', () => {
  const rows = [{ table: TABLES.jobs, key: 7, row: { state: 'ACTIVATABLE', value: { type: 'pay' } } }];
  expect([...pageRecords(rows, moment)]).toMatchObject([{ value: valueTypes.JOB.codec.complete({ type: 'pay' }) }]);
});

test('a job whose outcome is held is exported without its lease', () => {
  const rows = ['ACTIVATED', 'REPORTED'].map((state, key) => ({ table: TABLES.jobs, key, row: { state, value: { deadline: 5 } } }));
  expect([...pageRecords(rows, moment)]).toMatchObject([{ value: { deadline: 5 } }, { value: { deadline: -1 } }]);
});

test('a value inside a value is completed, and a complete row is not copied', () => {
  const { initial } = valueTypes.JOB.codec;
  expect(completeRow('jobs', { value: { ...initial, result: {} } })).toEqual({ value: initial });
  const incident = { value: valueTypes.INCIDENT.codec.initial };
  expect(completeRow('incidents', incident)).toBe(incident);
});

test('a settled subscription has its members in the order in which the engine writes them, so that the hashes of replicas agree', () => {
  const row = { subscriptionKey: 7n, askedPartitionId: 0 };
  expect(completeRow('settled-subscriptions', row)).toBe(row);
  expect(Object.entries(completeRow('settled-subscriptions', { subscriptionKey: 7n }))).toEqual(Object.entries(row));
});
