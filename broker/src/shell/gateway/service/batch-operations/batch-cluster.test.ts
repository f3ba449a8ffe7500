/** An action with many instances in a cluster: the next leader of the first partition goes on with it. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../../../../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../../../app/broker.ts';

const TIMEOUT_MS = 60_000;
const INSTANCES = 120;

let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

async function call({ restAddress }: Broker, path: string, body?: string | FormData): Promise<Record<string, unknown>> {
  const response = await fetch(`http://${restAddress}${path}`, body === undefined ? {} : { method: 'POST', body });
  return (await response.json()) as Record<string, unknown>;
}

async function count(broker: Broker, filter: object): Promise<unknown> {
  const { page } = await call(broker, '/v2/process-instances/search', JSON.stringify({ filter }));
  return (page as { readonly totalItems: number } | undefined)?.totalItems;
}

test('a batch operation survives its leader', { timeout: 4 * TIMEOUT_MS }, async () => {
  cluster = await startCluster(inProcess(), { brokers: 3, flags: { replicationFactor: '3', partitions: '1' } });
  const isLeading = ({ partitions }: Broker): boolean => partitions.some((partition) => partition.status().role === 'leader');
  await expect.poll(() => cluster?.brokers.some(isLeading), { timeout: TIMEOUT_MS }).toBe(true);
  const leader = cluster.brokers.find(isLeading) as Broker;
  const [other] = cluster.brokers.filter((broker) => broker !== leader) as [Broker];
  const form = new FormData();
  const model = readFileSync(new URL('../../../../../../test/models/service-task.bpmn', import.meta.url));
  form.append('resources', new Blob([model]), 'service-task.bpmn');
  await call(other, '/v2/deployments', form);
  const create = JSON.stringify({ processDefinitionId: 'service-task' });
  for (let index = 0; index < INSTANCES; index++) await call(other, '/v2/process-instances', create);
  await expect.poll(() => count(other, { state: 'ACTIVE' }), { timeout: TIMEOUT_MS }).toBe(INSTANCES);

  const { batchOperationKey } = await call(other, '/v2/process-instances/cancellation', JSON.stringify({ filter: { state: 'ACTIVE' } }));
  await expect.poll(() => count(other, { state: 'TERMINATED' }), { timeout: TIMEOUT_MS }).toBeGreaterThan(0);
  await leader.stop();
  await expect
    .poll(() => call(other, `/v2/batch-operations/${String(batchOperationKey)}`), { timeout: TIMEOUT_MS })
    .toMatchObject({ state: 'COMPLETED', operationsCompletedCount: INSTANCES, operationsFailedCount: 0 });
  expect(await count(other, { state: 'TERMINATED' })).toBe(INSTANCES);
});
