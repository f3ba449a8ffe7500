/** The sums over time: what they measure, who sees them, and how they age. */

import { expect, test } from 'vitest';
import { answered, directReadModel } from '../../../../../../test/features/history/direct-read-model.ts';
import { EngineFleet } from '../../../../core/engine/testing/engine-fleet.suite.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { binOf, boundOf } from '../../../../summaries/durations.ts';
import { HAS_TIME_SUMS } from '../meta.ts';
import type { VisiblePart } from '../queries.ts';
import { testDatabase } from '../test-database.suite.ts';
import { SERIES_MAX } from './series.ts';
import { during, eventAt, SummedHistory, totalOf } from './summed-history.suite.ts';

const database = testDatabase();
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const START = Date.UTC(2020, 0, 1);
const FIRST_HOUR = during(START, START + HOUR, HOUR);

const deployed = (key: number, bpmnProcessId: string, tenantId = '<default>') =>
  eventAt(START, 'PROCESS', 'CREATED', key, { bpmnProcessId, tenantId });

/** The events of an instance with one job, whose key follows its own. Times are from the start. */
function run(key: number, processDefinitionKey = 1, type = 'pay') {
  const place = { processInstanceKey: key, processDefinitionKey };
  const instance = (ms: number, intent: string, more = {}) => eventAt(START + ms, 'PROCESS_INSTANCE', intent, key, { ...place, ...more });
  const job = (ms: number, intent: string, more = {}) => eventAt(START + ms, 'JOB', intent, key + 1, { ...place, type, ...more });
  const activated = (ms: number) => eventAt(START + ms, 'JOB_BATCH', 'ACTIVATED', 0, { jobKeys: [key + 1], timeout: 1_000 });
  const begun = (ms: number) => [instance(ms, 'ELEMENT_ACTIVATING'), job(ms, 'CREATED')];
  const whole = (ms: number) => [...begun(ms), activated(ms + 8), job(ms + 40, 'COMPLETED'), instance(ms + 64, 'ELEMENT_COMPLETED')];
  return { instance, job, activated, begun, whole };
}

async function historyWith(...records: readonly AnyRecord[]): Promise<SummedHistory> {
  const history = await SummedHistory.open(database);
  await history.write([deployed(1, 'order')]);
  await history.write(records);
  return history;
}

const countsOf = (...durations: readonly number[]) => Object.fromEntries(durations.map((ms) => [boundOf(binOf(ms)), 1]));

test.each([false, true])('a backoff, a sleep and an incident are no waiting; with a restart at each event: %s', async (restarts) => {
  const { instance, job, activated, begun } = run(10);
  const incident = (ms: number, intent: string) => eventAt(START + ms, 'INCIDENT', intent, 12, { processDefinitionKey: 1, jobKey: 11 });
  const records = [
    [...begun(0), job(5, 'PRIORITY_UPDATED'), activated(10)],
    [job(60, 'TIMEOUT_UPDATED', { deadline: 1 }), job(90, 'RETRIES_UPDATED'), job(110, 'FAILED', { retries: 1 })],
    [job(10_000, 'RECURRED_AFTER_BACKOFF', { timeout: 1 }), activated(10_020), job(10_220, 'PARKED')],
    [job(100_000, 'UNPARKED'), activated(100_040), job(100_440, 'FAILED', { retries: 0 }), incident(100_440, 'CREATED')],
    [job(150_000, 'RETRIES_UPDATED'), incident(200_000, 'RESOLVED'), activated(200_080), job(200_880, 'TIMED_OUT')],
    [activated(201_040), job(202_640, 'COMPLETED'), instance(202_640, 'ELEMENT_COMPLETED')],
  ].flat();
  const history = await historyWith(...(restarts ? [] : records));
  for (const record of restarts ? records : []) {
    await history.restart();
    await history.write([record]);
  }
  const [hour] = await history.overTime(FIRST_HOUR);
  expect(hour).toMatchObject({ startedInstances: 1, completedInstances: 1, incidents: 1, createdJobs: 1, completedJobs: 1, failedJobs: 2 });
  expect([hour?.jobWaiting.counts, hour?.jobRunning.counts, hour?.instanceDuration.counts]).toEqual([
    countsOf(10, 20, 40, 80, 160),
    countsOf(100, 200, 400, 800, 1_600),
    countsOf(202_640),
  ]);
});

