/** The list of workers without a network: who is in it and for how long, free slots, misspelled types, deliveries and limits. */
import { JobLimitUse } from '@millrace/proto/v1/limits';
import { expect, test } from 'vitest';
import { LocalWorkers, POLL_LINGER_MS, POLLERS_MAX, type WorkerDemand, type WorkerOrigin } from '../context/local-workers.ts';
import { DELIVERIES_MAX } from '../context/recent-deliveries.ts';
import { readUserAgent } from '../context/user-agent.ts';
import { allowedBy, byLimit } from './job-backlog.ts';
import { areSimilarTypes } from './similar-types.ts';
import { localWorkers, openJobTypes, shortened, WORKERS_MAX } from './worker-list.ts';

function gateway() {
  const time = { ms: 0 };
  const local = new LocalWorkers({ nowMs: () => time.ms, monotonicMs: () => time.ms });
  const ask = (worker: string, type: string, demand: WorkerDemand = { freeSlots: () => 1 }, tenantIds = ['a']) => {
    const origin: WorkerOrigin = { protocol: 'grpc-poll', userAgent: '' };
    return local.register(origin, { worker, type, tenantIds, timeoutMs: 1, fetchVariables: [] }, demand);
  };
  return { time, local, ask, list: (tenantIds: string[] = [], type = '') => localWorkers(local, { type, tenantIds }) };
}

test.each([
  ['millrace-client grpc-node-js/1.14.7 millrace-typescript/0.1.0', 'TypeScript', 'millrace-typescript', '0.1.0'],
  ['millrace-client grpc-node-js/1.14.7', 'TypeScript', 'millrace-client', ''],
  ['millrace-go/0.1.0 grpc-go/1.70.0', 'Go', 'millrace-go', '0.1.0'],
  ['zeebe-client-nodejs/8.3.2 grpc-node-js/1.9.7', 'JavaScript', 'zeebe-client-nodejs', '8.3.2'],
  ['camunda-client-java/8.9.0 grpc-java-netty/1.68.0', 'Java', 'camunda-client-java', '8.9.0'],
  ['grpc-python-asyncio/1.70.0 grpc-c/45.0.0 (linux; chttp2)', 'Python', 'grpc-python-asyncio', '1.70.0'],
  ['curl/8.5.0', '', 'curl', '8.5.0'],
  ['', '', '', ''],
])('the user agent %j', (userAgent, language, client, version) => {
  expect(readUserAgent(userAgent)).toEqual({ language, client, version });
});

test('types are similar if they differ in case, punctuation or a few letters', () => {
  for (const other of ['chargeCard', 'charge_card ', 'charge-cards', 'chagre-card'])
    expect(areSimilarTypes('charge-card', other)).toBe(true);
  for (const [a, b] of [
    ['charge-card', 'refund-card'],
    ['pay', 'say'],
    ['-', '.'],
  ] as const)
    expect(areSimilarTypes(a, b)).toBe(false);
});

test('a worker stays listed between its polls, but not after it has gone away', () => {
  const { time, ask, list } = gateway();
  ask('polls', 't').end(true);
  ask('left', 't').end(false);
  time.ms = POLL_LINGER_MS;
  expect(list()).toMatchObject([{ name: 'polls', lastSeen: '1970-01-01T00:00:00.000Z', freeSlots: undefined }]);
  const open = ask('polls', 't');
  time.ms *= 5;
  expect(list()).toMatchObject([{ name: 'polls', lastSeen: '', since: '1970-01-01T00:00:00.000Z', freeSlots: 1 }]);
  open.end(true);
  time.ms += POLL_LINGER_MS + 1;
  expect(list()).toEqual([]);
});

test('names that change with each poll fill neither the memory nor the answer', () => {
  const { time, local, ask, list } = gateway();
  for (let poll = 0; poll < POLLERS_MAX + 10; poll++) ask(`w${poll}`, 't').end(true);
  expect(local.subscriptions()).toHaveLength(POLLERS_MAX);
  time.ms += POLL_LINGER_MS + 1;
  for (let poll = 0; poll < WORKERS_MAX; poll++) ask(`w${poll}`, 't');
  ask('a'.repeat(5_000), 't');
  ask('z', 't');
  const { workers, gaps } = shortened({ workers: list(), gaps: [] });
  expect([workers.length, workers[0]?.name.length]).toEqual([WORKERS_MAX, 256]);
  expect(gaps).toEqual(['2 more workers are not listed: ask for one job type']);
});

