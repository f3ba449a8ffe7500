/** Messages, signals and ids through a proxy with two real clusters, also while one is down. The tests build on each other. */
import { fileURLToPath } from 'node:url';
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Fleet } from '../../../../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../../../app/broker.ts';
import { clusterOfKey } from '../../../../core/protocol/key.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const MODELS = ['message-catch', 'message-start', 'signal-catch', 'signal-start'];
const OLD_IDS = ['a', 'b', 'c', 'd', 'e', 'f'];
let fleet: Fleet<Broker>;
let client: Client;

type Item = Readonly<Record<string, string>>;

/** Calls the REST API of the proxy, which repeats nothing. */
async function post(
  path: string,
  body: object,
): Promise<{ readonly status: number; readonly detail?: string; readonly items?: readonly Item[] }> {
  const response = await fetch(`http://${fleet.proxy.restAddress}/v2/${path}`, { method: 'POST', body: JSON.stringify(body) });
  return { ...((await response.json()) as object), status: response.status };
}

async function statesOf(processDefinitionId: string): Promise<readonly string[] | undefined> {
  const { items } = await post('process-instances/search', { filter: { processDefinitionId } });
  return items?.map(({ processInstanceKey, state }) => `${clusterOfKey(BigInt(processInstanceKey ?? 0))} ${state}`).sort();
}

/** Creates an instance in a cluster, by a request id that names it. */
async function createIn(clusterId: number, processId: string, orderId: string): Promise<string> {
  const requestId = `@${clusterId}:${processId}:${orderId}`;
  return (await client.createInstance({ processId, variables: { orderId }, requestId })).processInstanceKey;
}

beforeAll(async () => {
  fleet = new Fleet(inProcess());
  const [first] = await Promise.all([fleet.addCluster(), fleet.addCluster({ partitions: '2' })]);
  const direct = createClient({ address: first.gatewayAddress, env: {} });
  for (const name of MODELS) await direct.deploy(fileURLToPath(new URL(`../../../../../../test/models/${name}.bpmn`, import.meta.url)));
  for (const businessId of OLD_IDS)
    await direct.createInstance({ processId: 'message-catch', businessId, variables: { orderId: `@1:${businessId}` } });
  await direct.close();
  client = createClient({ address: (await fleet.addProxy()).gatewayAddress, env: {} });
}, 120_000);

afterAll(async () => {
  await client?.close();
  await fleet.stop();
});

test('business ids from before the fleet count, also in a batch, and their instances get the messages of the new cluster', async () => {
  const probe = { name: 'probe', correlationKey: '@1:probe' };
  await expect.poll(async () => clusterOfKey(BigInt((await client.publishMessage(probe)).messageKey)), PATIENT).toBe(1);
  const results = await client.createInstances(OLD_IDS.map((businessId) => ({ processId: 'message-catch', businessId })));
  expect(results).toMatchObject(OLD_IDS.map(() => ({ message: expect.stringContaining('one with this business id is running') })));
  for (const id of OLD_IDS) {
    const { messageKey, processInstanceKey } = await client.correlateMessage({ name: 'paid', correlationKey: `@1:${id}` });
    expect([clusterOfKey(BigInt(messageKey)), clusterOfKey(BigInt(processInstanceKey))]).toEqual([1, 0]);
  }
  const shown = async (): Promise<unknown> =>
    (await post('message-subscriptions/search', { filter: { messageName: 'paid' } })).items?.map(
      (item) => item['messageSubscriptionState'],
    );
  await expect.poll(shown, PATIENT).toEqual(OLD_IDS.map(() => 'CORRELATED'));
  expect(await post('messages/correlation', { name: 'paid', correlationKey: '@1:a' })).toMatchObject({ status: 404 });
}, 60_000);

test('while a cluster is down, its ids are refused and other messages are taken; it gets them and the signals on its return', async () => {
  const waiting = await createIn(1, 'message-catch', '@1:k');
  await createIn(1, 'signal-catch', '');
  await fleet.brokers[1]?.stop();
  const refused = { status: 503, detail: expect.stringContaining('millrace clusters lost 1') };
  await expect
    .poll(() => post('messages/publication', { name: 'other', correlationKey: '@1:k', messageId: 'm' }), PATIENT)
    .toMatchObject(refused);
  expect(await post('messages/publication', { name: 'order', correlationKey: '@1:k' })).toMatchObject(refused);
  expect(await post('messages/correlation', { name: 'other', correlationKey: '@0:k' })).toMatchObject({ status: 503 });
  await client.publishMessage({ name: 'paid', correlationKey: '@1:k', timeToLive: '1h' });
  for (const signalName of ['alarm', 'begin']) await client.broadcastSignal({ signalName });
  await fleet.startCluster(1);
  await expect.poll(() => statesOf('signal-catch'), PATIENT).toEqual(['1 COMPLETED']);
  await expect.poll(() => statesOf('message-catch'), PATIENT).toContain('1 COMPLETED');
  await expect.poll(() => statesOf('signal-start'), PATIENT).toEqual([expect.stringMatching(/^[01] COMPLETED$/)]);
  expect(await createIn(1, 'message-catch', '@1:k')).toBe(waiting);
}, 120_000);
