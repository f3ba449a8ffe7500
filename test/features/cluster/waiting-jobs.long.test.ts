/** Jobs, their sleeps and waits, and schedules outlast a forced home, and added and removed partitions. */
import type { Client } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from './cluster.ts';
import { connect } from './connect.ts';
import { Fleet } from './fleet.ts';
import { inProcess } from './in-process.ts';
import { until } from './until.ts';
import { WaitingJobs } from './waiting-jobs.ts';

const timeout = 90_000;

test('over a forced home', { timeout: 3 * timeout }, async () => {
  const fleet = await Fleet.start(inProcess(), 2, { clock: 'controlled' });
  onTestFinished(() => fleet.stop());
  const client = connect(fleet.proxy, { deadline: '1m' });
  const jobs = new WaitingJobs(client, fleet.proxy.gatewayAddress);
  await jobs.begin();
  await until(async () => (await client.listClusters()).clusters.every(({ report }) => report?.behind === false), timeout);
  await fleet.brokers[0]?.stop();
  await client.forceHome({ clusterId: 1 });
  await expect.poll(() => client.enqueue('of-a-new-type'), { timeout }).toMatchObject({ repeated: false });
  await fleet.startCluster(0);
  await jobs.finish();
});

test.each([
  ['added', (client: Client) => client.addPartitions({ partitionCount: 3 })],
  [
    'removed',
    async (client: Client) => {
      await client.removePartitions({ partitionCount: 1 });
      await until(async () => (await client.partitionRemoval())?.drained !== false, timeout);
    },
  ],
])('over %s partitions', { timeout: 3 * timeout }, async (_name, change) => {
  const cluster = await startCluster(inProcess(), { flags: { partitions: '2', clock: 'controlled' } });
  onTestFinished(() => cluster.stop());
  const client = connect(cluster.broker(0), { deadline: '1m' });
  const jobs = new WaitingJobs(client, cluster.broker(0).gatewayAddress);
  await jobs.begin();
  await change(client);
  await jobs.finish();
});
