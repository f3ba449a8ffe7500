/** Tests schedules from the client to a handler, with the clock of the test kit. */
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { defineJob } from '../../index.ts';
import { createTestBroker } from './test-broker.ts';

const testBroker = await createTestBroker({ partitions: 2 });
const { client, advance, worker, nowMs } = testBroker;
const { schedules } = client;
afterAll(testBroker.close);

const DAY_MS = 86_400_000;

test('the clock stops at each time, and a backfill adds only the times before them', async () => {
  const ledger = defineJob('ledger', { attempts: 3, input: z.object({ customer: z.string(), scheduledAt: z.string() }) });
  const seen: string[] = [];
  const running = worker()
    .task(ledger, ({ variables }) => void seen.push(variables.scheduledAt))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const settings = { id: 'acme', job: ledger, every: '1d', variables: { customer: 'acme' } } as const;
  const firstMs = (Math.floor(nowMs() / DAY_MS) + 1) * DAY_MS;
  const days = (...numbers: number[]): string[] => numbers.map((day) => new Date(firstMs + day * DAY_MS).toISOString());
  const set = await schedules.set(settings);
  expect(set).toMatchObject({ changed: true, attempts: 3, overlap: 'auto', missed: 'once', nextRunAt: days(0)[0], lastRun: undefined });
  expect([await schedules.set(settings), await schedules.set(set)]).toMatchObject([{ changed: false }, { changed: false }]);
  await expect(schedules.set({ ...settings, variables: {} })).rejects.toThrow('input schema');
  await advance('3d');
  expect(seen).toEqual(days(0, 1, 2));
  expect(await schedules.backfill({ id: 'acme', from: firstMs - 2 * DAY_MS, to: new Date(nowMs()) })).toEqual({ added: 2, repeated: 3 });
  await schedules.pause('acme').then(() => schedules.backfill({ id: 'acme', from: firstMs - 2 * DAY_MS, to: nowMs() }));
  await advance('2d');
  expect(seen).toEqual(days(0, 1, 2, -2, -1));
  expect(await schedules.get('acme')).toMatchObject({ isPaused: true, variables: { customer: 'acme' }, lastRun: { state: 'completed' } });
  expect(await schedules.remove('acme')).toEqual({ removed: true });
});

test.each([
  [{ cron: '@daily' }, 'either a job or a process'],
  [{ job: 'a', cron: '@daily', timezone: 'UTC' }, "but got 'timezone'"],
  [{ job: 'a', cron: '@daily', overlap: 'buffer' }, 'skip, allow, queue, replace'],
  [{ job: 'a', cron: '30 2 * *' }, 'five or six fields'],
  [{ job: 'a', every: '1m', jitter: -1 }, 'a jitter of 0 ms or more'],
  [{ job: 'a', every: '1m', variables: { scheduledAt: 1 } }, 'rename it'],
  [{ job: 'a', every: '1m', variables: { text: 'x'.repeat(70_000) } }, 'at most 65536 characters'],
  [{ job: 'a', every: '1m', startAt: '2090-01-02', endAt: '2090-01-01' }, 'between its start and its end'],
  [{ job: 'a', every: '1m', endAt: 1_800_000_000 }, 'the years 1971 to 9999'],
  [{ process: 'a', every: '1m', attempts: 2 }, 'only with a job'],
  [{ job: 'a', every: '1m', id: 'a\nb' }, 'no control characters'],
])('bad settings are refused with their cause (%#)', async (settings, cause) => {
  await expect(schedules.set({ id: 'bad', ...settings } as never)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(cause),
  });
});

test('a backfill refuses a day that does not exist, and names its arguments', async () => {
  await expect(schedules.backfill({ id: 'a', from: '2027-02-01', to: '2027-02-31T00:00:00Z' })).rejects.toThrow("Expected 'to'");
  await expect(schedules.backfill('a' as never)).rejects.toThrow('{ id, from, to }');
});

test('a time of day without an offset is refused', async () => {
  await expect(schedules.backfill({ id: 'a', from: '2027-01-01T02:00', to: '2027-01-02' })).rejects.toThrow("Expected 'from'");
});

test('dates are whole days in the zone of the schedule, and setting it shows its next times', async () => {
  const settings = { id: 'days', job: 'unserved', cron: '30 2 * * *', timeZone: 'Asia/Shanghai' };
  onTestFinished(async () => void (await schedules.remove('days')));
  expect((await schedules.set(settings)).nextRunsAt).toHaveLength(3);
  expect(await schedules.backfill({ id: 'days', from: '2024-11-01', to: '2024-11-30' })).toEqual({ added: 30, repeated: 0 });
  const set = await schedules.set({ ...settings, startAt: '2090-03-01', endAt: '2090-03-02', pauseOnFailure: true });
  expect(set).toMatchObject({
    lastRun: { scheduledAt: '2024-10-31T18:30:00.000Z' },
    nextRunsAt: ['2090-02-28T18:30:00.000Z', '2090-03-01T18:30:00.000Z'],
    endAt: '2090-03-02T15:59:59.999Z',
    pauseOnFailure: true,
  });
  expect(await schedules.set(set)).toMatchObject({ changed: false });
});

test.each([
  [{ cron: '*/90 * * * *' }, /^'\*\/90' does not mean every 90 minutes.*'every' to 90m/],
  [{ cron: '0 0 0/48 * * *' }, /every 48 hours/],
  [{ cron: '*/45 * * * *' }, /every 45 minutes/],
  [{ cron: '*/60 */12 */2 */6 *' }, /^$/],
  [{ every: '1d', endAt: '2020-01-01' }, /^No time is left/],
] as const)('the warning about %j matches %s', async (settings, warning) => {
  const warnings: string[] = [];
  await schedules.set({ id: 'odd', job: 'unserved', ...settings }, { onWarning: (text) => warnings.push(text) });
  await schedules.remove('odd');
  expect(warnings.join()).toMatch(warning);
});
