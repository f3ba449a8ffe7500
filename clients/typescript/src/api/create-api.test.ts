/** What the generated calls hand to the transport, and make of its answers. `test/features/runs/api` has them on a real broker. */
import { ListRunsResponse } from '@millrace/proto/v1/runs';
import { expect, test } from 'vitest';
import type { CallTraits, Method, Transport } from '../calls/transport.ts';
import { createApi } from './create-api.ts';
import type { Api } from './gen/api.ts';
import type { Members } from './shapes.ts';

function answering(...answers: readonly object[]) {
  const sent: { readonly request: Members; readonly traits: CallTraits }[] = [];
  const unary = async (method: Method<Members, object>, request: Members, traits: CallTraits) => {
    method.requestSerialize(request);
    return answers[sent.push({ request, traits }) - 1] ?? method.responseDeserialize(Buffer.alloc(0));
  };
  return { api: createApi({ tenantId: 'acme', unary } as Transport), sent };
}

test("the client's tenant applies also without a filter, and starts no run that was not asked for", async () => {
  const { api, sent } = answering();
  await api.retryRuns();
  await api.countRuns({ filter: { tenantId: 'other' } });
  await api.sendToRun({ ref: { type: 'pay', id: '7' }, name: 'go' });
  expect(sent.map(({ request }) => request)).toMatchObject([
    { filter: { tenantId: 'acme' } },
    { filter: { tenantId: 'other' } },
    { ref: { tenantId: 'acme' }, orEnqueue: undefined },
  ]);
});

test.each(['cancelRuns', 'retryRuns', 'deleteRuns'] as const)('%s refuses an empty list', async (name) => {
  const { api, sent } = answering();
  await api[name]({ filter: { types: ['mail'] } });
  await api.countRuns({ filter: { tags: [] } });
  await expect(api[name]({ filter: { types: ['mail'], tags: [] } })).rejects.toThrow("at least one value in 'tags'");
  expect(sent).toHaveLength(2);
});

test('a job fails after its last attempt unless the caller asks for an incident, also without options', async () => {
  const { api, sent } = answering();
  const options = { failWhenExhausted: true, edition: 2027 };
  await api.enqueueJob({ type: 'pay' });
  await api.enqueueJobs({
    items: [
      { type: 'pay', options: { attempts: 2 } },
      { type: 'pay', options: { failWhenExhausted: false } },
    ],
  });
  await api.sendToRun({ ref: { type: 'pay', id: '7' }, name: 'go', orEnqueue: { type: 'pay' } });
  await api.setSchedule({ id: 'a', settings: { jobType: 'pay', every: '1h' } });
  await api.setSchedule({ id: 'b', settings: { processId: 'order', every: '1h' } });
  expect(sent.map(({ request }) => request)).toMatchObject([
    { options },
    { items: [{ options }, { options: { failWhenExhausted: false } }] },
    { orEnqueue: { options } },
    { settings: { jobOptions: options } },
    { settings: { jobOptions: undefined } },
  ]);
});

test('the contract decides about retries and waits', async () => {
  const { api, sent } = answering();
  await api.enqueueJob({ type: 'pay' });
  await api.enqueueJob({ type: 'pay' });
  await api.enqueueJob({ type: 'pay', requestId: '' });
  await api.cancelRun({ ref: { key: '1' } });
  await api.getResult({ processInstanceKey: '1', wait: '40s' });
  expect(sent.map(({ traits }) => traits.idempotent)).toEqual([true, true, false, false, true]);
  expect(sent.map(({ traits }) => traits.waitMs)).toEqual([0, 0, 0, 0, 40_000]);
  expect(sent[0]?.request['requestId']).not.toBe(sent[1]?.request['requestId']);
});

test('each item of a batch gets a request id, unless it has one or declines it', async () => {
  const { api, sent } = answering();
  await api.enqueueJobs({ items: [{ type: 'pay', requestId: 'mine' }, { type: 'pay' }, { type: 'pay' }] });
  await api.createProcessInstances({ items: [{ instance: {}, requestId: '' }, { instance: {} }] });
  const ids = sent.flatMap(({ request }) => (request['items'] as Members[]).map((item) => item['requestId']));
  expect([ids[0], ids[3], new Set(ids).size]).toEqual(['mine', '', 5]);
  expect(sent.map(({ traits }) => traits.idempotent)).toEqual([true, false]);
});

test('a message is retried only if the broker keeps its id', async () => {
  const { api, sent } = answering();
  for (const fields of [{ messageId: 'a', timeToLive: 1 }, { messageId: 'a' }, { timeToLive: 1 }])
    await api.publishMessage({ name: 'paid', ...fields });
  expect(sent.map(({ traits }) => traits.idempotent)).toEqual([true, false, false]);
});

test('pages are fetched when needed, past an empty one, and not in a circle', async () => {
  const pages = [
    { runs: [{ key: 2n ** 62n, state: 99 as never, endedAtMs: 5n }], nextPageToken: 'a' },
    { nextPageToken: 'b' },
    { nextPageToken: 'b' },
  ];
  const { api, sent } = answering(...pages.map((page) => ListRunsResponse.create(page)));
  const runs = api.listRunsAll();
  expect((await runs.next()).value).toMatchObject({ key: '4611686018427387904', state: 'unrecognized', endedAt: new Date(5) });
  expect(sent).toHaveLength(1);
  await expect(runs.next()).rejects.toMatchObject({ code: 'MALFORMED_ANSWER' });
  expect(sent.map(({ request }) => request['pageToken'])).toEqual(['', 'a', 'b']);
});

test.each<[keyof Api, unknown, string]>([
  ['cancelRuns', { filter: { type: 'pay' } }, "but got 'type'"],
  ['cancelRuns', { filter: { types: 'pay' } }, "'request.filter.types' to be a list"],
  ['cancelRuns', { filter: { states: ['FAILED'] } }, "'request.filter.states[0]' to be one of"],
  ['cancelRuns', { filter: { before: null } }, 'to be a time, but got null'],
  ['cancelRuns', { filter: { before: '2026-02-30' } }, 'to be a time such as'],
  ['cancelRuns', undefined, "Expected 'request.filter', but it is missing"],
  ['getRun', '17', "'request' to be an object"],
  ['getRun', { ref: { key: 17 } }, 'a string of digits'],
  ['listRuns', { pageSize: 1.5 }, 'a whole number'],
  ['enqueueJob', { type: 'pay', delay: 'soon' }, 'a duration'],
  ['enqueueJob', { type: 'pay', variables: { ids: new Set() } }, "'ids' is"],
  ['setJobLimit', { limit: { type: 'pay', ratePeriod: '30d' } }, 'at most 2147483647 ms'],
])('%s refuses %j before it sends', async (name, request, text) => {
  const { api, sent } = answering();
  await expect(api[name](request as never)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(text) as string,
  });
  expect(sent).toEqual([]);
});
