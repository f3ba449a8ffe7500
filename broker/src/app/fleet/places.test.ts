/** The home gives the keys of a fleet their places, and the work between two clusters does not grow with its load or its size. */
import { expect, test } from 'vitest';
import { isPlaced } from '../../core/protocol/message-places.ts';
import { partitionOfMessage } from '../../core/protocol/partition-of-message.ts';
import { orderOf } from '../../core/protocol/routing-key-owner.ts';
import { LinkService } from '../../gen/proto/millrace/fleet/v1/link.ts';
import { LinkedClusters, model, spec } from './linked-clusters.suite.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];
const PARTITION_ID = partitionOfMessage('k', 2);

function settled(clusters: LinkedClusters, names: readonly string[]): Promise<number> {
  return clusters.until(() =>
    names.every((name) => {
      const list = clusters.list(name);
      return list.hasPlaces && list.clusters.every((entry) => isPlaced(list, entry) && entry.formerRivals === 0);
    }),
  );
}

test('a cluster that is added gets only the subscriptions of its keys, and a former place those for its messages', async () => {
  // The fleet grows by the owner and the deputy of the key.
  const ids = [0, 1, 2, 3, 4].sort(orderOf('k', []));
  const [owner = '', deputy = '', former = '', home = '', last = ''] = ids.map((id) => NAMES[id]);
  const clusters = new LinkedClusters();
  for (const id of ids) await clusters.start(NAMES[id] ?? '', { clusterId: String(id) });
  await clusters.deploy(home, model('message-catch.bpmn'));
  await clusters.ok(clusters.fleet(home).foundFleet({ clusters: [spec(home), spec(former)] }, {}));
  await clusters.submit(former, PARTITION_ID, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', timeToLive: 3_600_000 });
  for (const name of [owner, deputy]) await clusters.ok(clusters.fleet(home).addCluster({ cluster: spec(name) }, {}));
  await clusters.until(() => clusters.list(home).clusters.some(({ strayHashes }) => strayHashes.length === 1));
  const waits = (name: string): number => clusters.state(name, PARTITION_ID).messageSubscriptions.table.size;
  await clusters.create(home, 'message-catch', { orderId: 'k' });
  await clusters.until(() => [owner, deputy, former, home].every((name) => waits(name) === 0));
  await clusters.create(home, 'message-catch', { orderId: 'k' });
  await clusters.ok(clusters.fleet(home).addCluster({ cluster: spec(last) }, {}));
  expect([owner, deputy, former, home, last].map(waits)).toEqual([1, 1, 1, 1, 0]);
});

test('a cluster looks at as many others in a fleet of six as in one of four', async () => {
  const looksOf = async (names: readonly string[]): Promise<number> => {
    const clusters = await LinkedClusters.founded('a', ...names.slice(1));
    await settled(clusters, names);
    await clusters.scheduler.runFor(3_000);
    clusters.calls.clear();
    await clusters.scheduler.runFor(10_000);
    return (clusters.calls.get(LinkService.inspectMember.path) ?? 0) / names.length;
  };
  expect((await looksOf(NAMES)) / (await looksOf(NAMES.slice(0, 4)))).toBeLessThan(1.2);
});

test('batches that follow each other share a call, and a restart of their receiver loses none', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('message-catch.bpmn'));
  await settled(clusters, ['a', 'b']);
  clusters.calls.clear();
  for (let count = 0; count < 20; count++) await clusters.create('a', 'message-catch', { orderId: 'k' });
  expect(clusters.calls.get(LinkService.carryCommands.path)).toBeLessThan(10);
  clusters.kill('b');
  await clusters.create('a', 'message-catch', { orderId: 'k' });
  await clusters.start('b');
  await clusters.until(() => clusters.state('b', PARTITION_ID).messageSubscriptions.table.size === 21);
});
