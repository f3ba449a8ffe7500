/** After a restore, no time starts by itself that the former timeline may have started. */
import { expect, test } from 'vitest';
import { jobResource } from '../../../protocol/job-definition.ts';
import type { AnyRecord } from '../../../protocol/record.ts';
import { timeline, UNTIL_RESUME } from '../../../protocol/values/timeline.ts';
import { MINUTE_MS, SchedulingFleet } from '../../testing/schedules.suite.ts';

/** Begins a timeline with the present state, as a restore does. */
function restore(fleet: SchedulingFleet, lostUntil: number): void {
  const engine = fleet.engine(0);
  const event = { recordType: 'EVENT', valueType: 'TIMELINE', intent: 'RESTORED', key: engine.state.partition.lastKey };
  // Without a new position, the cluster needs no activation in its fleet.
  const record = { ...fleet.records.at(-1)?.record, ...event, position: 0, value: timeline.codec.complete({ lostUntil }) } as AnyRecord;
  engine.replay(record);
  fleet.records.push({ clusterId: 0, engine, record });
}

function resumeAt(fleet: SchedulingFleet, minutes: number): void {
  fleet.jumpTo(minutes);
  fleet.submit(0, 'TIMELINE', 'RESUME', {});
  fleet.pass(1);
}

test.each([
  ['ALL', [1, 5, 6, 7]],
  ['ONCE', [1, 6, 7]],
] as const)('the lost times are left out, and those of the outage are missed (%s)', (missed, started) => {
  const fleet = new SchedulingFleet();
  fleet.set({ processId: 'instant', missed });
  fleet.runTo(1);
  restore(fleet, 4 * MINUTE_MS);
  resumeAt(fleet, 6.5);
  fleet.runTo(7);
  expect(fleet.started()).toEqual(started);
  fleet.checkReplay();
});

test('the schedule names them, and a backfill starts them', () => {
  const fleet = new SchedulingFleet();
  fleet.set({ processId: 'instant' });
  fleet.runTo(1);
  restore(fleet, UNTIL_RESUME);
  resumeAt(fleet, 3.5);
  const error = expect.stringContaining('backfill 1970-01-01T00:02:00.000Z 1970-01-01T00:03:30.000Z') as string;
  expect(fleet.view()).toMatchObject({ skipped: 2, nextMs: 4 * MINUTE_MS, lastRun: { state: 'NOT_STARTED', error } });
  expect(fleet.give('BACKFILL', { fromMs: MINUTE_MS, toMs: 3 * MINUTE_MS })).toMatchObject({ added: 2, repeated: 1 });
  fleet.pass(2);
  fleet.runTo(4);
  expect(fleet.started()).toEqual([1, 2, 3, 4]);
});

test('waiting times are left out, and the active run still holds the next one back', () => {
  const fleet = new SchedulingFleet();
  fleet.set({ overlap: 'QUEUE' });
  fleet.runTo(3);
  restore(fleet, UNTIL_RESUME);
  resumeAt(fleet, 3.5);
  expect(fleet.view()).toMatchObject({ waiting: 0, skipped: 2, lastRun: { state: 'RUNNING' } });
  fleet.runTo(4);
  expect(fleet.started()).toEqual([1]);
  fleet.finish();
  expect(fleet.started()).toEqual([1, 4]);
});

test('a planned promotion before the resume keeps the loss, and a second resume loses nothing more', () => {
  const fleet = new SchedulingFleet();
  fleet.set({ processId: 'instant', missed: 'ALL' });
  restore(fleet, UNTIL_RESUME);
  restore(fleet, 0);
  resumeAt(fleet, 2.5);
  fleet.nowMs = 4.5 * MINUTE_MS;
  fleet.submit(0, 'TIMELINE', 'RESUME', {});
  fleet.pass(1);
  expect(fleet.started()).toEqual([3, 4]);
});

test('a schedule whose job type has lost its process names the remedy', () => {
  const fleet = new SchedulingFleet();
  fleet.becomeHome();
  fleet.submit(0, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')] });
  fleet.set({ processId: 'job.mail', jobType: 'mail' });
  const resourceKey = fleet.engine(0).state.definitions.latest('<default>', 'job.mail')?.value.processDefinitionKey ?? -1;
  fleet.submit(0, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  fleet.runTo(1);
  expect(fleet.view().lastRun.error).toContain('set the schedule again');
});
