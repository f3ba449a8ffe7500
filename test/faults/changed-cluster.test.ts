/**
 * Replaces a broker while clients use the cluster: a new one gets the replicas of an old one, which then
 * stops for good. Afterwards the others restart one after the other. Nothing that was acknowledged is lost, and
 * who waits for a result gets it.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { type Client, createClient, MillraceError } from '@millrace/client';
import { afterAll, expect, it } from 'vitest';
import type { BrokerProcess } from '../support/broker-process.ts';
import { TestCluster } from './cluster.ts';

const PARTITIONS = 3;
/** Pause between two instances of one client, in milliseconds. */
const PAUSE_MS = 5;
const LEASE_MS = 60_000;
/** Instances whose results are awaited while all brokers restart. */
const AWAITED = 9;
/**
 * Commands that a client may see refused while three brokers restart. A command waits a second for the next leader;
 * on a busy machine one hand-over for each broker may take longer.
 */
const REFUSALS_MAX = 3;

let cluster: TestCluster | undefined;
let gateway: BrokerProcess | undefined;
afterAll(async () => {
  await gateway?.kill();
  await cluster?.stop();
});

async function createUntil(client: Client, created: Set<string>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    // The request id makes it safe to repeat a command whose answer was lost.
    const requestId = crypto.randomUUID();
    const { processInstanceKey } = await client.createInstance({ processId: 'service-task', variables: {}, requestId });
    created.add(processInstanceKey);
    await pause(PAUSE_MS);
  }
}

/** Publishes messages without a second try, and returns the codes of those that were refused. */
async function publishOnce(client: Client, signal: AbortSignal): Promise<{ readonly published: number; readonly refused: string[] }> {
  const refused: string[] = [];
  let published = 0;
  while (!signal.aborted) {
    // Each key belongs to one partition, so no other one can take the message.
    const message = { name: 'nobody-waits', correlationKey: crypto.randomUUID(), timeToLive: 0 };
    await client.publishMessage(message, { retry: false }).then(
      () => published++,
      (error: unknown) => refused.push(MillraceError.is(error) ? `${error.code}: ${error.message}` : String(error)),
    );
    await pause(PAUSE_MS);
  }
  return { published, refused };
}

async function completeAll(client: Client): Promise<string[]> {
  const completed: string[] = [];
  for (;;) {
    const completions: Promise<unknown>[] = [];
    for await (const job of client.activateJobs({ type: 'work', lease: LEASE_MS, max: 200, requestTimeout: '2s' })) {
      completions.push(client.completeJob({ jobKey: job.key }));
      completed.push(job.processInstanceKey);
    }
    if (completions.length === 0) return completed;
    await Promise.all(completions);
  }
}

it('a broker is replaced while clients work', { timeout: 300_000 }, async () => {
  cluster = await TestCluster.start({ brokers: 3, partitions: PARTITIONS, replicationFactor: 3 });
  const client = cluster.connect();
  await client.deploy(new URL('../models/service-task.bpmn', import.meta.url));
  const end = new AbortController();
  const created = new Set<string>();
  const load = [createUntil(client, created, end.signal), createUntil(client, created, end.signal)];

  const added = await cluster.addBroker();
  expect(await cluster.command('admin', 'balance', '--without', '0')).toContain(
    `broker ${added} gets a replica of partition ${PARTITIONS}`,
  );
  expect(await cluster.command('admin', 'balance', '--without', '0')).toContain('nothing to do');
  const { brokers } = await client.clusterState();
  expect(brokers.map(({ replicas }) => replicas.length)).toEqual([0, PARTITIONS, PARTITIONS, PARTITIONS]);
  await cluster.retire(0);

  // A gateway that goes on shows what the hand-overs alone do to a client that tries nothing again.
  gateway = await cluster.startGateway();
  const strict = createClient({ address: gateway.gateway, env: {} });
  const awaited = { processId: 'service-task', awaitResult: true, requestTimeout: '5m' } as const;
  const results = Promise.allSettled(Array.from({ length: AWAITED }, () => strict.with({ retry: false }).createInstance(awaited)));
  const restarted = new AbortController();
  const strictly = publishOnce(strict, restarted.signal);
  for (const node of [1, 2, added]) await cluster.restart(node);
  restarted.abort();
  const { published, refused } = await strictly;
  expect(published).toBeGreaterThan(50);
  expect(refused.filter((text) => !text.startsWith('UNAVAILABLE'))).toEqual([]);
  expect(refused.length, refused.join('\n')).toBeLessThanOrEqual(REFUSALS_MAX);

  // The last broker has come back without a partition to lead, and gets its share.
  const leaders = async (): Promise<unknown> => (await Promise.all([1, 2, 3].map(async (id) => cluster?.leaderOf(id)))).sort();
  await expect.poll(leaders, { timeout: 60_000 }).toEqual([1, 2, added]);

  end.abort();
  await Promise.all(load);
  expect(created.size).toBeGreaterThan(50);
  expect((await cluster.command('status', '--hash')).match(/all replicas are equal/g)).toHaveLength(PARTITIONS);
  const completed = await completeAll(client);
  for (const result of await results) {
    if (result.status === 'rejected') throw result.reason;
    created.add(result.value.processInstanceKey);
  }
  await strict.close();
  expect([completed.length, new Set(completed)]).toEqual([created.size, created]);
  await client.close();
});
