/** The latest call with `after` or `debounce` takes over the pending run of its id. */
import type { EnqueueOptions } from '@millrace/client';
import { outbox } from '@millrace/outbox';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { deliver } from '../../../packages/outbox/src/deliver.ts';
import { FORMAT_0, offered } from './calls.ts';

const AFTER = { id: 'a', ifExists: 'after' } as const;

async function start() {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  return broker;
}

test('a call for now that meets a delayed successor gives it its input, its time and its options', async () => {
  const { client } = await start();
  await client.enqueue('poll', { n: 1 }, AFTER);
  const [started] = await offered(client, 'poll');
  const { key } = await client.enqueue('poll', { n: 2 }, { ...AFTER, delay: '1h', queue: 'old' });
  expect(await client.enqueue('poll', { n: 3 }, { ...AFTER, queue: 'new' })).toMatchObject({ key, repeated: true });
  expect(await offered(client, 'poll')).toEqual([]);
  await client.completeJob({ jobKey: started!.key, leaseToken: started!.leaseToken });
  expect(await client.runs.get(key)).toMatchObject({ state: 'waiting', input: { n: 3 }, queue: 'new' });
  expect(await client.runs.count({ queue: 'new' })).toMatchObject({ waiting: 1 });
});

test.each<EnqueueOptions>([{}, { ifExists: 'after' }])('with %j, a debounce joins a run that waits for a worker', async (options) => {
  const { client } = await start();
  await client.enqueue('index', {}, { id: 'a' });
  expect(await client.enqueue('index', {}, { id: 'a', debounce: '1h', ...options })).toMatchObject({ repeated: true });
});

test('a job of format 0 changes only the input of a successor, and its debounce starts a run of its own', async () => {
  const { client } = await start();
  const first = await client.enqueue('poll', { n: 1 }, { ...AFTER, ...FORMAT_0 });
  const { key } = await client.enqueue('poll', { n: 2 }, { ...AFTER, ...FORMAT_0, queue: 'old' });
  expect(key).not.toBe(first.key);
  expect(await client.enqueue('poll', { n: 3 }, { ...AFTER, ...FORMAT_0, queue: 'new' })).toMatchObject({ key, repeated: true });
  expect(await client.runs.get(key)).toMatchObject({ input: { n: 3 }, queue: 'old' });
  expect(await client.enqueue('poll', {}, { id: 'a', debounce: '1h', ...FORMAT_0 })).toMatchObject({ repeated: false });
});

test('a run that has restarted keeps its input', async () => {
  const broker = await start();
  const running = broker
    .worker()
    .task('loop', async (_, ctx) => {
      await broker.client.suspend({ jobType: 'loop' });
      return ctx.restart({ n: 2 });
    })
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  const { key } = await broker.client.enqueue('loop', { n: 1 }, AFTER);
  await expect.poll(async () => (await broker.client.runs.get(key))?.input, { timeout: 60_000 }).toEqual({ n: 2 });
  expect(await broker.client.enqueue('loop', { n: 3 }, AFTER)).toMatchObject({ repeated: false });
});

test('the retry of a failed run keeps its input, because it has the same job id', async () => {
  const { client } = await start();
  const { key } = await client.enqueue('charge', { n: 1 }, AFTER);
  const [job] = await offered(client, 'charge');
  await client.failJob({ jobKey: job!.key, leaseToken: job!.leaseToken, retries: 0 });
  await client.runs.retry(key);
  expect(await client.enqueue('charge', { n: 2 }, AFTER)).toMatchObject({ repeated: false });
  expect(await client.runs.get(key)).toMatchObject({ input: { n: 1 } });
});

test('a cancellation by id also frees the id of a completed run beside a debounced one', async () => {
  const { client } = await start();
  await client.enqueue('index', {}, { id: 'a' });
  const [job] = await offered(client, 'index');
  await client.completeJob({ jobKey: job!.key, leaseToken: job!.leaseToken });
  await client.enqueue('index', {}, { id: 'a', debounce: '1h', ...FORMAT_0 });
  await client.runs.cancel({ job: 'index', id: 'a' });
  expect(await client.enqueue('index', {}, { id: 'a' })).toMatchObject({ repeated: false });
});

test('debounced runs leave the keepId of a completed run as it is', async () => {
  const broker = await start();
  const { client } = broker;
  const run = async (options: EnqueueOptions, calls = 1): Promise<void> => {
    for (let call = 0; call < calls; call++) await client.enqueue('index', {}, { id: 'a', ...options });
    await broker.advance('1m');
    const [job] = await offered(client, 'index');
    await client.completeJob({ jobKey: job!.key, leaseToken: job!.leaseToken });
  };
  await run({ keepId: '1h' });
  await run({ debounce: '30s' }, 2);
  await run({ debounce: '30s' });
  expect(await client.enqueue('index', {}, { id: 'a' })).toMatchObject({ repeated: true });
  await broker.advance('1h');
  expect(await client.enqueue('index', {}, { id: 'a' })).toMatchObject({ repeated: false });
});

test('ctx.enqueue takes over the pending run', async () => {
  const broker = await start();
  const { key } = await broker.client.enqueue('poll', { n: 1 }, { id: 'a' });
  const running = broker
    .worker()
    .task('parent', async (_, ctx) => void (await ctx.enqueue('next', 'poll', { n: 2 }, AFTER)))
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  await broker.client.result((await broker.client.enqueue('parent')).key);
  expect(await broker.client.runs.get(key)).toMatchObject({ input: { n: 2 } });
});

test('an outbox row takes over the pending run', async () => {
  const { client } = await start();
  const { key } = await client.enqueue('poll', { n: 1 }, { id: 'a' });
  let written: string[] = [];
  const query = async (_sql: string, values: unknown[] = []) => {
    written = values as string[];
    return { rows: [] };
  };
  await outbox({ query }, { requireTransaction: false }).enqueue('poll', { n: 2 }, AFTER);
  const [id = '', kind = '', name = '', variables = '', options = ''] = written;
  const row = { id, kind, name, variables, options, tries: 1, age_ms: 0, unsure_ms: null };
  expect(await deliver(client, row, Date.now() + 60_000)).toBeUndefined();
  expect(await client.runs.get(key)).toMatchObject({ input: { n: 2 } });
});

test('a debounced run of format 0 does not inherit an id that a later run has taken, so that run keeps it', async () => {
  const { client } = await start();
  const enqueue = async (options: EnqueueOptions) => (await client.enqueue('index', {}, { id: 'a', ...FORMAT_0, ...options })).key;
  const first = await enqueue({});
  await offered(client, 'index');
  const debounced = await enqueue({ debounce: '1h' });
  const holder = await enqueue(AFTER);
  const last = await enqueue({ debounce: '1h' });
  await client.runs.cancel(first);
  await client.runs.cancel(await enqueue(AFTER));
  await client.runs.cancel(debounced);
  const [job] = await offered(client, 'index');
  await client.completeJob({ jobKey: job!.key, leaseToken: job!.leaseToken });
  await client.runs.cancel(last);
  expect(await enqueue({ ifExists: 'keep' })).toBe(holder);
});