test('types that share a pool count its slots once, and other tenants are in no number', () => {
  const { ask, list } = gateway();
  const pool = { open: 8 };
  ask('w', 'x', { pool, freeSlots: () => 8 }, ['a', 'b']);
  ask('w', 'y', { pool, freeSlots: () => 2 });
  ask('w', 'z', { freeSlots: () => 3 }, ['c']);
  expect(list()).toMatchObject([{ freeSlots: 11, subscriptions: [{ freeSlots: 8 }, { freeSlots: 2 }, { freeSlots: 3 }] }]);
  expect(list(['b'])).toMatchObject([{ freeSlots: 8, subscriptions: [{ type: 'x', tenantIds: ['b'] }] }]);
  expect(list(['d'])).toEqual([]);
});

test('a type is unserved if jobs wait, none is leased and nobody asks', () => {
  const { ask, list } = gateway();
  ask('typo', 'send-mial');
  ask('north', 'bill', undefined, ['b']);
  ask('first', 'step-one1');
  const jobs = (type: string, counts = {}) => ({
    type,
    tenantId: 'a',
    waiting: 2,
    running: 0,
    sleeping: 0,
    backingOff: 0,
    suspended: 0,
    ...counts,
  });
  const counts = [jobs('send-mail'), jobs('send-mail'), jobs('bill'), jobs('step-one1'), jobs('step-one2')];
  expect(openJobTypes([...counts, jobs('busy', { running: 1 }), jobs('held', { waiting: 0, suspended: 2 })], list())).toMatchObject([
    { type: 'bill', isUnserved: true, similar: [{ worker: 'north', type: 'bill', tenantIds: ['b'] }] },
    { type: 'busy', isUnserved: false },
    { type: 'held', isUnserved: false },
    { type: 'send-mail', isUnserved: true, waiting: 4, similar: [{ worker: 'typo', type: 'send-mial' }] },
    { type: 'step-one1', isUnserved: false, workers: 1 },
    { type: 'step-one2', isUnserved: true, similar: [] },
  ]);
});

test('a late acknowledgement does not change the delivery that has taken its place', () => {
  const { deliveries } = gateway().local;
  const send = (keys: readonly number[]): number =>
    deliveries.sent(
      { name: 'w', protocol: 'job-stream' },
      { keyOf: (job) => BigInt((job as { key: number }).key) },
      keys.map((key) => ({ key })),
    );
  const first = send([1, 2]);
  send(Array.from({ length: DELIVERIES_MAX - 1 }, (_, index) => index + 3));
  deliveries.settled(first, 2, 'acknowledged');
  expect([1, 2, DELIVERIES_MAX + 1].map((key) => deliveries.of(BigInt(key)).map(({ state }) => state))).toEqual([
    [],
    ['acknowledged'],
    ['sent'],
  ]);
});

test.each([
  [{ concurrency: 5 }, 5],
  [{ rateCount: 10, ratePeriodMs: 1_000 }, 13],
  [{ rateCount: 1, ratePeriodMs: 60_000 }, 4],
  // 2 of the large key, 1 of the small one, and 4 of keys that are not listed.
  [{ concurrency: 2, by: '=customer' }, 7],
  [{ by: '=customer' }, 107],
])('the limit %j lets %i jobs run', (limit, allowed) => {
  const keys = [
    { running: 2, waiting: 100 },
    { running: 1, waiting: 0 },
  ];
  expect(allowedBy(JobLimitUse.fromPartial({ limit, running: 3, waiting: 104, keys }))).toBe(allowed);
});

test('jobs whose queue was not read count for the queue of the others, as far as that has so many', () => {
  const types = ['crop', 'blur'].map((type) => ({ type, waiting: 500, running: 1, queues: [{ queue: 'media', waiting: 9, running: 1 }] }));
  expect(Object.fromEntries(byLimit(types, new Map([['millrace:queue:media', { waiting: 800, running: 2 }]])))).toEqual({
    'millrace:queue:media': { waiting: 800, running: 2 },
    crop: { waiting: 0, running: 0 },
    blur: { waiting: 200, running: 0 },
  });
});
