/** A broker whose disk is nearly full gives a replica away. Then it has space, and leads again. */
import { createClient } from '@millrace/client';
import { afterAll, expect, test } from 'vitest';
import { openPartition } from '../shell/partition/replica/open-partition.ts';
import { LocalCluster } from './local-cluster.suite.ts';

const TIMEOUT_MS = 60_000;
let cluster: LocalCluster | undefined;
afterAll(() => cluster?.stop());

test('a replica that was removed no longer counts as one without space', { timeout: 3 * TIMEOUT_MS }, async () => {
  const full = /1.partitions.1$/;
  cluster = await LocalCluster.start(
    2,
    { replicationFactor: '2', partitions: '2', readModel: 'off' },
    {
      openPartition: async (options) => {
        const opened = await openPartition(options);
        return full.test(options.directory) ? { ...opened, diskState: () => 'commandsStopped' } : opened;
      },
    },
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
