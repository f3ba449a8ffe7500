/** A broker that has lost its data gets the history, too: also that of instances which no log has any more. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { expectChartsLikeSearch } from '../../../../../../test/features/cluster/chart-totals.ts';
import { type Cluster, startCluster } from '../../../../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../../../app/broker.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { openPartition } from '../../../partition/replica/open-partition.ts';
import type { CollectionName } from '../collections.ts';

const TIMEOUT_MS = 60_000;
const INSTANCES = 40;

let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

/** A command for the leader of the only partition. */
async function submit(command: AnyCommand): Promise<void> {
  const given = async (): Promise<string> => {
    const leader = cluster?.brokers.flatMap(({ partitions }) => partitions).find((partition) => partition.status().role === 'leader');
    return (await leader?.submit(command))?.kind ?? 'no leader';
  };
  await expect.poll(given, { timeout: TIMEOUT_MS }).toBe('record');
}

async function count({ readModel }: Broker, collection: CollectionName): Promise<unknown> {
  const found = await readModel?.search(collection, { page: { limit: 0 } });
  return isProblem(found) ? found.problem : [found?.totalItems, found?.completeSince];
}

/** Returns the role of a broker in the only partition, as it says itself. */
async function roleOf({ managementAddress }: Broker, nodeId: number): Promise<string | undefined> {
  const { brokers } = (await (await fetch(`http://${managementAddress}/cluster`)).json()) as {
    readonly brokers: readonly { readonly nodeId: number; readonly partitions: readonly { readonly role: string }[] }[];
  };
  return brokers.find((broker) => broker.nodeId === nodeId)?.partitions[0]?.role;
}

test('a broker without data copies the history from another one', { timeout: 4 * TIMEOUT_MS }, async () => {
  const flags = { replicationFactor: '3', partitions: '1' };
  // The log is short, so a new replica gets the state of the others.
  cluster = await startCluster(
    inProcess({
      openPartition: (options) =>
        openPartition({ ...options, segmentBytes: 64 * 1024, replica: options.replica && { ...options.replica, keptLogBytes: 0 } }),
    }),
    { brokers: 3, flags },
  );
  const resource = readFileSync(new URL('../../../../../../test/models/none-events.bpmn', import.meta.url));
  const resources = [{ resourceName: 'none-events.bpmn', resource }];
  await submit({ valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value: valueTypes.DEPLOYMENT.codec.complete({ resources }) });
  const value = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({
    bpmnProcessId: 'none-events',
    variables: `{"text":"${'x'.repeat(10_000)}"}`,
  });
  for (let index = 0; index < INSTANCES; index++)
    await submit({ valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value });
  // The read model is durable after the first stop, and the log is deleted with the second one.
  await cluster.restartAll();
  await cluster.restartAll(2);
  expect(cluster.brokers[0]?.partitions[0]?.status().firstPosition).toBeGreaterThan(1);

  const [first, second, emptied] = cluster.brokers as [Broker, Broker, Broker];
  const copy = join(cluster.dataDir(2), 'exporters', 'read-model', 'partition-1.1.sqlite');
  await expect.poll(() => existsSync(copy), { timeout: TIMEOUT_MS }).toBe(true);
  // A replica without a vote leaves the queries to others.
  await expect.poll(() => roleOf(emptied, 2), { timeout: TIMEOUT_MS }).toBe('follower');
  for (const broker of cluster.brokers) await expectChartsLikeSearch(broker, INSTANCES);
  await Promise.all([first.stop(), second.stop()]);
  await expect.poll(() => count(emptied, 'processInstances'), { timeout: TIMEOUT_MS }).toEqual([INSTANCES, null]);
  expect(await count(emptied, 'variables')).toEqual([INSTANCES, null]);
  await expectChartsLikeSearch(emptied, INSTANCES);
});
