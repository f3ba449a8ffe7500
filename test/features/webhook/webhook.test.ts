/** Webhooks with a broker: repeats, early arrivals, and the statuses. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { createHmac } from 'node:crypto';
import { createClient, defineJob } from '@millrace/client';
import { github, hmac, slack, type WebhookOptions, webhook } from '@millrace/webhook';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { straightProcess } from '../../bench/load/straight-process.ts';
import { freePort } from '../exporters/target.ts';

type Event = { id: string; key: string };

let broker: TestBroker;
beforeAll(async () => {
  broker = await createTestBroker({ timeout: '50s', partitions: 2 });
  await broker.client.deploy({ name: 'pay.bpmn', content: straightProcess('pay', [{ message: 'paid' }]) });
});
afterAll(() => broker.close());

const errors: unknown[] = [];
const common = { verify: hmac('secret', 'x-signature'), timeout: '50s', onError: (error: unknown) => void errors.push(error) } as const;
const message = (event: Event) => ({ name: 'paid', correlationKey: event.key, messageId: event.id });

async function post(
  options: Partial<WebhookOptions<Event>>,
  event: object | string,
  headers = {},
  client = broker.client,
): Promise<number> {
  const body = typeof event === 'string' ? event : JSON.stringify(event);
  const signed = { 'x-signature': createHmac('sha256', 'secret').update(body).digest('hex'), ...headers };
  const handle = webhook<Event>(client, { ...common, ...options });
  return (await handle(new Request('http://localhost/hook', { method: 'POST', body, headers: signed }))).status;
}

async function count(valueType: string, intent: string): Promise<number> {
  await broker.untilIdle();
  return (await broker.records()).filter((record) => record.valueType === valueType && record.intent === intent).length;
}

test('an early message waits, and its repeat does nothing after an instance has taken it', async () => {
  const [event, begin] = [{ id: 'e1', key: 'a' }, () => broker.client.createInstance({ processId: 'pay', variables: { at: 'a' } })];
  expect((await Promise.all([post({ message }, event), post({ message }, event)])).sort((a, b) => a - b)).toEqual([200, 202]);
  await broker.advance('1d');
  await broker.expectInstance((await begin()).processInstanceKey).toHaveCompleted();
  await begin();
  await broker.advance('5d');
  expect(await post({ message }, event)).toBe(200);
  expect(await count('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED')).toBe(1);
});

test('a repeat does nothing after the job has ended, also if its definition has a debounce', async () => {
  const mail = defineJob('mail', { debounce: '1s', keepId: 0 });
  const job = (event: Event) => ({ job: mail, id: event.id });
  expect(await post({ job }, { id: 'e2' })).toBe(202);
  const running = broker
    .worker()
    .task('mail', () => ({}))
    .run();
  await expect.poll(() => count('JOB', 'COMPLETED'), { timeout: 50_000 }).toBe(1);
  await running.drain();
  await broker.advance('6d');
  expect([await post({ job }, { id: 'e2' }), await count('JOB', 'CREATED')]).toEqual([200, 1]);
});

test('what would fail again is 4xx, and publishes nothing', async () => {
  const [event, before] = [{ id: 'e3', key: 'b' }, await count('MESSAGE', 'PUBLISHED')];
  expect(await post({ message }, event, { 'x-signature': 'ab' })).toBe(401);
  expect(await post({ message, verify: () => 'no' as never }, event)).toBe(401);
  expect(await post({ message }, '{"id":')).toBe(400);
  expect(await post({ message, bodyBytesMax: 10 }, event, { 'content-length': '5' })).toBe(413);
  expect(await post({ message: () => undefined }, event)).toBe(200);
  expect(await post({ message: (one) => ({ ...message(one), variables: { text: 'x'.repeat(5e6) } }) }, event)).toBe(413);
  expect((await webhook(broker.client, { ...common, message })(new Request('http://localhost/hook'))).status).toBe(405);
  expect(await count('MESSAGE', 'PUBLISHED')).toBe(before);
  expect(await post({ message }, 'id=e3&key=b', { 'content-type': 'application/x-www-form-urlencoded' })).toBe(202);
});

test('a form that wraps its JSON in the field payload gives that JSON', async () => {
  const bodies: unknown[] = [];
  const json = '{"id":"a+b 😀"}';
  for (const fields of [{ payload: json }, { payload: json, more: '1' }, { payload: '7' }, { payload: '{no' }] as Record<
    string,
    string
  >[]) {
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    await post({ message: (body) => void bodies.push(body) }, new URLSearchParams(fields).toString(), form);
  }
  expect(bodies).toEqual([{ id: 'a+b 😀' }, { payload: json, more: '1' }, { payload: '7' }, { payload: '{no' }]);
});

test('a verified handshake gets its own answer, and publishes nothing', async () => {
  const handshake = ({ id, key }: Event) => (id === 'hello' ? new Response(key, { status: 201 }) : undefined);
  const [hello, before] = [{ id: 'hello', key: 'd' }, await count('MESSAGE', 'PUBLISHED')];
  expect([await post({ message, handshake }, hello), await post({ message, handshake }, hello, { 'x-signature': 'ab' })]).toEqual([
    201, 401,
  ]);
  expect(await count('MESSAGE', 'PUBLISHED')).toBe(before);
  expect(await post({ message, handshake }, { id: 'e5', key: 'd' })).toBe(202);
});

test('what a later try can fix is 408 or 5xx', async () => {
  errors.length = 0;
  expect([await post({ message }, { key: 'c' }), await post({ message }, { id: 'e4' })]).toEqual([500, 500]);
  expect(errors.map(String)).toEqual([expect.stringContaining('messageId'), expect.stringContaining('correlationKey')]);
  const away = createClient({ address: `127.0.0.1:${await freePort()}`, retry: false });
  expect(await post({ message }, { id: 'e4', key: 'c' }, {}, away)).toBe(503);
  await away.close();
  const stalled = new Request('http://localhost/hook', { method: 'POST', body: new ReadableStream(), duplex: 'half' });
  expect((await webhook(broker.client, { ...common, message, timeout: 10 })(stalled)).status).toBe(408);
  expect(() => webhook(broker.client, { ...common, message, keep: 0 })).toThrow('at least');
});

test('each refusal reaches onError, and keeps its status if that throws', async () => {
  const received: unknown[] = [];
  const onError = (error: unknown): never => {
    received.push(error);
    throw error;
  };
  const statuses = [
    await post({ message, onError }, '{'),
    await post({ message, onError }, {}, { 'x-signature': 'wrong' }),
    await post({ message, onError, bodyBytesMax: 1 }, {}),
  ];
  expect(statuses).toEqual([400, 401, 413]);
  expect(received).toMatchObject(statuses.map((status) => ({ name: 'WebhookRefusal', status })));
});

test('an onError that rejects leaves no unhandled rejection', async () => {
  const onError = (): unknown => Promise.reject(new Error('the logger is down'));
  expect(await post({ message, onError }, '{')).toBe(400);
  expect(await post({ message: () => Promise.reject(new Error('a bug')), onError }, {})).toBe(500);
});

test('GitHub may send a large push, Slack gets an empty 200, and a form keeps repeated fields', async () => {
  const sign = (text: string): string => createHmac('sha256', 'secret').update(text).digest('hex');
  const push = JSON.stringify({ id: 'push', key: 'p', commits: 'x'.repeat(1_500_000) });
  expect(await post({ message, verify: github('secret') }, push, { 'x-hub-signature-256': `sha256=${sign(push)}` })).toBe(202);

  const [body, seconds] = ['{"id":"dialog","key":"s"}', String(Math.floor(Date.now() / 1_000))];
  const headers = { 'x-slack-request-timestamp': seconds, 'x-slack-signature': `v0=${sign(`v0:${seconds}:${body}`)}` };
  const handle = webhook<Event>(broker.client, { ...common, message, verify: slack('secret') });
  for (const _delivery of ['first', 'repeat']) {
    const response = await handle(new Request('http://localhost/hook', { method: 'POST', body, headers }));
    expect([response.status, await response.text()]).toEqual([200, '']);
  }

  const forms: unknown[] = [];
  await post({ message: (form) => void forms.push(form) }, 'a[]=1&b=0&b=1&b=2&a[]=3&a[]=4', {
    'content-type': 'application/x-www-form-urlencoded',
  });
  expect(forms).toEqual([{ 'a[]': ['1', '3', '4'], b: ['0', '1', '2'] }]);
});
