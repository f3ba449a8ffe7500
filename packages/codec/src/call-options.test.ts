/** The options of a call also hold for a client with a codec. */
import { type CallOptions, type Client, createClient } from '@millrace/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { temporaryCodec } from './stores.suite.ts';

const variables = { customerId: '17', scan: 'x'.repeat(500) };

function setUp() {
  const { codec, store } = temporaryCodec();
  const fetch = vi.fn<typeof globalThis.fetch>(async () => Response.json({}));
  const interceptors = [() => Promise.reject(new Error('no broker'))];
  const client = createClient({ env: {}, codec, fetch, interceptors, restAddress: 'http://rest.example' });
  onTestFinished(() => client.close());
  return { client, store, fetch };
}

test.each<[string, (client: Client, options: CallOptions) => Promise<unknown>]>([
  ['publishMessage', (client, options) => client.publishMessage({ name: 'm', correlationKey: 'k', variables }, options)],
  ['enqueue', (client, options) => client.enqueue('scan', variables, options)],
  ['enqueueAll', async (client, options) => (await client.enqueueAll([{ job: 'scan', variables }], options))[0]],
  ['runs.send', (client, options) => client.runs.send('1', 'm', variables, options)],
  ['schedules.set', (client, options) => client.schedules.set({ id: 's', job: 'scan', every: '1h', variables }, options)],
])('an abort ends %s while the store is silent, and a later call stores nothing', async (_name, call) => {
  const { client, store } = setUp();
  const stop = new AbortController();
  const put = vi.spyOn(store, 'put').mockImplementation(() => new Promise(() => stop.abort()));
  const end = () => call(client, { signal: stop.signal }).catch((error: unknown) => error);
  expect([await end(), await end()]).toMatchObject(Array(2).fill({ code: 'CANCELLED', details: { notWritten: true } }));
  expect(put).toHaveBeenCalledOnce();
});

test('a batch operation keeps its options', async () => {
  const { client, fetch } = setUp();
  await client.batchOperations.start({ type: 'RESOLVE_INCIDENT', incidents: {} }, { headers: { 'x-user': 'ada' } });
  expect(fetch.mock.calls[0]?.[1]?.headers).toMatchObject({ 'x-user': 'ada' });
});