test('a caller gets the sums of what it may read, each event once', async () => {
  const history = await historyWith(
    ...[deployed(2, 'refund'), deployed(3, 'order', 'north'), deployed(4, 'refund', 'north')],
    ...[1, 2, 3, 4].flatMap((definition) =>
      Array.from({ length: 2 ** (definition - 1) }, (_, index) => run(100 * definition + 2 * index, definition).begun(0)).flat(),
    ),
  );
  const seen = async (visible: readonly VisiblePart[] | undefined, about = {}) => {
    const [hour] = await history.overTime({ ...FIRST_HOUR, ...about }, { visible });
    const [ofType] = await history.overTime({ ...FIRST_HOUR, ...about, jobType: 'pay' }, { visible });
    const { startedInstances, openInstances, createdJobs, openJobs } = hour ?? {};
    return [...new Set([startedInstances, openInstances, createdJobs, openJobs, ofType?.createdJobs, ofType?.openJobs])];
  };
  const [north, orders] = [{ tenantIds: ['north'] }, { processIds: ['order'] }];
  expect([await seen(undefined), await seen([]), await seen([north]), await seen([orders])]).toEqual([[15], [0], [12], [5]]);
  expect([await seen([north, orders]), await seen([{ ...north, ...orders }])]).toEqual([[13], [4]]);
  expect(await seen([orders], { processDefinitionId: 'refund' })).toEqual([0]);
  expect(await seen([north], { tenantId: '<default>' })).toEqual([0]);
  expect(await seen(undefined, { tenantId: 'north', processDefinitionId: 'refund' })).toEqual([8]);
});

test('a migration takes the backlog to the other process', async () => {
  const { instance, job, begun } = run(10);
  const history = await historyWith(deployed(2, 'refund'), ...begun(0));
  await history.restart();
  await history.write([
    instance(MINUTE, 'ELEMENT_MIGRATED', { processDefinitionKey: 2 }),
    job(MINUTE, 'MIGRATED', { processDefinitionKey: 2 }),
  ]);
  const backlog = async (processDefinitionId: string) =>
    (await history.overTime({ ...during(START, START + 2 * MINUTE, MINUTE), processDefinitionId })).flatMap((one) => [
      one.openInstances,
      one.openJobs,
    ]);
  expect([...(await backlog('order')), ...(await backlog('refund'))]).toEqual([1, 1, 0, 0, 0, 0, 1, 1]);
});

test.each(['before', 'after'])('what has moved counts once, if the sums begin %s the move', async (begin) => {
  const fleet = new EngineFleet([1, 1], ['child', 'call-activity', 'message-catch']);
  fleet.change({ 0: 'active', 1: 'active' });
  for (const bpmnProcessId of ['call-activity', 'message-catch']) fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId });
  fleet.pass(60);
  for (const { value } of fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED'))
    fleet.submit(0, 'INSTANCE_MOVE', 'MOVE', { clusterId: 1 }, 1, value.processInstanceKey);
  fleet.pass(3);
  const [source, target] = [await SummedHistory.open(database), await SummedHistory.open(database)];
  for (const [id, history] of [source, target].entries()) {
    await history.write(fleet.records.flatMap(({ clusterId, record }) => (clusterId === id ? record : [])));
    if (begin !== 'before') await history.upgrade(HAS_TIME_SUMS);
  }
  const minutes = during(0, 2 * MINUTE, MINUTE);
  const both = directReadModel(new Map([source, target].map((history, index) => [index + 1, history.database])));
  const open = { openInstances: 3, openJobs: 1, canceledInstances: 0 };
  expect(answered(await both.statistics('overTime', minutes)).items).toMatchObject([
    { ...open, startedInstances: 3, createdJobs: 1, incidents: 1 },
    { ...open, startedInstances: 0, createdJobs: 0, incidents: 0 },
  ]);
  expect(await source.overTime(minutes)).toMatchObject([open, { openInstances: 0, openJobs: 0 }]);
});

test('the quantiles of several partitions are those of all their durations', async () => {
  const partitions = [1, 2].map(async (number) => {
    const runs = Array.from({ length: number === 1 ? 90 : 10 }, (_, index) => run(10 + 2 * index));
    const records = runs.flatMap(({ begun, activated }, index) => [...begun(0), activated(number === 1 ? 100 + index : 50_000)]);
    return [number, (await historyWith(...records)).database] as const;
  });
  const [hour] = answered(await directReadModel(new Map(await Promise.all(partitions))).statistics('overTime', FIRST_HOUR)).items;
  expect(Math.abs(Number(hour?.jobWaiting.p50Ms) / 149 - 1)).toBeLessThan(0.02);
  expect(Math.abs(Number(hour?.jobWaiting.p95Ms) / 50_000 - 1)).toBeLessThan(0.19);
  expect(hour?.jobRunning).toEqual({ p50Ms: null, p95Ms: null, counts: {} });
});

