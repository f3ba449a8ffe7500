/** The defaults of the SDK and the outbox, over which an explicit option wins. */
import { createClient, defineJob } from '@millrace/client';
import { outbox } from '@millrace/outbox';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { deliver } from '../../../packages/outbox/src/deliver.ts';

const bad = defineJob('bad', { attempts: 1 });
const watched = defineJob('bad', { attempts: 1, onExhausted: 'incident' });

async function start() {
  const broker = await createTestBroker({ history: true });
  const running = broker
    .worker()
    .task('bad', () => Promise.reject(new Error('declined')))
    .run();
  onTestFinished(async () => {
    await running.drain();
    await broker.close();
  });
  const endOf = async (key: string | undefined) => {
    await broker.untilIdle();
    const run = await broker.client.runs.get(key!);
    return (await broker.history(key!)).incidents.length > 0 ? 'incident' : run?.state;
  };
  const onlyRunOf = async (tag: string) => {
    await broker.untilIdle();
    for await (const run of broker.client.runs.list({ tags: [tag] })) return run.key;
    return undefined;
  };
  return { broker, client: broker.client, endOf, onlyRunOf };
}

test('a run fails after its last attempt, unless it asks for an incident', async () => {
  const { client, endOf } = await start();
  await client.schedules.set({ id: 'nightly', job: bad, every: '1d' });
  const runs = [
    await client.enqueue(bad),
    await client.with({ deadline: '1m' }).enqueue('bad', {}, { attempts: 1 }),
    ...((await client.enqueueAll([{ job: bad }, { job: bad }])) as unknown as { key: string }[]),
    await client.runs.send({ job: bad, id: 'a' }, 'hello', {}, { orEnqueue: {} }),
    await client.schedules.run('nightly'),
  ];
  for (const { key } of runs) expect(await endOf(key)).toBe('failed');
  for (const { key } of [await client.enqueue(watched), await client.enqueue(bad, {}, { onExhausted: 'incident' })])
    expect(await endOf(key)).toBe('incident');
});

test.each([
  [{ jobType: 'report' }, 'skip', 1],
  [{ queue: 'reports' }, 'skip', 1],
  [{ queue: 'reports' }, 'queue', 3],
  [{ jobType: 'report' }, 'allow', 3],
] as const)('three times in a suspension of %j with the overlap %s give %i runs', async (what, overlap, runs) => {
  const { broker, client } = await start();
  let handled = 0;
  const running = broker
    .worker()
    .task('report', () => void handled++)
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  await client.schedules.set({ id: 'daily', job: 'report', queue: 'reports', every: '1d', overlap });
  await client.suspend(what);
  await broker.advance('3d');
  expect(handled).toBe(0);
  await client.resume(what);
  await broker.untilIdle();
  await expect.poll(() => handled).toBe(runs);
  await broker.advance('1d');
  expect(handled).toBe(runs + 1);
});

test('a schedule that is read and set again keeps its incident', async () => {
  const { client } = await start();
  await client.schedules.set({ id: 'nightly', job: watched, every: '1d' });
  expect(await client.schedules.set(await client.schedules.get('nightly'))).toMatchObject({ onExhausted: 'incident', changed: false });
});

test('a schedule of a process gets no options of a job', async () => {
  const { client } = await start();
  const { processes } = await client.deploy('test/models/user-task-native.bpmn');
  expect(await client.schedules.set({ id: 'p', process: processes[0]!.processId, every: '1d' })).not.toHaveProperty('onExhausted');
});

test('the jobs that a handler starts have the same defaults', async () => {
  const { broker, client, endOf, onlyRunOf } = await start();
  const running = broker
    .worker()
    .task('parent', async (_, ctx) => {
      await ctx.enqueue('apart', bad, {}, { tags: ['apart'] });
      await ctx.enqueue('watched', watched, {}, { tags: ['watched'] });
      return ctx.call('child', bad, {}).catch((error: { type: string }) => ({ type: error.type }));
    })
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  expect(await client.result((await client.enqueue('parent')).key)).toEqual({ type: 'Failed' });
  expect([await endOf(await onlyRunOf('apart')), await endOf(await onlyRunOf('watched'))]).toEqual(['failed', 'incident']);
});

