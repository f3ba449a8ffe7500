/** The home lets the owners of ids and the places of keys follow the weights. */
import { expect, test } from 'vitest';
import { isPlaced, isReweighing } from '../../core/protocol/message-places.ts';
import { partitionOfMessage } from '../../core/protocol/partition-of-message.ts';
import { claimedEra, orderOf, ownerOf } from '../../core/protocol/routing-key-owner.ts';
import { LinkedClusters, model, spec } from './linked-clusters.suite.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const PARTITION_ID = partitionOfMessage('k', 2);

async function founded(names: readonly string[]): Promise<LinkedClusters> {
  const clusters = await LinkedClusters.founded('a', ...names.slice(1));
  await clusters.deploy('a', model('message-catch.bpmn'));
  await settled(clusters, names);
  return clusters;
}

function settled(clusters: LinkedClusters, names: readonly string[]): Promise<number> {
  return clusters.until(() => {
    const list = clusters.list('a');
    const isKnown = names.every((name) => clusters.state(name, PARTITION_ID).fleet.list?.version === list.version);
    return (
      isKnown && list.hasPlaces && !isReweighing(list) && list.clusters.every((one) => isPlaced(list, one) && one.formerSets.length === 0)
    );
  });
}

function weigh(clusters: LinkedClusters, clusterId: number, weight: number): Promise<unknown> {
  return clusters.ok(clusters.fleet('a').setClusterWeight({ clusterId, weight }, {}));
}

test('new weights wait for a cluster that is down, and a key has its subscriptions at the new owner before it moves', async () => {
  const clusters = await founded(NAMES);
  const [owner = 0, deputy = 0, third = 0, last = 0] = [0, 1, 2, 3].sort(orderOf('k', []));
  const nameOf = (id: number): string => NAMES[id] ?? '';
  const waits = (id: number): number => clusters.state(nameOf(id), PARTITION_ID).messageSubscriptions.table.size;
  await clusters.create(nameOf(owner), 'message-catch', { orderId: 'k' });
  const down = nameOf(third || deputy);
  clusters.kill(down);
  await clusters.scheduler.runFor(3_000);
  await weigh(clusters, last, 1_000_000);
  await clusters.scheduler.runFor(5_000);
  expect([waits(last), ownerOf(clusters.list('a'), 'k')]).toEqual([1, owner]);
  await clusters.start(down);
  await settled(clusters, NAMES);
  expect(ownerOf(clusters.list('a'), 'k')).toBe(last);
  await clusters.create(nameOf(owner), 'message-catch', { orderId: 'k' });
  expect([owner, deputy, third, last].map(waits)).toEqual([2, 1, 0, 2]);
});

test('a proxy that knows no weights is refused while they count', async () => {
  const clusters = await founded(['a', 'b']);
  const publish = async (era: number): Promise<string> => {
    const message = { name: 'paid', correlationKey: 'k', claim: 'IF_HELD', era } as const;
    return (await clusters.submit('b', PARTITION_ID, 'MESSAGE', 'PUBLISH', message)).rejectionReason;
  };
  await weigh(clusters, 1, 300);
  await settled(clusters, ['a', 'b']);
  expect(await publish(clusters.list('a').era)).toMatch('the proxy has an older list');
  expect(await publish(claimedEra(clusters.list('a')))).not.toMatch('list');
  await weigh(clusters, 1, 100);
  await settled(clusters, ['a', 'b']);
  expect(await publish(clusters.list('a').era)).not.toMatch('list');
});

test('a cluster that is added with a weight owns its share', async () => {
  const clusters = await founded(['a', 'b']);
  await clusters.start('c', { clusterId: '2' });
  await clusters.ok(clusters.fleet('a').addCluster({ cluster: { ...spec('c'), weight: 50 } }, {}));
  await settled(clusters, ['a', 'b', 'c']);
  expect(clusters.list('c').ownerWeights).toEqual([100, 100, 50]);
});
