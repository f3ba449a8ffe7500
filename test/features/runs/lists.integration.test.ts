/** Tests what lists and filters tell of runs: tags of any text, the start, and pages with data. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { all, codeOf, offered } from './calls.ts';

vi.setConfig({ testTimeout: 180_000 });

async function begin(options: Parameters<typeof createTestBroker>[0] = {}) {
  const broker = await createTestBroker({ history: true, partitions: 2, timeout: '1m', ...options });
  onTestFinished(broker.close);
  return { broker, client: broker.client.with({ deadline: '1m' }) };
}

test('a tag of any text finds exactly its run, reaches the worker, and survives a retry', async () => {
  const { client } = await begin();
  const tags = [
    '7f3a9c1e-0b5d-4c1a-9e2f-3d4c5b6a7980',
    'ada+x@b.org',
    'köln',
    'KÖLN',
    '42',
    '4',
    '%',
    '*',
    '\\',
    '"',
    'a","b',
    'a',
    "'; --",
    ' a',
    '😀',
  ];
  for (const tag of tags) await client.enqueue('tagged', {}, { tags: [tag], attempts: 1, onExhausted: 'fail' });
  const jobs = await offered(client, 'tagged');
  expect(jobs.flatMap(({ run }) => run?.tags).sort()).toEqual(tags.toSorted());
  for (const { key: jobKey, leaseToken } of jobs) await client.failJob({ jobKey, leaseToken, retries: 0 });
  for (const tag of tags) {
    expect(await client.runs.retryAll({ tags: [tag] })).toEqual({ count: 1, skipped: 0 });
    expect(await all(client.runs.list({ tags: [tag] }))).toMatchObject([{ tags: [tag], state: 'waiting' }]);
  }
  for (const tag of ['', 'a\n', '\u001b[2J', '\0'])
    expect(await codeOf(client.enqueue('tagged', {}, { tags: [tag] }))).toBe('INVALID_ARGUMENT');
  expect(await codeOf(client.createInstance({ processId: 'job.tagged', tags: ['42'] }))).toBe('INVALID_ARGUMENT');
});

test('a schedule gives its tags to its runs', async () => {
  const { broker, client } = await begin();
  const settings = { id: 'report', job: 'report', every: '1h', tags: ['org/7', '42'] } as const;
  expect(await client.schedules.set({ ...settings, tags: ['old'] })).toMatchObject({ changed: true });
  expect(await client.schedules.set(settings)).toMatchObject({ changed: true, tags: settings.tags });
  expect(await client.schedules.set(settings)).toMatchObject({ changed: false });
  await broker.advance('1h');
  expect(await all(client.runs.list({ tags: ['42'] }))).toMatchObject([{ id: 'schedule:report', tags: settings.tags }]);
  expect(await offered(client, 'report')).toMatchObject([{ run: { tags: settings.tags } }]);
  expect(await codeOf(client.schedules.set({ id: 'p', process: 'job.report', every: '1h', tags: ['a'] }))).toBe('INVALID_ARGUMENT');
});

test('a run starts when a worker first gets it', async () => {
  const { broker, client } = await begin();
  const [twice, once] = [await client.enqueue('twice', {}, { delay: '1m' }), await client.enqueue('once')];
  const starts = async (): Promise<unknown[]> => [
    (await client.runs.get(twice))?.times.startedAt,
    (await client.runs.get(once))?.times.startedAt,
    ...(await all(client.runs.list({ job: 'twice' }))).map(({ times }) => times.startedAt),
  ];
  await broker.advance('2m');
  expect(await starts()).toEqual(Array(3).fill(undefined));
  const expected = Array(3).fill(new Date(broker.nowMs()).toISOString());
  const [first, only] = [...(await offered(client, 'twice')), ...(await offered(client, 'once'))];
  await broker.advance('1m');
  expect(await starts()).toEqual(expected);
  await client.failJob({ jobKey: first?.key ?? 0n, leaseToken: first?.leaseToken, retries: 1 });
  await broker.advance('1m');
  for (const job of [only, ...(await offered(client, 'twice'))])
    await client.completeJob({ jobKey: job?.key ?? 0n, leaseToken: job?.leaseToken });
  expect(await client.runs.count()).toMatchObject({ completed: 2 });
  expect(await starts()).toEqual(expected);
});

test('a list with data has each run once, in pages of at most 1 MiB, and ends at its limit', async () => {
  const { broker, client } = await begin();
  const sizes = [1_500_000, ...Array(30).fill(10), ...Array(5).fill(400_000)];
  for (const [n, size] of sizes.entries()) {
    await client.enqueue('sized', { n, text: 'x'.repeat(size) });
    if (n % 3 === 0) await broker.advance('1s');
  }
  const keys = (await all(client.runs.list())).map(({ key }) => key);
  const runs = await all(client.runs.list({}, { withData: true }));
  expect(runs.map(({ key }) => key)).toEqual(keys);
  expect(runs.map(({ input }) => String(input?.['text']).length)).toEqual(runs.map(({ input }) => sizes[Number(input?.['n'])]));
  expect(new Set(runs.map(({ input }) => input?.['n'])).size).toBe(sizes.length);
  const page = await client.api.listRuns({ withData: true });
  expect(page.runs.filter(({ input }) => String(input?.['text']).length > 10)).toHaveLength(2);
  expect((await all(client.runs.list({}, { limit: 4, withData: true }))).map(({ key }) => key)).toEqual(keys.slice(0, 4));
  expect(await all(client.runs.list({}, { limit: 1 }))).toEqual([expect.not.objectContaining({ input: expect.anything() })]);
  for (const limit of [0, 1.5, Number.NaN]) expect(await codeOf(all(client.runs.list({}, { limit })))).toBe('INVALID_ARGUMENT');
});

test('a codec opens the inputs and results of a list', async () => {
  const { broker, client } = await begin({ codec: temporaryCodec(400, true).codec });
  const data = { customerId: 17, iban: IBAN };
  const worker = broker
    .worker()
    .task('pay', () => data)
    .run();
  onTestFinished(async () => void (await worker.drain()));
  await client.result((await client.enqueue('pay', data)).key);
  expect(await all(client.runs.list({}, { withData: true }))).toMatchObject([{ input: data, result: data }]);
});