test('an outbox row fails after its last attempt, and one that was written without that option has an incident', async () => {
  const { client, endOf, onlyRunOf } = await start();
  const written = async (job: typeof bad, tag: string): Promise<string> => {
    let options = '';
    const query = async (_sql: string, values?: unknown[]) => {
      options = values?.[4] as string;
      return { rows: [] };
    };
    await outbox({ query }, { requireTransaction: false }).enqueue(job, {}, { tags: [tag] });
    return options;
  };
  for (const [id, options, end] of [
    ['new', await written(bad, 'new'), 'failed'],
    ['explicit', await written(watched, 'explicit'), 'incident'],
    ['implicit', '{"attempts":1,"tags":["implicit"],"edition":2027}', 'incident'],
    ['old', '{"attempts":1,"tags":["old"]}', 'incident'],
  ] as const) {
    const row = { id, kind: 'job', name: 'bad', variables: '{}', options, age_ms: 0, unsure_ms: null, tries: 1 };
    expect(await deliver(client, row, Date.now() + 60_000)).toBeUndefined();
    expect(await endOf(await onlyRunOf(id))).toBe(end);
  }
});

test('the option edition is accepted with 2027, and MILLRACE_EDITION is not read', async () => {
  const database = { query: async () => ({ rows: [] }) };
  await createClient({ edition: 2027, env: { MILLRACE_EDITION: '2030' } }).close();
  expect(outbox(database, { edition: 2027 })).toHaveProperty('enqueue');
  const refusal = 'Expected edition to be 2027, but got 2026. Remove the option';
  expect(() => createClient({ edition: 2026 as never })).toThrow(refusal);
  expect(() => outbox(database, { edition: 2026 as never })).toThrow(refusal);
});

test.each([
  ['retries', undefined, [2, 3, 4, 5, 6]],
  ['retries', 'skip', [5, 6]],
  ['sleeps', undefined, [5, 6]],
] as const)('behind a run that %s for hours, the overlap %s lets the hours %j run', async (way, overlap, hours) => {
  const { broker, client } = await start();
  const times: number[] = [];
  const running = broker
    .worker()
    .task<{ scheduledAt: string }>('export', async ({ variables: { scheduledAt }, attempt }, ctx) => {
      const hour = (Date.parse(scheduledAt) - firstMs) / 3_600_000 + 1;
      if (hour > 1) return void times.push(hour);
      if (way === 'sleeps') await ctx.sleep('pause', '210m');
      else if (attempt === 1) throw new Error('a bad row');
    })
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  const { nextRunAt } = await client.schedules.set({ id: 's', job: 'export', every: '1h', overlap, backoff: { from: '210m', to: '210m' } });
  const firstMs = new Date(nextRunAt ?? 0).getTime();
  await broker.advance('6h');
  expect(times).toEqual(hours);
});

test.each([
  ['once', 2],
  ['skip', 1],
  ['all', 4],
] as const)('after four times without a worker, missed %s gives %i runs', async (missed, runs) => {
  const { broker, client } = await start();
  await client.schedules.set({ id: 's', job: 'export', every: '1h', missed });
  await broker.advance('4h');
  const times: string[] = [];
  const running = broker
    .worker()
    .task<{ scheduledAt: string }>('export', ({ variables }) => void times.push(variables.scheduledAt))
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  await expect.poll(() => times.length).toBe(runs);
  expect(Date.parse(times.at(-1) ?? '') - Date.parse(times[0] ?? '')).toBe(runs === 1 ? 0 : 3 * 3_600_000);
  await broker.advance('1h');
  expect(times).toHaveLength(runs + 1);
});
