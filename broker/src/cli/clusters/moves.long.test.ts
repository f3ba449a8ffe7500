/** Moves through a proxy with two real clusters, as an operator does them. The tests build on each other. */

import { createCamundaClientLoose } from '@camunda8/orchestration-cluster-api';
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Fleet } from '../../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../app/broker.ts';
import { nodeDisk } from '../../shell/platform/node-disk.ts';
import { millraceAt } from './printed.suite.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const MOVE = ['move', '--from', '0', '--to', '1'];

let fleet: Fleet<Broker>;
let client: Client;
let source: Client;
let caller: string;
let listener: string;

const millrace = (...argv: string[]): Promise<string> => millraceAt(fleet.proxy.gatewayAddress, ...argv);

async function post(path: string, body: object): Promise<unknown> {
  return await (await fetch(`http://${fleet.proxy.restAddress}${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
}

async function create(processId: string, more: object = {}): Promise<string> {
  const { processInstanceKey } = await source.createInstance({ processId, ...more });
  await vi.waitFor(() => client.instances.get(processInstanceKey), PATIENT);
  return processInstanceKey;
}

const stateOf = async (key: string): Promise<string> => (await client.instances.get(key)).state;

beforeAll(async () => {
  // The plan must not depend on how full the disk of this machine is.
  vi.spyOn(nodeDisk, 'space').mockReturnValue({ freeBytes: 1e11, totalBytes: 2e11 });
  fleet = await Fleet.start(inProcess(), 2, { partitions: '2' });
  client = createClient({ address: fleet.proxy.gatewayAddress, env: {} });
  source = createClient({ address: fleet.brokers[0]?.gatewayAddress ?? '', env: {} });
  for (const name of ['child', 'call-activity', 'signal-catch', 'message-catch'])
    await client.deploy(new URL(`../../../../test/models/${name}.bpmn`, import.meta.url));
  [caller, listener] = [await create('call-activity'), await create('signal-catch')];
}, 120_000);

afterAll(async () => {
  await Promise.all([client?.close(), source?.close()]);
  await fleet.stop();
  vi.restoreAllMocks();
});

test('a wrong request, a preview and a dry run move nothing', async () => {
  expect(await millrace('move', '--from', '0')).toMatch(/^2 missing: --from and --to/);
  expect(await millrace('move', '--from', '0', '--to', '0')).toContain('both the source and the target');
  expect(await millrace('move', '--from', '0', '--to', '7')).toContain('no cluster 7 in the list: use one of 0, 1');
  const cancellation = { type: 'CANCEL_PROCESS_INSTANCE', instances: { state: 'ACTIVE' }, plan: { isDryRun: true } } as const;
  await expect(client.batchOperations.start(cancellation)).rejects.toThrow('only for MOVE_PROCESS_INSTANCE');
  expect(await millrace(...MOVE)).toMatch(/^1 2 root instances to move.*\nNothing was changed/);
  expect(await millrace(...MOVE, '--process', 'child')).toMatch(/0 root instances.*\nCalled instances move only with their root/);
  expect(await millrace(...MOVE, '--dry-run')).toMatch(
    new RegExp(`^1 .*1 instance can move, 1 refused\n${listener} .*signal.*--allow-signals`, 's'),
  );
  expect(await millrace('instances', '--state', 'moved')).toMatch(/^0 0 instances/);
});

test('an instance moves with the one that it has called, and the history leads there and back', async () => {
  const absent = String(BigInt(caller) + 999_999n);
  expect(await millrace(...MOVE, caller, absent, '--yes')).toContain(`1 instance moved, 1 refused\n${absent}  there is no such instance`);
  await expect.poll(() => client.instances.get(caller), PATIENT).toMatchObject({ state: 'ACTIVE', movedFromKey: caller });
  const { processInstanceKey: newKey } = await client.instances.get(caller);
  expect(await source.instances.get(caller)).toMatchObject({ processInstanceKey: newKey, movedFromKey: caller });
  expect(await millrace('show', caller)).toMatch(new RegExp(`moved .*\nMoved to cluster 1.*millrace show ${newKey}`));
  expect(await millrace('show', newKey)).toContain(`Before that: millrace show ${caller}`);
  for (const [state, count] of Object.entries({ running: 3, moved: 2, cancelled: 0 }))
    expect(await millrace('instances', '--state', state)).toMatch(new RegExp(`^0 ${count} instances`));
  expect(await millrace(...MOVE, caller, '--yes')).toContain('it is in cluster 1, not in cluster 0');
  expect(await post('/millrace/v1/search/actions', { filter: { valueType: 'INSTANCE_MOVE' } })).toMatchObject({
    items: [{ processInstanceKey: caller, actor: expect.stringMatching(/./) }],
  });
});

test('a move that has ended cannot be stopped', async () => {
  const { items } = (await post('/v2/batch-operations/search', {})) as { items: { batchOperationKey: string }[] };
  expect(await millrace('move', '--stop', items[0]?.batchOperationKey ?? '')).toMatch(/^1 .*has already ended.*--from and --to swapped/);
  expect(await millrace('move', '--stop', caller)).toMatch(/^1 there is no move .*the key that the move has printed/);
});

test('a job type that only one cluster has suspended is pointed out', async () => {
  await source.suspend({ jobType: 'mail' });
  await expect.poll(() => millrace('suspended'), PATIENT).toContain('The job type mail is suspended in only some clusters');
  await client.suspend({ jobType: 'mail' });
  await expect.poll(() => millrace('suspended'), PATIENT).toMatch(/^0 KIND.*\njob type +mail .*\n$/);
  await client.resume({ jobType: 'mail' });
});

test("Camunda's client accepts the answers about a move", async () => {
  const CAMUNDA_REST_ADDRESS = `http://${fleet.proxy.restAddress}`;
  const camunda = createCamundaClientLoose({
    config: { CAMUNDA_REST_ADDRESS, CAMUNDA_AUTH_STRATEGY: 'NONE', CAMUNDA_SDK_VALIDATION: 'res:strict' },
  });
  const now = { consistency: { waitUpToMs: 0 } };
  expect((await camunda.searchProcessInstances({}, now)).items).toHaveLength(5);
  expect(await camunda.getProcessInstance({ processInstanceKey: caller }, now)).toMatchObject({ state: 'ACTIVE' });
  expect((await camunda.searchBatchOperations({}, now)).items).toHaveLength(2);
  expect((await camunda.searchBatchOperationItems({}, now)).items).toHaveLength(3);
});

test('the incidents of an instance are resolved by its old key', async () => {
  for await (const { key } of client.activateJobs({ type: 'work', lease: '5m', max: 1 })) await client.failJob({ jobKey: key, retries: 0 });
  await expect.poll(() => client.instances.get(caller), PATIENT).toMatchObject({ hasIncident: true });
  const { batchOperationKey } = (await post(`/v2/process-instances/${caller}/incident-resolution`, {})) as { batchOperationKey: string };
  await expect.poll(() => client.batchOperations.get(batchOperationKey), PATIENT).toMatchObject({ operationsCompletedCount: 1 });
  expect(await millrace('move', '--stop', batchOperationKey)).toMatch(/^2 .* RESOLVE_INCIDENT/);
});

test('a plan evens out the instances', async () => {
  await source.createInstances(Array.from({ length: 300 }, () => ({ processId: 'child' })));
  const { moves, applied } = JSON.parse((await millrace('clusters', 'plan', '--measure', '1s', '--apply', '--json')).slice(2));
  expect(moves).toMatchObject([{ from: 0, to: 1, instances: 149 }]);
  expect(applied).toMatchObject([{ state: 'COMPLETED', refused: [{ processInstanceKey: listener }] }]);
  expect(applied[0].moved).toBeGreaterThan(0);
});

test('a drain moves waiters, ids and long-lived messages, and the cluster is removed', async () => {
  const waiter = await create('message-catch', { variables: { orderId: 'late' }, businessId: '@0:order' });
  const early = { name: 'paid', correlationKey: '@0:early', messageId: 'once', timeToLive: '8760h' } as const;
  await client.publishMessage(early);
  expect(await millrace('clusters', 'drain', '0', '--move', '--allow-signals')).toMatch(/^0 .* instances moved\n.*cluster 0 is drained/s);
  expect(await millrace('clusters', 'remove', '0')).toMatch(/^0 /);
  await fleet.brokers[0]?.stop();

  await expect(client.publishMessage(early)).rejects.toMatchObject({ code: 'ALREADY_EXISTS' });
  await client.publishMessage({ name: 'paid', correlationKey: 'late' });
  const taker = await client.createInstance({ processId: 'message-catch', variables: { orderId: early.correlationKey } });
  for (const key of [waiter, taker.processInstanceKey]) await expect.poll(() => stateOf(key), PATIENT).toBe('COMPLETED');
  expect(await millrace('show', listener)).toMatch(/^0 .*waiting/);
});
