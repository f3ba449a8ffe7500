/** Commands between the partitions of different clusters. */
import { expect, test } from 'vitest';
import { partitionOfMessage } from '../../core/protocol/partition-of-message.ts';
import { LinkedClusters, model, problemOf, spec } from './linked-clusters.suite.ts';

function publish(clusters: LinkedClusters, name: string, correlationKey: string, partitionCount = 2) {
  return clusters.submit(name, partitionOfMessage(correlationKey, partitionCount), 'MESSAGE', 'PUBLISH', {
    name: 'paid',
    correlationKey,
    timeToLive: 600_000,
  });
}

function running(clusters: LinkedClusters, name: string, partitionId: number): number {
  const { definitions, elements } = clusters.state(name, partitionId);
  return [...definitions.table.entries()].reduce((sum, [key]) => sum + elements.instanceCount(key), 0);
}

test('what waited during a long cut is repeated as soon as the link returns', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('message-catch.bpmn'));
  await clusters.create('a', 'message-catch', { orderId: 'one' });
  await clusters.scheduler.runFor(100);
  clusters.cutOff.add('a');
  await publish(clusters, 'b', 'one');
  await clusters.scheduler.runFor(35_000);
  expect(running(clusters, 'a', 2)).toBe(1);
  expect(clusters.broker('b').link.status()).toMatchObject([
    { clusterId: 0, failures: expect.any(Number) as number },
    { clusterId: 0, up: false },
  ]);
  expect(clusters.broker('b').link.status()[0]?.dropped).toBeGreaterThan(0);
  clusters.cutOff.clear();
  expect(await clusters.until(() => running(clusters, 'a', 2) === 0)).toBeLessThan(7_000);
});

test('a partition takes commands only from a member of its fleet, and only commands', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const {
    fleetId,
    clusters: [a, b],
  } = clusters.list('a');
  const address = { fleetId, fromIdentity: a?.identity ?? '', fromTimeline: 0, toIdentity: b?.identity ?? '', partitionId: 2 };
  const carry = async (changes: object, bytes = Buffer.alloc(0)) =>
    problemOf(await clusters.run(clusters.broker('b').link.own.carry({ ...address, ...changes }, bytes)));
  expect(await carry({})).toBe('no problem');
  for (const changes of [{ fleetId: 'other' }, { toIdentity: 'other' }]) expect(await carry(changes)).toMatch(/another cluster/);
  for (const changes of [{ fromIdentity: 'other' }, { fromTimeline: 7 }]) expect(await carry(changes)).toMatch(/the sender is/);
  expect(await carry({ partitionId: 3 })).toMatch(/has no leader/);
  expect(await carry({}, Buffer.from([3, 1, 2]))).toMatch(/cannot be read/);
});

test('lists, deployments and messages go on after the leaders of both clusters have died', async () => {
  const clusters = new LinkedClusters();
  const brokers = { a: ['a0', 'a1', 'a2'], b: ['b0', 'b1', 'b2'] };
  const opened = Object.values(brokers).flatMap((names, clusterId) => {
    const flags = {
      clusterId: String(clusterId),
      clusterSize: '3',
      replicationFactor: '3',
      partitions: '1',
      contactPoints: names.map((name) => `${name}:2`),
    };
    return names.map((name, nodeId) => clusters.open(name, { ...flags, nodeId: String(nodeId) }));
  });
  await clusters.run(Promise.all(opened));
  await clusters.scheduler.runFor(3_000);
  const leader = (names: readonly string[]) => names.find((name) => clusters.broker(name).member.replicas.leading(1) !== undefined) ?? '';
  // One address of each is enough.
  const first = [leader(brokers.a), leader(brokers.b)];
  await clusters.ok(clusters.fleet('a2').foundFleet({ clusters: first.map((name) => spec(name)) }, {}));
  await clusters.deploy('a1', model('message-catch.bpmn'));
  await clusters.create('a1', 'message-catch', { orderId: 'one' }, 1);
  for (const name of first) clusters.kill(name);
  const [a, b] = Object.values(brokers).map((names) => names.filter((name) => !first.includes(name))) as [string[], string[]];
  await clusters.until(() => leader(a) !== '' && leader(b) !== '');
  await publish(clusters, leader(b), 'one', 1);
  expect(await clusters.until(() => running(clusters, leader(a), 1) === 0)).toBeLessThan(3_000);
  await clusters.deploy(leader(a), model('service-task.bpmn'));
  expect(clusters.definitions(leader(b))).toHaveLength(2);
  await clusters.ok(clusters.fleet(b.find((name) => name !== leader(b)) ?? '').drainCluster({ clusterId: 0 }, {}));
  await clusters.until(() => clusters.list(leader(b)).homeId === 1);
});
