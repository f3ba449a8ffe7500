/** Tests which jobs a member names to a new leader. */
import { expect, test } from 'vitest';
import type { CommandOf } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import type { Answer } from '../../partition/replica/partition.ts';
import { HeldJobs } from './held-jobs.ts';

const key = 7;
const command: CommandOf<'JOB'> = { valueType: 'JOB', intent: 'FAIL', key, value: valueTypes.JOB.codec.initial };
const accepted = { kind: 'record', record: { recordType: 'EVENT', valueType: 'JOB' } } as Extract<Answer, { kind: 'record' }>;

test('a job is held until its lease is over, also if the clock of this member is not that of the leader', () => {
  for (const nowMs of [0, 500_000, 2_000_000]) {
    let elapsedMs = 0;
    const held = new HeldJobs({ nowMs: () => nowMs + elapsedMs, monotonicMs: () => elapsedMs });
    held.add([{ key, value: valueTypes.JOB.codec.complete({ deadline: 500_000 + 10_000, timeout: 10_000 }) }]);
    elapsedMs = 9_000;
    expect(held.keys()).toEqual([key]);
    elapsedMs = 11_000;
    expect(held.keys()).toEqual([]);
  }
});

test('a job that a worker has got again is held, although the answer about the former activation comes later', () => {
  const held = new HeldJobs({ nowMs: () => 0, monotonicMs: () => 0 });
  const add = (deadline: number): void => held.add([{ key, value: valueTypes.JOB.codec.complete({ deadline, timeout: 100 }) }]);
  add(100);
  const former = held.deadlineOf(key);
  add(200);
  held.answered(command, accepted, former);
  expect(held.keys()).toEqual([key]);
  held.answered(command, accepted, held.deadlineOf(key));
  expect(held.keys()).toEqual([]);
});

test.each(['UPDATE_TIMEOUT', 'UPDATE'] as const)('a job is held for longer after an accepted %s of its timeout', (intent) => {
  let elapsedMs = 0;
  const held = new HeldJobs({ nowMs: () => elapsedMs, monotonicMs: () => elapsedMs });
  held.add([{ key, value: valueTypes.JOB.codec.complete({ deadline: 1_000, timeout: 1_000 }) }]);
  const value = valueTypes.JOB.codec.complete({ timeout: 5_000, retries: 3, changedAttributes: ['retries', 'timeout'] });
  const rejected = {
    kind: 'record',
    record: { recordType: 'COMMAND_REJECTION', rejectionType: 'INVALID_ARGUMENT', timestampMs: 0 },
  } as Answer;
  held.answered({ ...command, intent, value }, rejected, 1_000);
  expect(held.keys()).toEqual([key]);
  elapsedMs = 500;
  held.answered({ ...command, intent, value }, { ...accepted, record: { ...accepted.record, timestampMs: 500 } }, 1_000);
  elapsedMs = 5_400;
  expect(held.keys()).toEqual([key]);
  elapsedMs = 5_600;
  expect(held.keys()).toEqual([]);
});

test('a job of a member that has stopped is held until its lease is over, by the clock of the leader', () => {
  let elapsedMs = 0;
  const stopping = new HeldJobs({ nowMs: () => 0, monotonicMs: () => 70_000.5 + elapsedMs });
  const staying = new HeldJobs({ nowMs: () => 0, monotonicMs: () => elapsedMs });
  stopping.add([{ key, value: valueTypes.JOB.codec.complete({ deadline: 510_000, timeout: 10_000 }) }]);
  elapsedMs = 4_000;
  staying.takeOver(stopping.leave());
  elapsedMs = 9_000;
  expect(staying.keys()).toEqual([key]);
  elapsedMs = 11_000;
  expect(staying.keys()).toEqual([]);
});

test('a job that another member gave out is held when its lease is renewed here', () => {
  const held = new HeldJobs({ nowMs: () => 0, monotonicMs: () => 0 });
  const renewal = { ...command, intent: 'UPDATE_TIMEOUT', value: valueTypes.JOB.codec.complete({ timeout: 5_000 }) } as const;
  held.answered(renewal, { ...accepted, record: { ...accepted.record, timestampMs: 500 } }, undefined);
  expect(held.leave()).toEqual({ nowMs: 500, leases: [[key, 5_500]] });
});

test("a job stays held when a late worker's token is not found", () => {
  const held = new HeldJobs({ nowMs: () => 0, monotonicMs: () => 0 });
  held.add([{ key, value: valueTypes.JOB.codec.complete({ deadline: 100, timeout: 100 }) }]);
  const notFound = { kind: 'record', record: { recordType: 'COMMAND_REJECTION', rejectionType: 'NOT_FOUND' } } as Answer;
  held.answered({ ...command, value: { ...command.value, leaseToken: 'f.late' } }, notFound, 100);
  expect(held.keys()).toEqual([key]);
  held.answered(command, notFound, 100);
  expect(held.keys()).toEqual([]);
});
