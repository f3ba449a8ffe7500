/** A broker on free ports, with a client, for all tests of a file. */

import { type Client, createClient } from '@millrace/client';
import { afterAll } from 'vitest';
import { startCluster } from '../../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../app/broker.ts';

/** Await it at the top of a test file. Both are stopped after the file's last test. */
export async function startTestBroker(): Promise<{ readonly broker: Broker; readonly client: Client }> {
  const cluster = await startCluster(inProcess());
  const broker = cluster.broker(0);
  const client = createClient({ address: broker.gatewayAddress, env: {} });
  afterAll(async () => {
    await client.close();
    await cluster.stop();
  });
  return { broker, client };
}
