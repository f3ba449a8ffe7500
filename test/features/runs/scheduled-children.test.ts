/** What holds up a child or a step of a scheduled run holds up its schedule. */
import { createTestBroker } from '@millrace/worker/testing';
import { expect, test } from 'vitest';

const MINUTE_MS = 60_000;
const BACKOFF = { from: '50s', to: '50s' } as const;

test.each(['step', 'child', 'grandchild', 'one of two children'])('times queue while a %s is retried', async (kind) => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  const done: number[] = [];
  let isDown = true;
  const work = (scheduledAt: string): void => {
    if (isDown) throw new Error('down');
    done.push(Date.parse(scheduledAt) / MINUTE_MS);
  };
  await using _ = broker
    .worker({ logFailures: false })
    .task<{ scheduledAt: string }>('report', async ({ variables }, ctx) => {
      const call = (job: string) => ctx.call(job, { job }, variables, { backoff: BACKOFF });
      if (kind === 'step') await ctx.step('work', () => work(variables.scheduledAt));
      else if (kind === 'one of two children') await ctx.all([call('leaf'), call('napper')]);
      else await call(kind === 'child' ? 'leaf' : 'middle');
    })
    .task('middle', ({ variables }, ctx) => ctx.call('leaf', { job: 'leaf' }, variables, { backoff: BACKOFF }))
    .task('napper', (_job, ctx) => ctx.sleep('nap', '1s'))
    .task<{ scheduledAt: string }>('leaf', ({ variables }) => work(variables.scheduledAt))
    .run();
  await client.schedules.set({ id: 's', job: 'report', every: '1m', backoff: BACKOFF });
  await broker.advance('5m');
  expect((await client.schedules.get('s'))?.lastRun).toMatchObject({ failedAttempts: expect.any(Number) });
  isDown = false;
  await broker.advance('3m');
  expect(done.map((minute) => minute - (done[0] ?? 0)).slice(0, 7)).toEqual([0, 1, 2, 3, 4, 5, 6]);
  expect(await client.schedules.get('s')).toMatchObject({ waiting: 0, lastRun: { failedAttempts: undefined } });
});

test('behind a child that lacks a worker the latest time waits, and the incident of a child stops no later run', async () => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  await using _ = broker
    .worker()
    .task('report', (_job, ctx) => ctx.call('leaf', { job: 'leaf' }, {}, { attempts: 1, onExhausted: 'incident' }))
    .run();
  await client.schedules.set({ id: 's', job: 'report', every: '1m' });
  await broker.advance('4m');
  expect(await client.schedules.get('s')).toMatchObject({ waiting: 1 });
  await using _leaves = broker
    .worker({ logFailures: false })
    .task('leaf', () => Promise.reject(new Error('down')))
    .run();
  await broker.advance('2m');
  expect(await client.schedules.get('s')).toMatchObject({ waiting: 0, lastRun: { state: 'incident', error: 'down' } });
  expect(await Array.fromAsync(client.runs.list({ job: 'report' }))).toHaveLength(4);
});
