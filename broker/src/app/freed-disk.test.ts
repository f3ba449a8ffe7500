/** A broker whose disk is nearly full gives a replica away. Then it has space, and leads again. */
import { createClient } from '@millrace/client';
import { afterAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { openPartition } from '../shell/partition/replica/open-partition.ts';
import type { Broker } from './broker.ts';

const TIMEOUT_MS = 60_000;
let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

test('a replica that was removed no longer counts as one without space', { timeout: 3 * TIMEOUT_MS }, async () => {
  const full = /1.partitions.1$/;
  cluster = await startCluster(
    inProcess({
      openPartition: async (options) => {
        const opened = await openPartition(options);
        return full.test(options.directory) ? { ...opened, diskState: () => 'commandsStopped' } : opened;
      },
    }),
    { brokers: 2, flags: { replicationFactor: '2', partitions: '2', readModel: 'off' } },
  );
  const rolesOfSecond = (): unknown => cluster?.brokers[1]?.partitions.map((partition) => [partition.id, partition.status().role]);
  await expect.poll(rolesOfSecond, { timeout: TIMEOUT_MS }).toEqual([
    [1, 'follower'],
    [2, 'follower'],
  ]);
  const client = createClient({ address: cluster.brokers[0]?.gatewayAddress, env: {}, deadline: '1m' });
  await client.removeReplica({ partitionId: 1, nodeId: 1 });
  await client.close();
  await expect.poll(rolesOfSecond, { timeout: TIMEOUT_MS }).toContainEqual([2, 'leader']);
});
