/** Tests that the calls for an id or a sequence reach its runs after another partition or cluster has become its owner. */
import type { Client, ClientOptions, Job } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { millraceAt } from '../../../broker/src/cli/clusters/printed.suite.ts';
import { SEQUENCE_PREFIX } from '../../../broker/src/core/protocol/job-definition.ts';
import { partitionOfMessage } from '../../../broker/src/core/protocol/partition-of-message.ts';
import { startCluster } from '../cluster/cluster.ts';
import { connect } from '../cluster/connect.ts';
import { Fleet } from '../cluster/fleet.ts';
import { inProcess } from '../cluster/in-process.ts';
import { until } from '../cluster/until.ts';
import { FORMAT_0, offered } from './calls.ts';

const WAIT_MS = 60_000;
const ROUTING_KEYS = Array.from({ length: 40 }, (_, index) => `text-${index}`);

interface World {
  readonly connect: (options?: ClientOptions) => Client;
  /** An id and a sequence whose owner {@link change} changes. */
  readonly id: string;
  readonly sequence: string;
  readonly change: () => Promise<void>;
  /** Moves the clock beyond the time of ordinary request ids, and that in which a change settles. */
  readonly passHours?: () => Promise<unknown>;
}

const placeOf = ({ key }: { readonly key: string }): bigint => BigInt(key) >> 51n;

/** An hour after the change, gateways no longer ask the former partition first. */
async function partitions(from: number, to: number, isSettled: boolean): Promise<World> {
  const cluster = await startCluster(inProcess(), { flags: { partitions: from, clock: 'controlled' } });
  onTestFinished(() => cluster.stop());
  const [id = '', sequence = ''] = ['', SEQUENCE_PREFIX].map((prefix) =>
    ROUTING_KEYS.find((routingKey) => partitionOfMessage(prefix + routingKey, 2) === 2),
  );
  const client = connect(cluster.broker(0), { deadline: '1m' });
  const probe = (): Promise<{ key: string }> =>
    client.enqueue('probe', {}, { id, keepId: 0 }).then((run) => client.runs.cancel(run).then(() => run));
  const passHours = () => fetch(`http://${cluster.broker(0).managementAddress}/clock`, { method: 'POST', body: '{"advance":"PT3H"}' });
  const change = async (): Promise<void> => {
    if (isSettled) await client.enqueue('witness', {}, { id });
    if (to > from) await client.addPartitions({ partitionCount: to });
    else await client.removePartitions({ partitionCount: to, dropHistory: true });
    await until(async () => placeOf(await probe()) === BigInt(to), WAIT_MS);
    if (!isSettled) return;
    await until(async () => {
      await fetch(`http://${cluster.broker(0).managementAddress}/clock`, { method: 'POST', body: '{"advance":"PT61M"}' });
      return (await client.enqueue('witness', {}, { id })).positions[0]?.partitionId === to;
    }, WAIT_MS);
  };
  return { connect: (options) => connect(cluster.broker(0), { deadline: '1m', ...options }), id, sequence, change, passHours };
}

async function clusters(change: 'join' | 'drain'): Promise<World> {
  const fleet = await Fleet.start(inProcess(), 2);
  onTestFinished(() => fleet.stop());
  const client = connect(fleet.proxy, { deadline: '1m' });
  const isInSecond = async (names: { id: string } | { sequence: string }): Promise<boolean> => {
    const run = await client.enqueue('probe', {}, names);
    await client.runs.cancel(run);
    return placeOf(run) > 64n;
  };
  const [ids, sequences]: [string[], string[]] = [[], []];
  await until(async () => {
    for (const routingKey of ROUTING_KEYS) {
      if (ids.length < 3 && (await isInSecond({ id: routingKey }))) ids.push(routingKey);
      if (sequences.length < 1 && (await isInSecond({ sequence: routingKey }))) sequences.push(routingKey);
    }
    return ids.length === 3 && sequences.length === 1;
  }, WAIT_MS);
  const [id = '', ...probes] = ids;
  const act = async (action: 'drain' | 'activate'): Promise<void> => {
    const probe = probes.pop() ?? '';
    await millraceAt(fleet.proxy.gatewayAddress, 'clusters', action, '1', ...(action === 'drain' ? ['--timeout', '1ms'] : []));
    await until(async () => (await isInSecond({ id: probe })) === (action === 'activate'), WAIT_MS);
  };
  if (change === 'join') await act('drain');
  return {
    connect: (options) => connect(fleet.proxy, { deadline: '1m', ...options }),
    id,
    sequence: sequences[0] ?? '',
    change: () => act(change === 'join' ? 'activate' : 'drain'),
  };
}

