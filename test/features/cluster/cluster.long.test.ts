/** Both back ends do the same for a test. */
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { asProcesses } from './as-processes.ts';
import type { Backend, Server } from './backend.ts';
import { Cluster } from './cluster.ts';
import { connect } from './connect.ts';
import { Fleet } from './fleet.ts';
import { inProcess } from './in-process.ts';
import { until } from './until.ts';

const backends: readonly (readonly [string, Backend<Server>])[] = [
  ['in this process', inProcess()],
  ['as processes', asProcesses()],
];

test.each(backends)('%s, a broker keeps its data and its address behind a proxy, and nothing is left', async (_, backend) => {
  const fleet = await Fleet.start(backend, 1, { readModel: 'off', 'rest-port': 0 });
  onTestFinished(() => fleet.stop());
  const client = connect(fleet.proxy);
  await client.deploy(new URL('../../models/service-task.bpmn', import.meta.url));
  await fleet.brokers[0]?.stop();
  const { managementAddress } = await fleet.startCluster(0);
  await until(() => client.createInstance({ processId: 'service-task' }).catch(() => undefined), 30_000);
  await fleet.stop();
  await expect(fetch(`http://${managementAddress}/health/ready`)).rejects.toThrow('fetch failed');
  expect([fleet, ...fleet.clusters].filter(({ folder }) => existsSync(folder))).toEqual([]);
});

test('a flag that does not exist is refused', async () => {
  const cluster = new Cluster(inProcess(), { flags: { readmodel: 'off' } });
  onTestFinished(() => cluster.stop());
  await expect(cluster.startAll()).rejects.toThrow('--readmodel');
});

test('a wait that ends in vain names its condition', async () => {
  await expect(until(() => false, 1, 'a leader')).rejects.toThrow('After 1 ms, expected a leader');
});
