/** A partition knows its fleet from its stored state, when the log has no record about it any more. */
import { expect, test } from 'vitest';
import { LinkedClusters, model, spec } from './linked-clusters.suite.ts';

/** Longer than the time between two flushes of the store, in milliseconds. */
const FLUSH_MS = 40_000;

function statusOf(clusters: LinkedClusters, name: string) {
  return clusters.broker(name).member.replicas.byId.get(1)?.partition.status();
}

test('a broker that gets its fleet in a snapshot, and loads it after a restart, acts as a member when it leads', async () => {
  const clusters = new LinkedClusters();
  Object.assign(clusters, { segmentBytes: 16 * 1024, deletesLogs: true });
  const names = ['b0', 'b1', 'b2'];
  const flags = {
    clusterId: '1',
    clusterSize: '3',
    replicationFactor: '3',
    partitions: '1',
    contactPoints: names.map((name) => `${name}:2`),
  };
  await clusters.start('a', { clusterId: '0', partitions: '1' });
  await clusters.run(Promise.all(names.map((name, nodeId) => clusters.open(name, { ...flags, nodeId: String(nodeId) }))));
  await clusters.scheduler.runFor(3_000);
  const leads = (name: string): boolean => clusters.broker(name).member.replicas.leading(1) !== undefined;
  const leader = names.find(leads) ?? '';
  const [late = '', third = ''] = names.filter((name) => name !== leader);
  clusters.kill(late);
  const addresses = [leader, late].map((name) => `${name}:1`);
  await clusters.ok(clusters.fleet('a').foundFleet({ clusters: [spec('a'), spec(leader, { addresses })] }, {}));
  await clusters.deploy('a', model('service-task.bpmn'));
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 1 }, {}));
  await clusters.scheduler.runFor(2_000);
  const lastOfFleet = statusOf(clusters, leader)?.lastPosition ?? 0;
  const fill = (name: string) =>
    clusters.submit(name, 1, 'MESSAGE', 'PUBLISH', { name: 'm', variables: `{"text":"${'x'.repeat(4_000)}"}` });
  for (let ms = 0; ms < FLUSH_MS; ms += 2_000) await fill(leader).then(() => clusters.scheduler.runFor(2_000));
  expect(statusOf(clusters, leader)).toSatisfy((status: { firstPosition: number }) => status.firstPosition > lastOfFleet);

  await clusters.start(late);
  await clusters.until(() => (statusOf(clusters, late)?.firstPosition ?? 0) > lastOfFleet);
  const { value } = clusters.state(leader).fleet;
  await clusters.until(() => clusters.state(late)?.fleet.value !== undefined);
  expect(clusters.state(late).fleet.value).toEqual(value);
  clusters.kill(late);
  await clusters.start(late);

  // Only the late one has the last record, so it wins the election.
  clusters.kill(third);
  await fill(leader);
  clusters.kill(leader);
  await clusters.start(third);
  await clusters.until(() => leads(late));
  expect((await clusters.create(late, 'service-task', {}, 1)).rejectionReason).toMatch(/cluster 1 is draining/);
  expect((await clusters.deploy(late, model('signal-catch.bpmn'))).rejectionReason).toMatch(/to cluster 0 at a:1/);
  await clusters.ok(clusters.fleet(late).activateCluster({ clusterId: 1 }, {}));
  await clusters.deploy('a', model('signal-catch.bpmn'));
  expect((await clusters.create(late, 'signal-catch', {}, 1)).intent).toBe('CREATED');
}, 180_000);
