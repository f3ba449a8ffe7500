/** A client without a proxy correlates a message at any of four real clusters, of which two are places of its key. */
import { readFileSync } from 'node:fs';
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect } from '../../../../../test/features/cluster/connect.ts';
import { Fleet } from '../../../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../../../test/features/cluster/in-process.ts';
import { until } from '../../../../../test/features/cluster/until.ts';
import type { Broker } from '../../../app/broker.ts';
import { clusterOfKey } from '../../../core/protocol/key.ts';
import { orderOf } from '../../../core/protocol/routing-key-owner.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const message = { name: 'paid', correlationKey: 'k' };
const ranked = (key: string): readonly number[] => [0, 1, 2, 3].sort(orderOf(key, []));
const [owner = 0, deputy = 0, asked = 0, waiting = 0] = ranked('k');
const model = (name: string): string => readFileSync(new URL(`../../../../../test/models/${name}.bpmn`, import.meta.url), 'utf8');

let fleet: Fleet<Broker>;
let proxy: Client;
let direct: Client;
let count = 0;

async function waitIn(clusterId: number, processId = 'message-catch', orderId = 'k'): Promise<string> {
  return (await proxy.createInstance({ processId, variables: { orderId }, requestId: `@${clusterId}:${count++}` })).processInstanceKey;
}

async function correlated(requestId = '') {
  const created = await waitIn(waiting);
  const { messageKey, processInstanceKey } = await direct.correlateMessage({ ...message, ...(requestId !== '' && { requestId }) });
  return { messageKey, by: clusterOfKey(BigInt(messageKey)), isRight: processInstanceKey === created };
}

/** Of all clusters. */
async function running(): Promise<number> {
  const { clusters } = await direct.listClusters();
  return clusters.reduce((sum, { report }) => sum + (report?.left.instances ?? Number.NaN), 0);
}

beforeAll(async () => {
  fleet = await Fleet.start(inProcess(), 4, { readModel: 'off' });
  proxy = createClient({ address: fleet.proxy.gatewayAddress, env: {} });
  direct = createClient({ address: fleet.brokers[asked]?.gatewayAddress, env: {} });
  const catching = model('message-catch');
  await proxy.deploy([
    { name: 'catch.bpmn', content: catching },
    { name: 'other.bpmn', content: catching.replaceAll('message-catch', 'other') },
    { name: 'order.bpmn', content: catching.replaceAll('message-catch', 'order-catch').replace('name="paid"', 'name="order"') },
    { name: 'start.bpmn', content: model('message-start') },
  ]);
  // The fleet begins to use places by itself.
  await until(async () => (await correlated().catch(() => undefined))?.by === owner);
}, 120_000);

afterAll(async () => {
  await Promise.all([proxy.close(), direct.close()]);
  await fleet.stop();
});

test('an instance in the asked cluster gets the message once, and hides none of another process elsewhere', async () => {
  const keys = [await waitIn(asked), await waitIn(waiting, 'other')];
  const next = await waitIn(asked);
  expect(keys).toContain((await direct.correlateMessage(message)).processInstanceKey);
  await expect.poll(running, PATIENT).toBe(1);
  expect(await direct.correlateMessage(message)).toMatchObject({ processInstanceKey: next });
});

test('a message starts its process at the owner, whose start lock counts for proxies, too', async () => {
  const order = { ...message, name: 'order' };
  const { processInstanceKey } = await direct.correlateMessage(order);
  expect(clusterOfKey(BigInt(processInstanceKey))).toBe(owner);
  for (const client of [direct, proxy]) await expect(client.correlateMessage(order)).rejects.toThrow('none was found');
});

test('the start lock and the request ids of a former owner count, and it reaches the instances of other clusters', async () => {
  const correlationKey = Array.from({ length: 32 }, (_, index) => `order-${index}`).find((key) => ranked(key)[0] === asked) ?? '';
  const order = { name: 'order', correlationKey };
  const started = await proxy.correlateMessage({ ...order, requestId: 'start' });
  await proxy.setClusterWeight({ clusterId: asked, weight: 0 });
  const takerOfOthers = async (): Promise<number> => {
    await waitIn(waiting, 'message-catch', correlationKey);
    return clusterOfKey(BigInt((await direct.correlateMessage({ ...message, correlationKey })).messageKey));
  };
  await expect.poll(takerOfOthers, PATIENT).not.toBe(asked);
  const third = connect(fleet.brokers[ranked(correlationKey)[3] ?? -1]);
  expect(await third.correlateMessage({ ...order, requestId: 'start' })).toMatchObject({ messageKey: started.messageKey });
  for (const client of [direct, third]) await expect(client.correlateMessage(order)).rejects.toThrow('none was found');
  const processInstanceKey = await waitIn(waiting, 'order-catch', correlationKey);
  expect(await direct.correlateMessage(order)).toMatchObject({ processInstanceKey });
  await proxy.cancelInstance({ processInstanceKey: started.processInstanceKey });
  expect(clusterOfKey(BigInt((await direct.correlateMessage(order)).processInstanceKey))).toBe(ranked(correlationKey)[1]);
}, 120_000);

test('a cluster that is no place asks the owner, and the deputy while the owner is down', async () => {
  const last = await correlated('once');
  expect(last).toMatchObject({ by: owner, isRight: true });
  expect(await direct.correlateMessage({ ...message, requestId: 'once' })).toMatchObject({ messageKey: last.messageKey });
  await expect(direct.correlateMessage(message)).rejects.toThrow('none was found');
  await fleet.brokers[owner]?.stop();
  expect(await correlated()).toMatchObject({ by: deputy, isRight: true });
}, 120_000);

test.each([
  ['request ids', { ...message, requestId: 'once' }],
  ['start locks', { ...message, name: 'order' }],
])('the deputy does not stand in where the %s of the owner count', async (_what, request) => {
  await waitIn(waiting);
  await expect(direct.correlateMessage(request, { retry: false })).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});
