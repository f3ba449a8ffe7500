/** Every entrance takes the longest value of the contract, and refuses a longer one. */
import { readFileSync } from 'node:fs';
import type { Client, NewJournalEntry } from '@millrace/client';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Broker } from '../../../broker/src/app/broker.ts';
import { type Cluster, startCluster } from '../cluster/cluster.ts';
import { connect } from '../cluster/connect.ts';
import { inProcess } from '../cluster/in-process.ts';
import { all, codeOf, offered } from './calls.ts';

type Kind = 'jobType' | 'id' | 'sequence' | 'queue' | 'tag' | 'messageName';
type OfOutput = 'outputNameLengthMax' | 'outputBytesMax' | 'outputsPerCallMax' | 'outputRepetitionMax';
type Entrance = (client: Client, text: string) => Promise<unknown>;

const { texts: bounds, numbers } = JSON.parse(readFileSync(new URL('../../../proto/bounds.json', import.meta.url), 'utf8')) as {
  readonly numbers: Readonly<Record<'inputBytesMax' | 'timeMsMin' | 'timeMsMax' | OfOutput, { readonly value: number }>>;
  readonly texts: Readonly<Record<Kind, { readonly lengthMax: number; readonly countsCodePoints?: boolean }>>;
};
const LONG_INPUT = numbers.inputBytesMax.value;
const CALL = { kind: 'call', name: 'c', occurrence: 1, variables: '{}' } as const;
const YEARLY = { id: 'yearly', job: 'any', cron: '0 0 1 1 *' };

let cluster: Cluster<Broker>;
beforeAll(async () => {
  cluster = await startCluster(inProcess(), { flags: { partitions: 1 } });
});
afterAll(() => cluster.stop());
const open = (): Client => connect(cluster.broker(0), { deadline: '1m' });

