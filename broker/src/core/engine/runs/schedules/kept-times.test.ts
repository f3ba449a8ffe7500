/** Neither a failed run nor a backfill costs a schedule its times. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Value } from '../../../protocol/value-types.ts';
import { MINUTE_MS, SchedulingFleet } from '../../testing/schedules.suite.ts';
import { QUEUED_MAX } from './schedule-draft.ts';

let fleet: SchedulingFleet;
beforeEach(() => {
  fleet = new SchedulingFleet();
});
afterEach(() => fleet.checkReplay());

const span = (from: number, to: number) => ({ fromMs: from * MINUTE_MS, toMs: to * MINUTE_MS });
const list = (asked: Partial<Value<'SCHEDULE_LIST'>>) =>
  fleet.submit(0, 'SCHEDULE_LIST', 'LIST', { pageSize: 10, ...asked })?.value as Value<'SCHEDULE_LIST'>;
const failing = (): number[] => [list({ isFailing: true }).views.length, fleet.engine(0).state.schedules.index.sums.failing];

function failFirstJob(retries = 0): void {
  fleet.to(fleet.keysIn('jobs')[0] ?? 0n, 'JOB', 'FAIL', { retries, errorMessage: 'disk full' });
  fleet.pass(1);
}

test.each([
  ['SKIP', 2],
  ['QUEUE', 2],
  ['REPLACE', 1],
] as const)('with overlap %s, the time after a failed run starts', (overlap, instances) => {
  fleet.set({ overlap });
  fleet.runTo(1);
  failFirstJob();
  expect(failing()).toEqual([1, 1]);
  fleet.runTo(2);
  expect([fleet.started(), fleet.roots().length, fleet.view().lastRun.state]).toEqual([[1, 2], instances, 'RUNNING']);
});

test('a failure starts the time that waits for its run', () => {
  fleet.set({ overlap: 'QUEUE' });
  fleet.runTo(2);
  failFirstJob();
  expect(fleet.started()).toEqual([1, 2]);
});

test('a run that is retried counts as an overlap', () => {
  fleet.set();
  fleet.runTo(1);
  failFirstJob();
  fleet.to(fleet.keysIn('jobs')[0] ?? 0n, 'JOB', 'UPDATE_RETRIES', { retries: 3 });
  fleet.to(fleet.keysIn('incidents')[0] ?? 0n, 'INCIDENT', 'RESOLVE');
  expect(failing()).toEqual([0, 0]);
  failFirstJob(2);
  fleet.runTo(2);
  expect([fleet.started(), fleet.view().lastRun.failedAttempts, failing()]).toEqual([[1], 1, [1, 1]]);
  fleet.finish();
  expect(failing()).toEqual([0, 0]);
});

test.each([
  ['QUEUE', [1]],
  ['ALLOW', [1, 2]],
] as const)('with overlap %s, a failure pauses a schedule that asks for it, until the resume', (overlap, started) => {
  fleet.set({ overlap, pausesOnFailure: true });
  fleet.runTo(2);
  failFirstJob();
  fleet.runTo(4);
  expect([fleet.started(), fleet.view(), failing()]).toMatchObject([started, { isPaused: true, pausedByKey: fleet.roots()[0] }, [1, 1]]);
  fleet.give('RESUME');
  expect([fleet.started(), fleet.view()]).toMatchObject([started, { isPaused: false, pausedByKey: -1n }]);
  fleet.runTo(5);
  expect(fleet.started()).toEqual([...started, 5]);
});

test.each([
  [4, [10, 20, 30, 40, 50, 60, 70, 80, 90, 100]],
  [9, [10, 20, 30, 40, 50, 60, 70, 80, 90, 100]],
  [14, [10, 20, 30, 40, 50, 70, 90]],
])('runs of %i minutes skip no more times with a backfill than without, and catch up', (minutes, times) => {
  fleet.jumpTo(41);
  fleet.set({ everyMs: 10 * MINUTE_MS });
  fleet.give('BACKFILL', span(10, 40));
  for (let [now, busy] = [42, 1]; now < 400; now++, busy = fleet.roots().length > 0 ? busy + 1 : 0) {
    fleet.jumpTo(now);
    if (busy < minutes) continue;
    fleet.finish();
    busy = 0;
  }
  expect(fleet.started().filter((time) => time <= 100)).toEqual(times);
  expect([...fleet.engine(0).state.schedules.all()]).toMatchObject([{ progress: { waiting: [], deferred: [], backlog: 0 } }]);
});

test.each(['SKIP', 'QUEUE'] as const)('with overlap %s, a long backfill leaves a limited room for current times', (overlap) => {
  fleet.jumpTo(200);
  fleet.set({ overlap });
  fleet.give('BACKFILL', span(1, 200));
  fleet.runTo(203 + QUEUED_MAX);
  expect(fleet.view()).toMatchObject({ waiting: 200 + QUEUED_MAX, skipped: 2 });
});

test.each([
  ['Asia/Shanghai', '2024-11-01', '2024-10-31T16:00Z', 24],
  ['Europe/Berlin', '2024-10-27', '2024-10-26T22:00Z', 25],
  ['America/Santiago', '2024-09-08', '2024-09-08T04:00Z', 23],
  ['', '2024-11-01', '2024-11-01T00:00Z', 24],
])('in the zone %j, a backfill of %s covers that day', (timeZone, date, first, added) => {
  fleet.nowMs = Date.UTC(2025, 0);
  fleet.set({ cron: '@hourly', timeZone });
  const answer = fleet.give('BACKFILL', { fromMs: Date.parse(date), toMs: Date.parse(date), isFromDate: true, isToDate: true });
  expect(answer).toMatchObject({ added, view: { lastRun: { timeMs: Date.parse(first) } } });
});

test('an interval counts from the start, nothing runs after the end, and a later end revives the schedule', () => {
  const settings = { processId: 'instant', everyMs: 2 * MINUTE_MS, startAtMs: 3 * MINUTE_MS, endAtMs: 7 * MINUTE_MS };
  fleet.set(settings);
  fleet.runTo(10);
  expect(fleet.give('BACKFILL', span(0, 10))).toMatchObject({ added: 0, repeated: 3 });
  expect(fleet.engine(0).state.schedules.index.sums).toMatchObject({ active: 0, ended: 1 });
  fleet.set({ ...settings, endAtMs: 0 });
  fleet.runTo(12);
  expect(fleet.started()).toEqual([3, 5, 7, 11]);
});

test('a new end keeps the times that a pause has missed before it', () => {
  const settings = { processId: 'instant', missed: 'ALL' } as const;
  fleet.set(settings);
  fleet.give('PAUSE');
  fleet.runTo(5);
  fleet.set({ ...settings, endAtMs: 4 * MINUTE_MS });
  fleet.give('RESUME');
  fleet.pass(5);
  expect(fleet.started()).toEqual([1, 2, 3, 4]);
});

test('a new end drops the times of a backfill after it', () => {
  fleet.jumpTo(10);
  fleet.set();
  fleet.give('BACKFILL', span(1, 6));
  fleet.set({ endAtMs: 3 * MINUTE_MS });
  for (let run = 0; run < 6; run++) fleet.finish();
  expect(fleet.started()).toEqual([1, 2, 3]);
});

test('a page reads only its own schedules', () => {
  for (let number = 100; number < 400; number++) fleet.set({}, { scheduleId: `c${number}` });
  fleet.give('REMOVE', { scheduleId: 'c201' });
  const named = vi.spyOn(fleet.engine(0).state.schedules, 'named');
  expect(list({ pageSize: 2, after: '<default> c200' }).views).toMatchObject([{ scheduleId: 'c202' }, { scheduleId: 'c203' }]);
  expect([...list({ isFailing: true }).views, ...list({ tenantId: '0' }).views]).toEqual([]);
  expect(named).toHaveBeenCalledTimes(3);
  expect(list({ pageSize: 500 }).views).toHaveLength(299);
});
