/** The jobs that a broker has given to workers keep their leases when it is stopped. */
import { createClient } from '@millrace/client';
import { afterAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { valueTypes } from '../core/protocol/value-types.ts';
import type { Broker } from './broker.ts';

const TIMEOUT_MS = 60_000;
const LEASE_MS = 3_600_000;
const model = new URL('../../../test/models/service-task.bpmn', import.meta.url).pathname;

let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

/** Activates jobs through the gateway of a broker. Returns the keys of their instances. */
async function activate({ restAddress }: Broker): Promise<readonly string[]> {
  const body = JSON.stringify({ type: 'work', timeout: LEASE_MS, maxJobsToActivate: 1, requestTimeout: 1_000 });
  const response = await fetch(`http://${restAddress}/v2/jobs/activation`, { method: 'POST', body });
  const { jobs = [] } = (await response.json()) as { readonly jobs?: readonly { readonly processInstanceKey: string }[] };
  return jobs.map(({ processInstanceKey }) => processInstanceKey);
}

test('the next leader returns only the job that no gateway gave out', { timeout: 4 * TIMEOUT_MS }, async () => {
  cluster = await startCluster(inProcess(), { brokers: 3, flags: { replicationFactor: '3', partitions: '1', readModel: 'off' } });
  const brokers = [...cluster.brokers];
  const leader = (): Broker | undefined => brokers.find(({ partitions }) => partitions[0]?.status().role === 'leader');
  await expect.poll(leader, { timeout: TIMEOUT_MS }).toBeDefined();
  const node = brokers.findIndex((broker) => broker !== leader());
  const [follower] = brokers.slice(node) as [Broker];
  const client = createClient({ address: follower.gatewayAddress, env: {}, deadline: '1m' });
  await client.deploy([model]);
  await client.createInstance({ processId: 'service-task' });
  await expect.poll(() => activate(follower), { timeout: TIMEOUT_MS }).toHaveLength(1);
  await client.createInstance({ processId: 'service-task' });
  const { processInstanceKey } = await client.createInstance({ processId: 'service-task' });
  await client.close();
  await cluster.stopBroker(node);
  brokers.splice(node, 1);
  brokers.push(await cluster.startBroker(node));

  await expect.poll(leader, { timeout: TIMEOUT_MS }).toBeDefined();
  const stopping = leader() as Broker;
  await expect.poll(() => activate(stopping), { timeout: TIMEOUT_MS }).toHaveLength(1);
  // Its gateway asks once more, and the answer gets lost.
  const records = (await stopping.partitions[0]?.readRecords(0).next(10_000)) ?? [];
  const asked = records.findLast((record) => record.valueType === 'JOB_BATCH');
  const value = valueTypes.JOB_BATCH.codec.complete({
    type: 'work',
    timeout: LEASE_MS,
    maxJobsToActivate: 1,
    gateway: asked?.value.gateway ?? 0,
  });
  await stopping.partitions[0]?.submit({ valueType: 'JOB_BATCH', intent: 'ACTIVATE', key: -1, value });
  await stopping.stop();
  const staying = brokers.find((broker) => broker !== stopping) as Broker;
  const returned: string[] = [];
  await expect.poll(async () => returned.push(...(await activate(staying))), { timeout: TIMEOUT_MS }).toBeGreaterThan(0);
  expect(returned).toEqual([processInstanceKey]);
});