const WORLDS = {
  'a partition was added': () => partitions(1, 2, false),
  'a partition was added an hour ago': () => partitions(1, 2, true),
  'a cluster drains': () => clusters('drain'),
  'a cluster has become active': () => clusters('join'),
};

/** Completes the jobs of a type one by one, and returns their `n`. Fails if two are offered at once. */
async function workOff(client: Client, type: string, count: number): Promise<unknown[]> {
  const done: unknown[] = [];
  while (done.length < count) {
    const { key: jobKey, leaseToken, variables } = await next(client, type);
    expect(await offered(client, type)).toEqual([]);
    await client.completeJob({ jobKey, leaseToken });
    done.push(variables['n']);
  }
  return done;
}

async function next(client: Client, type: string): Promise<Job> {
  const jobs = await until(() => offered(client, type).then((found) => (found.length > 0 ? found : undefined)), WAIT_MS);
  expect(jobs).toHaveLength(1);
  return jobs[0] as Job;
}

test.each(Object.entries(WORLDS))('order, exclusion and progress hold when %s', { timeout: 240_000 }, async (_name, open) => {
  const { connect, id, sequence, change } = await open();
  const client = connect({ retry: false });
  const patient = connect();
  await patient.enqueueAll([
    ...['chain', 'replaced', 'mailbox', 'canceled', 'ended', 'kept'].map((job) => ({
      job,
      variables: { n: 1 },
      id,
      keepId: '300d' as const,
    })),
    { job: 'debounced', variables: { n: 1 }, id, debounce: '300d' },
    ...[1, 2].map((n) => ({ job: 'ordered', variables: { n }, sequence, id: `event-${n}` })),
  ]);
  const [chain, debounced] = await Promise.all(['chain', 'debounced'].map((job) => client.runs.get({ job, id })));
  await workOff(client, 'ended', 1);
  const paid = await client.enqueue('paid', {}, { id, keepId: '300d' });
  await workOff(client, 'paid', 1);
  for (const job of ['indexed', 'reminded']) {
    await client.enqueue(job, {}, { id, keepId: '300d' });
    await workOff(client, job, 1);
  }
  await client.enqueue('failed', {}, { id, onExhausted: 'fail' });
  const failed = await next(client, 'failed');
  await client.failJob({ jobKey: failed.key, leaseToken: failed.leaseToken, retries: 0 });
  await change();

  // A handler enqueues its own successor, again and again.
  let latest = { key: '' };
  for (const n of [1, 2, 3]) {
    const { key: jobKey, leaseToken, variables } = await next(client, 'chain');
    expect(variables).toEqual({ n });
    latest = await client.enqueue('chain', { n: 0 }, { id, ifExists: 'after' });
    expect(await client.enqueue('chain', { n: n + 1 }, { id, ifExists: 'after' })).toMatchObject({ key: latest.key, repeated: true });
    expect(await offered(client, 'chain')).toEqual([]);
    await client.completeJob({ jobKey, leaseToken });
    expect(await client.runs.get({ job: 'chain', id })).toMatchObject({ key: latest.key });
  }
  await workOff(client, 'chain', 1);
  await until(async () => (await client.enqueue('chain', {}, { id })).key === latest.key, WAIT_MS);
  expect(placeOf(await client.enqueue('chain', {}, { id, ifExists: 'after' }))).not.toBe(placeOf(chain ?? latest));
  expect(await client.enqueue('ended', {}, { id, ifExists: 'after' })).toMatchObject({ repeated: false });

  const isDuplicate = async (n: number): Promise<boolean> =>
    (await client.enqueue('ordered', { n }, { sequence, id: `event-${n}` })).repeated;
  expect([await isDuplicate(2), await isDuplicate(3), await isDuplicate(3)]).toEqual([true, false, true]);
  const items = [4, 5].map((n) => ({ type: 'ordered', variables: { n }, sequence }));
  expect((await client.api.enqueueJobs({ items })).results.map(({ code }) => code)).toEqual([0, 0]);
  const dropped = await client.enqueue('ordered', { n: 7 }, { sequence });
  await client.runs.cancel(dropped);
  await client.enqueue('ordered', { n: 6 }, { sequence });
  await client.runs.retry(dropped, { ifState: 'canceled' });
  expect(await workOff(client, 'ordered', 7)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  expect(placeOf(await client.enqueue('ordered', {}, { sequence }))).not.toBe(placeOf(dropped));
  expect([await isDuplicate(1), await isDuplicate(3)]).toEqual([true, true]);

  for (const n of [2, 3]) latest = await client.enqueue('replaced', { n }, { id, ifExists: 'replace' });
  await until(async () => (await client.enqueue('replaced', {}, { id })).key === latest.key, WAIT_MS);
  expect(await workOff(client, 'replaced', 1)).toEqual([3]);

  expect(await client.enqueue('debounced', { n: 2 }, { id, debounce: 1 })).toMatchObject({ key: debounced?.key, repeated: true });
  expect(await workOff(client, 'debounced', 1)).toEqual([2]);

  // A debounce of format 0 does not take the id from a run that keeps it.
  const kept = await client.enqueue('kept', {}, { id });
  await client.enqueue('kept', { n: 2 }, { id, debounce: '300d', ...FORMAT_0 });
  expect(await client.enqueue('kept', {}, { id })).toMatchObject({ key: kept.key, repeated: true });
  await client.enqueue('paid', { n: 2 }, { id, debounce: 1, ...FORMAT_0 });
  expect(await workOff(client, 'paid', 1)).toEqual([2]);
  expect(await client.enqueue('paid', {}, { id })).toMatchObject({ key: paid.key, repeated: true });
  const indexed = await client.enqueue('indexed', { n: 2 }, { id, debounce: 1 });
  expect(await workOff(client, 'indexed', 1)).toEqual([2]);
  expect(await client.enqueue('indexed', {}, { id })).toMatchObject({ key: indexed.key, repeated: true });

  // The earlier run that keeps the id does not hide a debounced one that has failed.
  const reminded = await client.enqueue('reminded', {}, { id, debounce: 1, onExhausted: 'fail', ...FORMAT_0 });
  const reminder = await next(client, 'reminded');
  await client.failJob({ jobKey: reminder.key, leaseToken: reminder.leaseToken, retries: 0 });
  expect(await patient.runs.send({ job: 'reminded', id }, 'add', {})).toMatchObject({ key: reminded.key });

  await client.enqueue('canceled', { n: 2 }, { id, ifExists: 'after', ...FORMAT_0 });
  await client.runs.cancel({ job: 'canceled', id });
  expect(await client.runs.count({ job: 'canceled' })).toMatchObject({ canceled: 2, waiting: 0 });
  expect(await client.enqueue('canceled', {}, { id })).toMatchObject({ repeated: false });

  // A message goes to the run whose turn it is, and a repeat finds its request there after the runs have ended.
  const ref = { job: 'mailbox', id };
  const first = await client.runs.get(ref);
  await client.enqueue('mailbox', { n: 2 }, { id, ifExists: 'after', ...FORMAT_0 });
  const send = (): Promise<unknown> => client.runs.send(ref, 'add', {}, { orEnqueue: {}, requestId: 'click' });
  expect([await send(), await send()]).toEqual(Array(2).fill({ key: first?.key, enqueued: false }));
  expect(await client.runs.get(first ?? latest)).toMatchObject({ unreadMessages: 1 });
  await client.runs.cancel(ref);
  expect(await send()).toEqual({ key: first?.key, enqueued: false });
  expect(await client.runs.send(ref, 'add', {}, { orEnqueue: {} })).toMatchObject({ enqueued: true });

  // A failed run takes messages until a later run has its id, also one that is canceled.
  const mail = (): Promise<unknown> => patient.runs.send({ job: 'failed', id }, 'add', {});
  expect(await mail()).toMatchObject({ key: failed.processInstanceKey });
  const later = await client.enqueue('failed', {}, { id });
  expect(await mail()).toMatchObject({ key: later.key });
  await client.runs.cancel(later);
  await expect(mail()).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test('a forwarded job that is repeated after the end of its sequence starts no second run', { timeout: 120_000 }, async () => {
  const { connect, sequence, change } = await partitions(1, 2, true);
  const client = connect();
  await client.enqueue('ordered', { n: 1 }, { sequence });
  await change();
  const enqueue = () => client.api.enqueueJob({ type: 'ordered', variables: { n: 2 }, sequence, requestId: 'lost' });
  const { processInstanceKey } = await enqueue();
  expect(await workOff(client, 'ordered', 2)).toEqual([1, 2]);
  await client.enqueue('ordered', { n: 3 }, { sequence });
  expect(await enqueue()).toMatchObject({ processInstanceKey });
  expect(await client.runs.count({ job: 'ordered' })).toMatchObject({ completed: 2, waiting: 1 });
});

test('a sequence goes on while its partition is removed, and a repeated message arrives once', { timeout: 120_000 }, async () => {
  const { connect, id, sequence, change } = await partitions(2, 1, false);
  const client = connect();
  const send = (n: number) => client.runs.send({ job: 'mailbox', id }, 'add', { n }, { orEnqueue: {}, requestId: `click-${n}` });
  await send(1);
  for (const n of [1, 2]) await client.enqueue('ordered', { n }, { sequence });
  let [sent, isMoved] = [1, false];
  const changed = change();
  await until(async () => {
    isMoved = placeOf(await send(++sent)) === 1n;
    return isMoved;
  }, WAIT_MS);
  await changed;
  for (let n = 1; n <= sent; n++) await send(n);
  expect(await client.runs.get({ job: 'mailbox', id })).toMatchObject({ unreadMessages: sent });
  await client.enqueue('ordered', { n: 3 }, { sequence });
  expect(await workOff(client, 'ordered', 3)).toEqual([1, 2, 3]);
});

test.each(Object.entries(WORLDS))('a lasting request id gets its first answer when %s', { timeout: 240_000 }, async (_name, open) => {
  const { connect, id, sequence, change, passHours } = await open();
  const client = connect();
  const calls = async (n: number): Promise<string[]> => [
    (await client.enqueue('ordered', { n }, { sequence, requestId: `call-${n}` })).key,
    (await client.enqueue('replaced', { n }, { id, ifExists: 'replace', keepId: 0, requestId: `call-${n}` })).key,
  ];
  const before = await calls(1);
  await change();
  const forwarded = await calls(2);
  expect([await workOff(client, 'ordered', 2), await workOff(client, 'replaced', 1)]).toEqual([[1, 2], [2]]);
  await passHours?.();
  expect([await calls(1), await calls(2)]).toEqual([before, forwarded]);
  expect([await offered(client, 'ordered'), await offered(client, 'replaced')]).toEqual([[], []]);
});

test('a retry takes an id in a sequence from the former owner, so its cancellation frees it', { timeout: 240_000 }, async () => {
  const { connect, sequence, change } = await clusters('join');
  const client = connect();
  const enqueue = () => client.enqueue('ordered', {}, { sequence, id: 'a' });
  const first = await enqueue();
  await workOff(client, 'ordered', 1);
  await change();
  const retried = await client.runs.retry(first, { ifState: 'completed' });
  expect(await enqueue()).toMatchObject({ key: retried?.key, repeated: true });
  await client.runs.cancel(first);
  expect((await enqueue()).repeated).toBe(false);
});

test('a cluster is not removed while it keeps a failed run', { timeout: 240_000 }, async () => {
  const fleet = await Fleet.start(inProcess(), 2);
  onTestFinished(() => fleet.stop());
  const client = connect(fleet.proxy, { deadline: '1m' });
  const run = await until(async () => {
    const enqueued = await client.enqueue('work', {});
    const { key: jobKey, leaseToken } = await next(client, 'work');
    await client.failJob({ jobKey, leaseToken, retries: 0 });
    return placeOf(enqueued) > 64n ? enqueued : undefined;
  }, WAIT_MS);
  const command = (...words: string[]) => millraceAt(fleet.proxy.gatewayAddress, 'clusters', ...words).then((end) => JSON.stringify(end));
  await command('drain', '1', '--timeout', '1ms');
  expect(await command('remove', '1')).toContain('failed runs to retry or delete: 1');
  await client.runs.delete(run);
  expect(await command('remove', '1')).not.toContain('failed runs');
});
