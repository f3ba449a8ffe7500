/** A broker replaces a damaged replica only if other brokers have the partition. The configured number of copies can be out of date. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { afterAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import type { Broker } from './broker.ts';

const TIMEOUT_MS = 60_000;
let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

test('the only copy of a partition stays where it is, and the broker says what is damaged', { timeout: 2 * TIMEOUT_MS }, async () => {
  cluster = await startCluster(inProcess(), { brokers: 2, flags: { replicationFactor: '2', partitions: '1' } });
  const client = createClient({ address: cluster.brokers[0]?.gatewayAddress, env: {}, deadline: '1m' });
  await client.removeReplica({ partitionId: 1, nodeId: 1 });
  await client.close();
  await cluster.stopAll();
  const partitions = join(cluster.dataDir(0), 'partitions');
  const log = join(partitions, '1', 'log');
  for (const name of readdirSync(log).filter((found) => found.endsWith('.log'))) {
    const bytes = readFileSync(join(log, name));
    bytes[100] = (bytes[100] ?? 0) ^ 1;
    writeFileSync(join(log, name), bytes);
  }
  await expect(cluster.startBroker(0)).rejects.toThrow(/damaged|checksum/);
  expect(existsSync(log)).toBe(true);
});
