/** A copy of a cluster's data that runs at another address must not count as that cluster. */
import { expect, test } from 'vitest';
import { LinkService } from '../../gen/proto/millrace/fleet/v1/link.ts';
import { LinkedClusters, model, runningIn, spec, timed } from './linked-clusters.suite.ts';

const subscriptions = (clusters: LinkedClusters, name: string): number =>
  [1, 2].reduce((sum, id) => sum + (clusters.state(name, id)?.messageSubscriptions.table.size ?? 0), 0);

async function withClone(original: string): Promise<LinkedClusters> {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('message-catch.bpmn'));
  await clusters.scheduler.runFor(1_000);
  clusters.copy(original, 'clone');
  return clusters;
}

test.each([
  ['runs', /the sender is a clone: another process is broker 0 of cluster 1 at b:1/],
  ['is down', /cluster 1 at b:1 does not confirm that the sender is its broker/],
])('a clone opens no subscription in another cluster, and says why: the original %s', async (original, reason) => {
  const clusters = await withClone('b');
  if (original === 'is down') clusters.kill('b');
  await clusters.start('clone');
  await clusters.create('clone', 'message-catch', { orderId: 'one' });
  await clusters.scheduler.runFor(3_000);
  expect(subscriptions(clusters, 'a')).toBe(0);
  expect(clusters.broker('clone').link.health()).toMatchObject([
    { name: 'fleet', healthy: false, reason: expect.stringMatching(reason) as string },
  ]);
  expect(clusters.warnings.filter((line) => line.startsWith('clone: cluster 0 at a:1 refuses'))).toEqual([expect.stringMatching(reason)]);
  if (original === 'is down') await clusters.start('b');
  await clusters.create('b', 'message-catch', { orderId: 'two' });
  await clusters.until(() => subscriptions(clusters, 'a') === 1);
  expect(clusters.broker('b').link.health()).toEqual([]);
});

test('a clone of the home uses up no timer starts, and brings neither deployments nor lists', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', timed('<bpmn:timeCycle>R2/PT4S</bpmn:timeCycle>'));
  await clusters.until(() => clusters.state('b').fleet.schedule.length > 0);
  const [definitions, list] = [clusters.definitions('b'), clusters.list('b')];
  clusters.copy('a', 'clone');
  await clusters.start('clone');
  await clusters.ok(clusters.fleet('clone').setClusterWeight({ clusterId: 1, weight: 7 }, {}));
  expect(clusters.list('b')).toEqual(list);
  clusters.kill('a');
  await clusters.until(() => runningIn(clusters, ['clone'], 'timed') === 2);
  await clusters.deploy('clone', model('message-catch.bpmn'));
  await clusters.scheduler.runFor(2_000);
  expect(clusters.definitions('b')).toEqual(definitions);
  clusters.kill('clone');
  await clusters.ok(clusters.fleet('b').forceHome({ clusterId: 1 }, {}));
  await clusters.until(() => runningIn(clusters, ['b'], 'timed') > 0);
});

test('a clone of the home does not hand the home over while the original is out of reach', async () => {
  const clusters = await withClone('a');
  clusters.kill('a');
  await clusters.start('clone');
  await clusters.ok(clusters.fleet('clone').drainCluster({ clusterId: 0 }, {}));
  await clusters.until(() => clusters.list('clone').homeId === 1);
  await clusters.scheduler.runFor(5_000);
  expect(clusters.list('b').homeId).toBe(0);
});

test('a cluster at a new address is accepted when the list has it, and its former process no longer', async () => {
  const clusters = await withClone('b');
  await clusters.start('clone');
  await clusters.create('clone', 'message-catch', { orderId: 'one' });
  await clusters.until(() => clusters.broker('clone').link.health().length > 0);
  await clusters.ok(clusters.fleet('a').addCluster({ cluster: spec('clone') }, {}));
  await clusters.until(() => subscriptions(clusters, 'a') === 1 && clusters.broker('clone').link.health().length === 0);
  await clusters.until(() => clusters.broker('b').link.health().length > 0);
});

test('a confirmed process is not asked for each call, and stays confirmed while it cannot be reached', async () => {
  const clusters = await withClone('b');
  await clusters.scheduler.runFor(1_000);
  clusters.calls.clear();
  await clusters.create('b', 'message-catch', { orderId: 'one' });
  await clusters.until(() => subscriptions(clusters, 'a') === 1);
  expect(clusters.calls.get(LinkService.identifyBroker.path)).toBeUndefined();
  clusters.unheard.add('a');
  await clusters.scheduler.runFor(35_000);
  await clusters.create('b', 'message-catch', { orderId: 'two' });
  await clusters.until(() => subscriptions(clusters, 'a') === 2);
});

test('a broker is confirmed through the listed gateway of another one', async () => {
  const clusters = new LinkedClusters();
  const flags = { clusterId: '1', clusterSize: '2', replicationFactor: '1', contactPoints: ['b0:2', 'b1:2'] };
  const opened = [0, 1].map((nodeId) => clusters.open(`b${nodeId}`, { ...flags, nodeId: String(nodeId) }));
  await clusters.run(Promise.all([clusters.open('a', {}), ...opened]));
  await clusters.scheduler.runFor(3_000);
  clusters.cutOff.add('b1');
  await clusters.ok(clusters.fleet('a').foundFleet({ clusters: [spec('a'), spec('b0')] }, {}));
  clusters.cutOff.clear();
  expect(clusters.list('a').clusters[1]?.addresses).toEqual(['b0:1']);
  await clusters.deploy('a', model('message-catch.bpmn'));
  await clusters.scheduler.runFor(2_000);
  await clusters.create('b1', 'message-catch', { orderId: 'one' });
  await clusters.until(() => subscriptions(clusters, 'a') === 1);
});
