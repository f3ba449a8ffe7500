/** `millrace retry` goes on at another broker when the one that it was given ends. */
import { fileURLToPath } from 'node:url';
import { createClient } from '@millrace/client';
import { afterAll, expect, test, vi } from 'vitest';
import { type Cluster, startCluster } from '../../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../app/broker.ts';
import { run } from '../program.ts';

const INCIDENTS = 150;

let cluster: Cluster<Broker> | undefined;
afterAll(() => cluster?.stop());

test('retry goes on without the broker that was asked', { timeout: 120_000 }, async () => {
  // Only the first broker has the partition.
  cluster = await startCluster(inProcess(), { brokers: 2, flags: { replicationFactor: '1', partitions: '1' } });
  const [, asked] = cluster.brokers as [Broker, Broker];
  const client = createClient({ address: asked.gatewayAddress, env: {} });
  await client.deploy(fileURLToPath(new URL('../../../../test/models/child.bpmn', import.meta.url)));
  await Promise.all(Array.from({ length: INCIDENTS }, () => client.createInstance({ processId: 'child' })));
  for (let failed = 0; failed < INCIDENTS;)
    for await (const { key } of client.activateJobs({ type: 'work', lease: '1m', max: 32 })) {
      await client.failJob({ jobKey: key, retries: 0, message: 'no stock' });
      failed++;
    }
  await vi.waitFor(async () => expect(await client.statistics('errors')).toMatchObject({ items: [{ incidentCount: INCIDENTS }] }), 10_000);
  await client.close();

  let text = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((part) => {
    text += String(part);
    return true;
  });
  const retried = run(['retry', '--process', 'child', '--yes', '--address', asked.gatewayAddress]);
  await vi.waitFor(() => expect(text).toContain('It continues if you stop this command'), 10_000);
  await asked.stop();
  expect(await retried).toBe(0);
  write.mockRestore();
  expect(text).toContain(`${INCIDENTS} not done yet, 0 refused\n`);
});
