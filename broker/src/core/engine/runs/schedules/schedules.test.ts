/** Which times of a schedule start, wait or are skipped, and what its commands answer. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { file, tag, timer } from '../../../model/testing/bpmn-xml.ts';
import { jobResource } from '../../../protocol/job-definition.ts';
import { type Value } from '../../../protocol/value-types.ts';
import { jobOptions } from '../../../protocol/values/job-options.ts';
import { scheduleSettings } from '../../../protocol/values/schedule.ts';
import { EngineFleet } from '../../testing/engine-fleet.suite.ts';
import { MINUTE_MS, SchedulingFleet } from '../../testing/schedules.suite.ts';
import { CAUGHT_UP_MAX, QUEUED_MAX, WAITING_MAX } from './schedule-draft.ts';
import { SPANS_MAX } from './started-times.ts';

let fleet: SchedulingFleet;
beforeEach(() => {
  fleet = new SchedulingFleet();
});
afterEach(() => fleet.checkReplay());

const span = (from: number, to: number) => ({ fromMs: from * MINUTE_MS, toMs: to * MINUTE_MS });
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, index) => from + index);
const list = (asked: Partial<Value<'SCHEDULE_LIST'>> = {}) =>
  fleet.submit(0, 'SCHEDULE_LIST', 'LIST', { pageSize: 10, ...asked })?.value as Value<'SCHEDULE_LIST'>;
const timerStart = (cycle: string) => ({
  resources: [
    {
      resourceName: 't.bpmn',
      resource: new TextEncoder().encode(
        file([tag('bpmn:startEvent', { id: 'x' }, timer('timeCycle', cycle))]).replace('id="process"', 'id="timed"'),
      ),
    },
  ],
});

test('a run gets the variables, its time and a business id, and the schedule is no instance', () => {
  fleet.set({ variables: '{"customer":"acme"}' });
  expect(fleet.roots()).toEqual([]);
  fleet.jumpTo(1);
  const variables = fleet.events('VARIABLE', 'CREATED').map(({ value }) => `${value.name}=${value.value}`);
  expect(variables).toEqual(['customer="acme"', 'scheduledAt="1970-01-01T00:01:00.000Z"']);
  expect(fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED')).toMatchObject([{ value: { businessId: 'schedule:s' } }]);
  expect(fleet.view()).toMatchObject({ nextMs: 2 * MINUTE_MS, lastRun: { state: 'RUNNING', instanceKey: fleet.roots()[0] } });
  fleet.finish();
  expect([fleet.view().lastRun.state, fleet.engine(0).nextDueAtMs()]).toEqual(['COMPLETED', 2 * MINUTE_MS]);
});

test('a job runs with its options, and each setting asks for its process if that is missing', () => {
  const settings = { jobType: 'mail', processId: 'job.mail', jobOptions: jobOptions.complete({ attempts: 3, priority: 7 }) };
  expect(fleet.set(settings)).toMatch(/^NOT_FOUND/);
  fleet.becomeHome();
  fleet.submit(0, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')] });
  fleet.set(settings);
  fleet.jumpTo(1);
  expect(fleet.events('JOB', 'CREATED')).toMatchObject([{ value: { type: 'mail', retries: 3, priority: 7 } }]);
  fleet.finish();
  expect(fleet.view().lastRun.state).toBe('COMPLETED');
  const resourceKey = fleet.engine(0).state.definitions.latest('<default>', 'job.mail')?.value.processDefinitionKey ?? -1;
  fleet.submit(0, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  expect(fleet.set(settings)).toMatch(/^NOT_FOUND/);
});

test.each([
  ['SKIP', [1], { skipped: 2, waiting: 0 }, [1]],
  ['ALLOW', [1, 2, 3], { skipped: 0, waiting: 0 }, [1, 2, 3]],
  ['QUEUE', [1], { skipped: 0, waiting: 2 }, [1, 2]],
  ['REPLACE', [1, 2, 3], { skipped: 0, waiting: 0 }, [1, 2, 3]],
] as const)('overlap %s', (overlap, started, view, afterEnd) => {
  fleet.set({ overlap });
  fleet.runTo(3);
  expect([fleet.started(), fleet.view(), fleet.roots().length]).toMatchObject([started, view, overlap === 'ALLOW' ? 3 : 1]);
  fleet.finish();
  expect(fleet.started()).toEqual(afterEnd);
});

test.each([
  ['ONCE', [500], [500]],
  ['SKIP', [], []],
  ['ALL', range(501 - CAUGHT_UP_MAX, 500), range(501 - CAUGHT_UP_MAX, 503)],
] as const)('missed %s, in an outage and in a pause', (missed, afterOutage, afterPause) => {
  const HOURS = 60;
  fleet.set({ processId: 'instant', everyMs: HOURS * MINUTE_MS, missed });
  fleet.jumpTo(500 * HOURS + 2);
  expect(fleet.started()).toEqual(afterOutage.map((hour) => hour * HOURS));
  fleet.give('PAUSE');
  fleet.jumpTo(503 * HOURS);
  expect(fleet.engine(0).nextDueAtMs()).toBeUndefined();
  fleet.give('RESUME');
  fleet.pass(1);
  expect([fleet.started(), fleet.view().nextMs]).toEqual([afterPause.map((hour) => hour * HOURS), 504 * HOURS * MINUTE_MS]);
});

test('a time that is a little late is not missed', () => {
  fleet.set({ missed: 'SKIP' });
  fleet.jumpTo(1.5);
  expect(fleet.started()).toEqual([1]);
});

const startedSeconds = (): number[] => fleet.started().map((minutes) => Math.round(minutes * 60));

test.each([
  ['AUTO', 'ONCE'],
  ['SKIP', 'SKIP'],
  ['QUEUE', 'ONCE'],
  ['ALLOW', 'SKIP'],
] as const)('with overlap %s and missed %s, all times start after a delay of less than a minute', (overlap, missed) => {
  fleet.set({ everyMs: 10_000, overlap, missed });
  fleet.jumpTo(0.75);
  for (let run = 0; run < 4; run++) fleet.finish();
  expect([startedSeconds(), fleet.view()]).toMatchObject([[10, 20, 30, 40], { skipped: 0, waiting: 0 }]);
  fleet.jumpTo(0.9);
  expect(startedSeconds()).toEqual([10, 20, 30, 40, 50]);
});

test.each([
  ['SKIP', [10], { skipped: 3, waiting: 0 }],
  ['QUEUE', [10], { skipped: 0, waiting: 3 }],
  ['ALLOW', [10, 20, 30, 40], { skipped: 0, waiting: 0 }],
] as const)('overlap %s decides about each time of a short delay during a run', (overlap, started, view) => {
  fleet.set({ everyMs: 10_000, overlap });
  fleet.jumpTo(0.25);
  fleet.jumpTo(0.75);
  expect([startedSeconds(), fleet.view()]).toMatchObject([started, view]);
});

test.each([
  [{ missed: 'ONCE' }, 300, [240], 1],
  [{ missed: 'ONCE' }, 500, [480], 3],
  [{ missed: 'SKIP' }, 500, [480], 3],
  [{ missed: 'SKIP' }, 560, [], 4],
  [{ overlap: 'REPLACE', everyMs: 10_000 }, 45, [40], 3],
] as const)('with %j, the times that a delay until second %i leaves out are counted', (settings, second, started, skipped) => {
  fleet.set({ everyMs: 2 * MINUTE_MS, ...settings });
  fleet.jumpTo(second / 60);
  expect([startedSeconds(), fleet.view().skipped]).toEqual([started, skipped]);
});

test('a queue has a limit, and a pause drops it', () => {
  fleet.set({ overlap: 'QUEUE' });
  fleet.runTo(QUEUED_MAX + 3);
  expect(fleet.view()).toMatchObject({ waiting: QUEUED_MAX, skipped: 2 });
  fleet.give('PAUSE');
  fleet.finish();
  expect(fleet.started()).toEqual([1]);
});

test('jitter spreads schedules, and loses no time although it is longer than the interval', () => {
  const ids = range(1, 20).map((number) => `customer-${number}`);
  for (const scheduleId of ids) fleet.set({ processId: 'instant', jitterMs: 10 * MINUTE_MS }, { scheduleId });
  const seconds = [...fleet.engine(0).state.schedules.all()].map(({ progress }) => Math.floor(progress.dueAtMs / 1000));
  expect(new Set(seconds.map((second) => Math.floor(second / 15)))).toEqual(new Set([4, 5, 6, 7]));
  fleet.pass(4 * 60 - fleet.nowMs / 1000);
  expect(range(1, 3).map((minute) => fleet.started().filter((time) => time === minute).length)).toEqual([20, 20, 20]);
});

test.each([
  [{ cron: '0 0,2,9 * * *' }, [120], [120]],
  [{ timeZone: 'Europe/London' }, [120], [120]],
  [{ cron: '', everyMs: 600 * MINUTE_MS }, [120], [120]],
  [{ jitterMs: 0 }, [120], [120]],
  [{ variables: '{"a":1}' }, [], [120]],
  [{ cron: '0 0 30 2 *' }, [], [120]],
])('a time that waits for its jitter starts once after the change %j', (change, atOnce, later) => {
  const settings = { processId: 'instant', cron: '0 2 * * *', jitterMs: 360 * MINUTE_MS, missed: 'SKIP' } as const;
  fleet.set(settings);
  fleet.jumpTo(122);
  expect(fleet.started()).toEqual([]);
  fleet.set({ ...settings, ...change });
  expect(fleet.started()).toEqual(atOnce);
  fleet.runTo(480);
  expect(fleet.started()).toEqual(later);
});

test('the same settings write nothing, and no settings end a pause', () => {
  fleet.set({ variables: '{"a":1,"b":2}' });
  fleet.give('PAUSE');
  const count = fleet.records.length;
  expect(fleet.set({ variables: '{"b":2,"a":1}' })).toMatchObject({ isChanged: false, view: { isPaused: true } });
  expect(fleet.records).toHaveLength(count);
  expect(fleet.set({ cron: '0 * * * *' })).toMatchObject({ isChanged: true, view: { isPaused: true, nextMs: 60 * MINUTE_MS } });
});

test('a backfill starts only the past times that have not started, one after another', () => {
  fleet.jumpTo(2);
  fleet.set();
  fleet.runTo(4);
  expect(fleet.give('BACKFILL', span(1, 9))).toMatchObject({ added: 3, repeated: 1 });
  expect(fleet.give('BACKFILL', span(1, 9))).toMatchObject({ added: 0, repeated: 4 });
  for (const started of [
    [3, 1],
    [3, 1, 2],
    [3, 1, 2, 4],
    [3, 1, 2, 4],
  ]) {
    fleet.finish();
    expect(fleet.started()).toEqual(started);
  }
  expect([...fleet.engine(0).state.schedules.all()][0]?.progress.started).toEqual([span(1, 4)]);
});

test('a time that was backfilled in a pause does not start again at its end', () => {
  fleet.set({ processId: 'instant', missed: 'ALL' });
  fleet.give('PAUSE');
  fleet.jumpTo(3);
  fleet.give('BACKFILL', span(2, 3));
  fleet.pass(1);
  fleet.give('RESUME');
  fleet.pass(1);
  expect(fleet.started()).toEqual([2, 3, 1]);
});

test('a backfill has limits', () => {
  fleet.jumpTo(3 * WAITING_MAX);
  fleet.set();
  expect(fleet.give('BACKFILL', span(0, WAITING_MAX))).toMatch(/^INVALID_ARGUMENT.*in parts/);
  expect(fleet.give('BACKFILL', span(1, WAITING_MAX))).toMatchObject({ added: WAITING_MAX });
  expect(fleet.give('BACKFILL', span(2_000, 2_001))).toMatch(/^INVALID_STATE.*999 do already/);
});

test('with many gaps, the memory of times stays bounded, and none starts twice', () => {
  fleet.jumpTo(1_000);
  fleet.set({ processId: 'instant', overlap: 'ALLOW' });
  for (const index of range(1, 2 * SPANS_MAX)) fleet.give('BACKFILL', span(2 * index, 2 * index));
  expect([...fleet.engine(0).state.schedules.all()][0]?.progress.started).toHaveLength(SPANS_MAX);
  fleet.give('BACKFILL', span(2, 4 * SPANS_MAX));
  fleet.pass(1);
  expect([fleet.started().length, new Set(fleet.started()).size]).toEqual([3 * SPANS_MAX - 1, 3 * SPANS_MAX - 1]);
});

test('a run on request starts once, and says why it would be skipped', () => {
  fleet.set();
  fleet.give('PAUSE');
  const first = fleet.give('RUN', { requestId: 'r' });
  fleet.pass(1);
  expect([first, fleet.give('RUN', { requestId: 'r' })]).toMatchObject([{ instanceKey: fleet.roots()[0] }, first]);
  expect(fleet.give('RUN')).toMatch(`its run ${fleet.roots()[0]} has not ended`);
  expect(fleet.started()).toHaveLength(1);
});

test('a run that cannot start is the last result, and can be backfilled', () => {
  fleet.set({ processId: 'instant' });
  fleet.submit(0, 'SUSPENSION', 'SUSPEND', { kind: 'PROCESS', name: 'instant' });
  fleet.runTo(2);
  expect(list({ isFailing: true }).views).toMatchObject([
    { lastRun: { state: 'NOT_STARTED', error: expect.stringContaining('suspended') } },
  ]);
  fleet.submit(0, 'SUSPENSION', 'RESUME', { kind: 'PROCESS', name: 'instant' });
  fleet.runTo(3);
  fleet.give('BACKFILL', span(1, 3));
  fleet.pass(1);
  expect([fleet.started(), list({ isFailing: true }).views]).toEqual([[3, 1, 2], []]);
});

test('a schedule goes on while its process is deleted', () => {
  fleet.becomeHome();
  fleet.set();
  const resourceKey = fleet.engine(0).state.definitions.latest('<default>', 'process')?.value.processDefinitionKey ?? -1;
  fleet.submit(0, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  fleet.runTo(2);
  expect(fleet.view()).toMatchObject({
    nextMs: 3 * MINUTE_MS,
    lastRun: { state: 'NOT_STARTED', error: expect.stringContaining('deployed') },
  });
});

test('a fault of the engine in a run skips its time, so that it is not due for ever', () => {
  fleet.set();
  const engine = fleet.engine(0);
  vi.spyOn(engine.state.variables, 'put').mockImplementationOnce(() => {
    throw new Error('broken');
  });
  const [command] = engine.due(MINUTE_MS, 1);
  engine.process({ ...fleet.records[0]?.record, ...command, recordType: 'COMMAND', timestampMs: MINUTE_MS } as never);
  expect([fleet.view().lastRun, engine.nextDueAtMs()]).toMatchObject([{ state: 'NOT_STARTED', error: 'broken' }, 2 * MINUTE_MS]);
  fleet = new SchedulingFleet();
});

test('an incident of the run is shown until the run ends', () => {
  fleet.set();
  fleet.runTo(1);
  fleet.to(fleet.keysIn('jobs')[0] ?? 0n, 'JOB', 'FAIL', { retries: 0, errorMessage: 'disk full' });
  expect(list({ isFailing: true }).views).toMatchObject([{ skipped: 0, lastRun: { state: 'INCIDENT', error: 'disk full' } }]);
  fleet.to(fleet.roots()[0] ?? 0n, 'PROCESS_INSTANCE', 'CANCEL');
  expect(fleet.view().lastRun.state).toBe('CANCELED');
  fleet.runTo(2);
  expect([fleet.started(), fleet.view().skipped]).toEqual([[1, 2], 0]);
});

test('a removal leaves the run alone', () => {
  fleet.set({ overlap: 'QUEUE' });
  fleet.runTo(2);
  expect([fleet.give('REMOVE'), fleet.give('REMOVE'), fleet.roots().length]).toMatchObject([{ isChanged: true }, { isChanged: false }, 1]);
  fleet.finish();
  fleet.runTo(4);
  expect([fleet.started(), fleet.give('GET')]).toEqual([[1], expect.stringMatching(/^NOT_FOUND/)]);
});

test('a caller needs the right to start both the former and the new process', () => {
  const scopes = [{ isAnyTenant: false, tenantIds: ['<default>'], isAnyProcess: false, processIds: ['instant'] }];
  fleet.set();
  expect(fleet.set({ processId: 'instant' }, { scopes, scheduleId: 'own' })).toMatchObject({ isChanged: true });
  const refused = [
    fleet.set({}, { scopes, scheduleId: 'own' }),
    fleet.set({ processId: 'instant' }, { scopes }),
    fleet.give('GET', { scopes, scheduleId: 'absent', tenantId: 'other' }),
    ...(['GET', 'PAUSE', 'RESUME', 'RUN', 'BACKFILL', 'REMOVE'] as const).map((intent) => fleet.give(intent, { scopes })),
  ];
  for (const answer of refused) expect(answer).toMatch(/^FORBIDDEN/);
  expect(list({ scopes }).views).toMatchObject([{ scheduleId: 'own' }]);
});

test('pages are sorted and complete', () => {
  const ids = range(0, 56).map((number) => `c${(number * 31) % 57}`);
  for (const scheduleId of ids) fleet.set({}, { scheduleId });
  const seen: string[] = [];
  for (let hasMore = true; hasMore;) {
    const page = list({ pageSize: 5, after: `<default> ${seen.at(-1) ?? ''}` });
    seen.push(...page.views.map(({ scheduleId }) => scheduleId));
    hasMore = page.hasMore;
  }
  expect(seen).toEqual(ids.toSorted());
});

test.each([
  [{ cron: '0 0 30 2 *' }, /^INVALID_ARGUMENT.*matches none/],
  [{ processId: 'absent' }, /^NOT_FOUND/],
])('%j is refused', (settings, refusal) => {
  expect(fleet.set(settings)).toMatch(refusal);
});

test('over a year, a daily schedule in each zone and a timer start event run once a day', () => {
  const year = new EngineFleet([1], [file([tag('bpmn:startEvent', { id: 'x' })])]);
  year.nowMs = Date.UTC(2027, 0, 1, 20);
  for (const timeZone of ['Europe/Berlin', 'America/New_York', 'Australia/Lord_Howe'])
    year.submit(0, 'SCHEDULE', 'SET', {
      scheduleId: timeZone,
      settings: scheduleSettings.complete({ processId: 'process', cron: '15 2 * * *', timeZone }),
    });
  year.submit(0, 'DEPLOYMENT', 'CREATE', timerStart('30 2 * * * Europe/Berlin'));
  const listed = year.submit(0, 'SCHEDULE_LIST', 'LIST', { pageSize: 1 })?.value;
  expect(listed).toMatchObject({
    startTimers: [{ processId: 'timed', timer: '30 2 * * * Europe/Berlin', dueAtMs: Date.UTC(2027, 0, 2, 1, 30) }],
  });
  for (let dueMs = 0; (dueMs = year.engine(0).nextDueAtMs() ?? 0) < Date.UTC(2028, 0, 1, 20); year.pass(1)) year.nowMs = dueMs - 1_000;
  const ids = year.events('PROCESS_INSTANCE_CREATION', 'CREATED').map(({ value }) => value.businessId);
  const counts = [...new Set(ids)].map((id) => ids.filter((other) => other === id).length);
  expect([...counts, year.events('TIMER', 'TRIGGERED').length]).toEqual([365, 365, 365, 365]);
});

test.each([
  ['count', 250_000 - 1, 1_000 - 1],
  ['characters', 2 ** 27 - 2, 2 ** 20 - 2],
] as const)('a tenant that has used up the %s of schedules leaves the others a share', (use, south, north) => {
  fleet.becomeHome();
  for (const [tenantId, used] of Object.entries({ south, north })) {
    const set = (scheduleId: string, everyMs = MINUTE_MS) =>
      fleet.set({ jobType: 'mail', processId: 'job.mail', variables: '{}', everyMs }, { tenantId, scheduleId });
    fleet.submit(0, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')], tenantId });
    fleet.engine(0).state.schedules[use].add(tenantId, used);
    expect([set('last'), set('last', 2 * MINUTE_MS)]).toMatchObject([{ isChanged: true }, { isChanged: true }]);
    expect(set('more')).toMatch(/^INVALID_STATE: Expected at most 250000 schedules/);
    fleet.give('REMOVE', { tenantId, scheduleId: 'last' });
    expect(set('more')).toMatchObject({ isChanged: true });
  }
});