/** Rejects with the code that a client would have. */
async function rest(path: string, body: object): Promise<void> {
  const { status } = await fetch(`http://${cluster.broker(0).restAddress}/millrace/v1${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  if (status >= 300) throw Object.assign(new Error(path), { code: status === 400 ? 'INVALID_ARGUMENT' : status });
}

async function inHandler(client: Client, entry: NewJournalEntry): Promise<unknown> {
  const { key } = await client.enqueue('caller');
  const [job] = await offered(client, 'caller');
  try {
    return await client.writeJournal({ jobKey: job?.key ?? 0n, leaseToken: job?.leaseToken ?? '', known: 0, entries: [entry] });
  } finally {
    await client.runs.cancel(key);
  }
}

const ENTRANCES: Readonly<Record<Kind, Readonly<Record<string, Entrance>>>> = {
  jobType: {
    enqueue: (client, job) => client.enqueue(job),
    REST: (_, type) => rest('/enqueued-jobs', { type }),
    call: (client, jobType) => inHandler(client, { ...CALL, jobType }),
    schedule: (client, job) => client.schedules.set({ ...YEARLY, job }),
    get: (client, job) => client.runs.get({ job, id: 'a' }),
    send: (client, job) => client.runs.send({ job, id: 'a' }, 'm', {}, { orEnqueue: {} }),
    list: (client, job) => all(client.runs.list({ job })),
    count: (client, job) => client.runs.count({ job }),
    cancelAll: (client, job) => client.runs.cancelAll({ job }),
    retryAll: (client, job) => client.runs.retryAll({ job }),
    'REST filter': (_, type) => rest('/runs/search', { filter: { types: [type] } }),
  },
  id: {
    enqueue: (client, id) => client.enqueue('any', {}, { id }),
    REST: (_, id) => rest('/enqueued-jobs', { type: 'any', id }),
    get: (client, id) => client.runs.get({ job: 'any', id }),
    send: (client, id) => client.runs.send({ job: 'any', id }, 'm', {}, { orEnqueue: {} }),
    cancel: (client, id) => client.runs.cancel({ job: 'any', id }),
  },
  sequence: {
    enqueue: (client, sequence) => client.enqueue('any', {}, { sequence }),
    REST: (_, sequence) => rest('/enqueued-jobs', { type: 'any', sequence }),
  },
  queue: {
    enqueue: (client, queue) => client.enqueue('any', {}, { queue }),
    REST: (_, queue) => rest('/enqueued-jobs', { type: 'any', queue }),
    call: (client, queue) => inHandler(client, { ...CALL, jobType: 'any', queue }),
    schedule: (client, queue) => client.schedules.set({ ...YEARLY, queue }),
    count: (client, queue) => client.api.countRuns({ filter: { queue } }),
    cancelAll: (client, queue) => client.api.cancelRuns({ filter: { queue } }),
  },
  tag: {
    enqueue: (client, tag) => client.enqueue('any', {}, { tags: [tag] }),
    REST: (_, tag) => rest('/enqueued-jobs', { type: 'any', tags: [tag] }),
    call: (client, tag) => inHandler(client, { ...CALL, jobType: 'any', tags: [tag] }),
    schedule: (client, tag) => client.schedules.set({ ...YEARLY, tags: [tag] }),
    send: (_, tag) => rest('/runs/messages', { type: 'any', id: 'new', name: 'm', orEnqueue: { tags: [tag] } }),
    list: (client, tag) => all(client.runs.list({ tags: [tag] })),
    cancelAll: (client, tag) => client.runs.cancelAll({ tags: [tag] }),
  },
  messageName: {
    send: (client, name) => client.runs.send({ job: 'any', id: 'mail' }, name, {}, { orEnqueue: {} }),
    REST: (_, name) => rest('/runs/messages', { type: 'any', id: 'mail', name, orEnqueue: {} }),
    receive: (client, name) =>
      inHandler(client, { kind: 'wait', name: 'r', occurrence: 1, messageName: '', correlationKey: '', names: [name] }),
  },
};

describe.each(Object.keys(bounds) as Kind[])('the longest %s', (kind) => {
  test.each(Object.entries(ENTRANCES[kind]))('passes %s, and a longer one does not', async (_name, enter) => {
    const { lengthMax, countsCodePoints } = bounds[kind];
    const [client, astral] = [open(), '😀'.repeat(countsCodePoints ? lengthMax : lengthMax / 2)];
    const codes = [];
    for (const text of ['ö'.repeat(lengthMax), astral, 'a'.repeat(lengthMax + 1), `${astral}a`, 'a'.repeat(100_000)])
      codes.push(await codeOf(enter(client, text)));
    expect(codes).toEqual(['OK', 'OK', ...Array(3).fill('INVALID_ARGUMENT')]);
  });
});

test.each<[string, (client: Client, ms: number) => Promise<unknown>]>([
  ['enqueue', (client, at) => client.enqueue('timed', {}, { at })],
  ['enqueueAll', (client, at) => client.enqueueAll([{ job: 'timed', at }]).then(([one]) => one instanceof Error && Promise.reject(one))],
  ['REST', (_, ms) => rest('/enqueued-jobs', { type: 'timed', at: new Date(ms) })],
  ['send', (_, ms) => rest('/runs/messages', { type: 'timed', id: `at-${ms}`, name: 'm', orEnqueue: { at: new Date(ms) } })],
  ['the start of a schedule', (client, startAt) => client.schedules.set({ ...YEARLY, startAt })],
  ['the end of a schedule', (client, endAt) => client.schedules.set({ ...YEARLY, endAt })],
])('%s takes the earliest and the latest time, and none beyond', async (_name, enter) => {
  const [client, earliest, latest] = [open(), numbers.timeMsMin.value, numbers.timeMsMax.value];
  const codes = [];
  for (const ms of [earliest, latest, earliest - 1, latest + 1]) codes.push(await codeOf(enter(client, ms)));
  expect(codes).toEqual(['OK', 'OK', 'INVALID_ARGUMENT', 'INVALID_ARGUMENT']);
});

test('a run and a filter have at most 10 tags, and a filter 1,000 job types', async () => {
  const client = open();
  const texts = (length: number): string[] => Array.from({ length }, (_, n) => String(n));
  const codes = (more: number): Promise<string[]> =>
    Promise.all(
      [
        client.enqueue('any', {}, { tags: texts(10 + more) }),
        client.runs.count({ tags: texts(10 + more) }),
        client.runs.count({ job: texts(1_000 + more) }),
      ].map(codeOf),
    );
  expect([await codes(0), await codes(1)]).toEqual([Array(3).fill('OK'), Array(3).fill('INVALID_ARGUMENT')]);
});

test.each([
  ['outputNameLengthMax', (length: number) => [{ name: '😀'.repeat(length), data: {} }]],
  ['outputBytesMax', (bytes: number) => [{ name: 'n', data: { text: 'x'.repeat(bytes - '{"text":""}'.length) } }]],
  ['outputsPerCallMax', (length: number) => Array.from({ length }, () => ({ name: 'n', data: {} }))],
  ['outputRepetitionMax', (repetition: number) => [{ name: 'n', data: {}, repetition }]],
] as const)('output may reach %s, and not exceed it', async (bound, outputsOf) => {
  const client = open();
  await client.enqueue(bound);
  const [job] = await offered(client, bound);
  const attempt = { jobKey: job?.key ?? 0n, leaseToken: job?.leaseToken ?? '' };
  const emit = (more: number) => codeOf(client.api.emitOutput({ ...attempt, offset: 0, outputs: outputsOf(numbers[bound].value + more) }));
  expect([await emit(1), await emit(0)]).toEqual(['INVALID_ARGUMENT', 'OK']);
});

test('an input of 4,000 KiB reaches a worker with the longest names', async () => {
  const client = open();
  const inputOf = (length: number) => ({ text: 'x'.repeat(length - '{"text":""}'.length) });
  const [type, tags] = ['€'.repeat(128), Array.from({ length: 10 }, (_, n) => `${n}${'😀'.repeat(99)}`)];
  await client.enqueue(type, inputOf(LONG_INPUT), { tags, id: '€'.repeat(256), queue: '€'.repeat(100) });
  expect((await offered(client, type)).map(({ variables }) => JSON.stringify(variables).length)).toEqual([LONG_INPUT]);
});

test('a larger input is refused, also by a retry', async () => {
  const client = open();
  const inputOf = (more: number) => ({ text: 'x'.repeat(LONG_INPUT + more - '{"text":""}'.length) });
  const later = { delay: '1h' } as const;
  const { key } = await client.enqueue('large', inputOf(0), later);
  const codes = [await codeOf(client.enqueue('large', inputOf(1), later))];
  codes.push(await codeOf(client.runs.send({ job: 'large', id: 'a' }, 'm', {}, { orEnqueue: inputOf(1) })));
  codes.push(await codeOf(client.runs.retry(key, { input: inputOf(1) })));
  expect(codes).toEqual(Array(3).fill('INVALID_ARGUMENT'));
});

test.each([{}, { id: 'a', keepId: 0, ifExists: 'fail' } as const])(
  'a lasting request id is the same over REST, with %j',
  async (options) => {
    const [client, type] = [open(), `once-${options.id}`];
    await client.enqueue(type, {}, { ...options, requestId: 'r' });
    const body = { type, id: options.id, ifExists: options.ifExists, requestId: 'r' };
    await rest('/enqueued-jobs', body);
    await rest('/enqueued-jobs/batch', { items: [{ type: 'any' }, body] });
    expect(await client.runs.count({ job: type })).toMatchObject({ waiting: 1 });
  },
);

test('a delay is exact, or refused if it may be a time or ends after the year 9999', async () => {
  const client = open();
  const { times } = (await client.runs.get(await client.enqueue('late', {}, { delay: '73000d' }))) ?? {};
  expect(Date.parse(times?.dueAt ?? '') - Date.parse(times?.enqueuedAt ?? '')).toBe(73_000 * 86_400_000);
  await expect(client.enqueue('late', {}, { delay: Date.now() })).rejects.toThrow("pass a time as 'at'");
  expect(await codeOf(rest('/enqueued-jobs', { type: 'late', delayMs: Date.now() }))).toBe('INVALID_ARGUMENT');
  await expect(client.enqueue('late', {}, { delay: '3650000d' })).rejects.toThrow('before the year 10000');
});