test('old sums are rolled up without a loss, outlive their instances, and expire', async () => {
  const times = Array.from({ length: 900 }, (_, index) => 30 * DAY - 3_000 * index ** 2 - MINUTE);
  const history = await historyWith(...times.flatMap((ms, index) => run(10 + 2 * index).whole(ms)));
  const [nowMs, month] = [START + 30 * DAY, during(START, START + 30 * DAY, 6 * HOUR)];
  const [before, rows] = [await history.overTime(month), await history.rowsOf('time_sum')];
  await history.write([eventAt(nowMs, 'HISTORY_DELETION', 'DELETED', 10, { processInstanceKey: 10 })]);
  await history.age(nowMs, 0);
  expect([await history.rowsOf('instance'), totalOf(before, 'completedJobs')]).toEqual([0, 900]);
  expect(await history.overTime(month)).toEqual(before);
  expect(await history.rowsOf('time_sum')).toBeLessThan(rows / 2);
  for (const [ms, resolutionMs] of [
    [HOUR, MINUTE],
    [DAY, 10 * MINUTE],
    [7 * DAY, HOUR],
  ] as const)
    expect(totalOf(await history.overTime(during(nowMs - ms, nowMs, resolutionMs)), 'startedInstances')).toBe(
      times.filter((one) => one >= 30 * DAY - ms).length,
    );
  expect(await history.readModel.statistics('overTime', during(START, nowMs, HOUR))).toMatchObject({
    problem: expect.stringContaining(`use a multiple of ${6 * HOUR}`),
  });
  await history.age(nowMs + 32 * DAY);
  expect([await history.rowsOf('time_sum'), await history.rowsOf('time_series')]).toEqual([0, 0]);
  await history.write(run(5_000).whole(62 * DAY));
  expect(await history.overTime(during(START + 62 * DAY, START + 63 * DAY, DAY))).toMatchObject([{ completedJobs: 1 }]);
});

test('job types beyond the limit count for their process and tenant, and the answer says that it is incomplete', async () => {
  const types = Array.from({ length: SERIES_MAX + 10 }, (_, index) => run(10 + 2 * index, 1, `type-${index}`).job(0, 'CREATED'));
  const history = await historyWith(...types, deployed(2, 'order', 'north'), ...run(9_000, 2).begun(0));
  expect(await history.rowsOf('time_series')).toBe(SERIES_MAX + 1);
  const minutes = during(START, START + 2 * MINUTE, MINUTE);
  const [first, second] = await history.overTime(minutes);
  expect([first?.createdJobs, first?.isIncomplete, second?.isIncomplete]).toEqual([types.length + 1, true, undefined]);
  expect(totalOf(await history.overTime({ ...minutes, jobType: 'type-999' }), 'createdJobs')).toBe(1);
});

test('a snapshot adds no events, makes the present backlog right, and marks the time before it', async () => {
  const history = await historyWith(...run(10).begun(0));
  const found = [run(20), run(30)].flatMap(({ instance, job }) => [instance(MINUTE, 'ELEMENT_ACTIVATED'), job(MINUTE, 'CREATED')]);
  await history.write([deployed(1, 'order'), ...found], 'end');
  expect(await history.overTime(FIRST_HOUR)).toMatchObject([
    { startedInstances: 1, createdJobs: 1, openInstances: 2, openJobs: 2, isIncomplete: true },
  ]);
});

test('a wrong query is refused with its cause', async () => {
  const history = await historyWith();
  for (const [about, problem] of [
    [{ from: 'yesterday' }, "'from' is not a valid date"],
    [{ to: FIRST_HOUR.from }, "'from' is not earlier"],
    [{ resolutionMs: 90_000 }, 'whole minutes'],
    [{ resolutionMs: undefined }, 'whole minutes'],
    [{ to: '9999-01-01' }, 'at most 1000'],
    [{ jobType: 7 }, "'jobType' is not a string"],
    [{ type: 'pay' }, "no member 'type'"],
  ] as const)
    await expect(history.overTime({ ...FIRST_HOUR, ...(about as object) })).rejects.toThrow(problem);
});
