/** Founding a fleet, and adding clusters to it. */
import type { ClusterSpec } from '@millrace/proto/v1/fleet';
import { expect, test } from 'vitest';
import { formerOwnersOf, ownerOf } from '../../core/protocol/routing-key-owner.ts';
import { LinkedClusters, model, problemOf, spec } from './linked-clusters.suite.ts';

async function alone(...ids: readonly number[]): Promise<LinkedClusters> {
  const clusters = new LinkedClusters();
  for (const [index, id] of ids.entries()) await clusters.start('abcd'.charAt(index), { clusterId: String(id) });
  return clusters;
}

function found(clusters: LinkedClusters, at: string, names: string) {
  return clusters.fleet(at).foundFleet({ clusters: names.split('').map((name) => spec(name)) }, {});
}

test('callers that found at once, with lists in different order, get one fleet', async () => {
  const clusters = await alone(0, 1, 2);
  await clusters.deploy('c', model('service-task.bpmn'));
  const answers = await clusters.run(Promise.all([found(clusters, 'a', 'abc'), found(clusters, 'c', 'cba'), found(clusters, 'b', 'bcab')]));
  const { fleetId } = clusters.list('a');
  const active = { state: 2, partitionCount: 2 };
  for (const answer of answers)
    expect(answer).toMatchObject({ list: { fleetId, homeId: 2, keyClusterId: 2, clusters: [active, active, active] } });
  for (const name of 'abc') expect(clusters.state(name, 2).fleet.list).toMatchObject({ fleetId, era: 3 });
  expect((await clusters.create('a', 'service-task')).intent).toBe('CREATED');
});

test('within half a second of the founding, no cluster is asked about an id that it does not hold', async () => {
  const clusters = await alone(0, 1);
  const routingKeys = Array.from({ length: 40 }, (_, index) => `order-${index}`);
  await clusters.deploy('a', model('service-task.bpmn'));
  const older: { readonly businessId: string; readonly partitionId: number; readonly key: number }[] = [];
  // Only the partition of a business id takes it.
  for (const businessId of routingKeys.slice(0, 8))
    for (const partitionId of [1, 2]) {
      const draft = { bpmnProcessId: 'service-task', businessId };
      const { intent, value } = await clusters.submit('a', partitionId, 'PROCESS_INSTANCE_CREATION', 'CREATE', draft);
      if (intent === 'CREATED') older.push({ businessId, partitionId, key: value.processInstanceKey });
    }
  await clusters.ok(found(clusters, 'a', 'ab'));
  await clusters.scheduler.runFor(500);
  // The list of the other cluster is what a proxy has when the home is lost.
  const asked = (): string[] => routingKeys.filter((routingKey) => formerOwnersOf(clusters.list('b'), routingKey).length > 0);
  const moved = older.filter(({ businessId }) => ownerOf(clusters.list('b'), businessId) === 1);
  expect(new Set(moved.map(({ partitionId }) => partitionId)).size).toBe(2);
  expect(asked()).toEqual(moved.map(({ businessId }) => businessId));
  for (const { partitionId, key } of moved) await clusters.submit('a', partitionId, 'PROCESS_INSTANCE', 'CANCEL', {}, key);
  await clusters.until(() => asked().length === 0);
});

test('founding again changes nothing, also while a cluster is down or a removed one is named', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 2 }, {}));
  await clusters.ok(clusters.fleet('a').removeCluster({ clusterId: 2, confirmEmpty: false }, {}));
  clusters.kill('a');
  const { list } = await clusters.ok(found(clusters, 'c', 'abc'));
  expect(list).toMatchObject({ fleetId: clusters.list('b').fleetId, clusters: [{ id: 0 }, { id: 1 }] });
});

test('two clusters with one id, and one that does not answer, are refused by name, and nothing is stored', async () => {
  const clusters = await alone(0, 0);
  expect(problemOf(await clusters.run(found(clusters, 'a', 'ab')))).toMatch(/a:1 and b:1 both have the id 0: .*--cluster-id/);
  expect(problemOf(await clusters.run(found(clusters, 'a', 'az')))).toMatch(/cluster at z:1 does not answer/);
  expect(clusters.list('a')).toBeUndefined();
  await clusters.ok(found(clusters, 'a', 'a'));
  expect(problemOf(await clusters.run(clusters.fleet('a').addCluster({ cluster: spec('b') }, {})))).toMatch(
    /a:1 and b:1 both have the id 0/,
  );
});

test('bad addresses, sites, weights and ids are refused', async () => {
  const fleet = (await alone(0)).fleet('a');
  const cases: [Partial<ClusterSpec>, RegExp][] = [
    [{ addresses: [] }, /1 to 32 addresses/],
    [{ addresses: ['https://b'] }, /host:port/],
    [{ addresses: ['b:70000'] }, /host:port/],
    [{ site: 'two words' }, /a site has/],
    [{ weight: -1 }, /a weight is/],
    [{ foreignId: 16 }, /from 0 to 15/],
  ];
  for (const [fields, problem] of cases) expect(problemOf(await fleet.addCluster({ cluster: spec('b', fields) }, {}))).toMatch(problem);
});

test('a cluster of another fleet is refused', async () => {
  const clusters = await alone(0, 1);
  await clusters.ok(found(clusters, 'a', 'a'));
  await clusters.ok(found(clusters, 'b', 'b'));
  expect(problemOf(await clusters.run(found(clusters, 'a', 'ab')))).toMatch(/cluster 1 at b:1 belongs to another fleet/);
  expect(problemOf(await clusters.run(clusters.fleet('a').addCluster({ cluster: spec('b') }, {})))).toMatch(/another fleet: drain/);
});

test('a cluster with other deployments joins only when they are deleted, and one with the same ones at once', async () => {
  const clusters = await alone(0, 1, 2);
  for (const name of 'ac') await clusters.deploy(name, model('service-task.bpmn'));
  const own = await clusters.deploy('b', model('service-task-changed.bpmn'));
  expect(problemOf(await clusters.run(found(clusters, 'a', 'ab')))).toMatch(/b:1 has deployments of its own.*'service-task' version 1/);
  await clusters.ok(found(clusters, 'a', 'ac'));
  const add = () => clusters.run(clusters.fleet('c').addCluster({ cluster: spec('b', { site: 'basel', weight: 7 }) }, {}));
  expect(problemOf(await add())).toMatch(/b:1 has deployments of its own.*Delete them/);
  await clusters.submit('b', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey: own.value.processesMetadata[0]?.processDefinitionKey ?? -1 });
  expect(await add()).toMatchObject({ clusterId: 1, list: { clusters: [{}, { state: 2, site: 'basel', weight: 7 }, { state: 2 }] } });
  for (const name of 'bc') expect(clusters.definitions(name, 2)).toEqual(clusters.definitions('a'));
});

test('a cluster that returns without its data gets nothing until it is given up and added again', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const fleet = clusters.fleet('a');
  clusters.kill('b');
  await clusters.start('b', { clusterId: '1' });
  await clusters.deploy('a', model('service-task.bpmn'));
  const { health, reports } = await clusters.ok(fleet.listClusters({ localOnly: false }, {}));
  expect(health[1]?.problem).toMatch(/b:1 is not the cluster that has joined.*clusters lost 1/);
  expect(reports).toMatchObject([{ problems: [{ clusterId: 1 }] }]);
  expect(problemOf(await clusters.run(fleet.addCluster({ cluster: spec('b') }, {})))).toMatch(/is not the cluster that has joined/);
  expect(clusters.definitions('b')).toEqual([]);
  await clusters.ok(fleet.declareClusterLost({ clusterId: 1 }, {}));
  await clusters.ok(fleet.removeCluster({ clusterId: 1, confirmEmpty: false }, {}));
  await clusters.ok(fleet.addCluster({ cluster: spec('b') }, {}));
  expect((await clusters.create('b', 'service-task')).intent).toBe('CREATED');
});

test('a cluster that takes the id of a removed one gives out none of its keys, in any partition', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const fleet = clusters.fleet('a');
  await clusters.deploy('a', model('service-task.bpmn'));
  let highest = 0;
  for (const partitionId of [1, 2])
    highest = Math.max(highest, (await clusters.create('b', 'service-task', {}, partitionId)).value.processInstanceKey);
  expect(highest).toBeLessThan(100);
  for (const partitions of [2, 3]) {
    clusters.kill('b');
    await clusters.start('b', { clusterId: '1', partitions: String(partitions) });
    await clusters.ok(fleet.declareClusterLost({ clusterId: 1 }, {}));
    await clusters.ok(fleet.removeCluster({ clusterId: 1, confirmEmpty: false }, {}));
    await clusters.ok(fleet.addCluster({ cluster: spec('b') }, {}));
    // The keys must also follow from the log.
    clusters.kill('b');
    await clusters.start('b');
    const keys: number[] = [];
    for (let id = 1; id <= partitions; id++) keys.push((await clusters.create('b', 'service-task', {}, id)).value.processInstanceKey);
    expect(Math.min(...keys)).toBeGreaterThan(highest + 1_000);
    highest = Math.max(...keys);
  }
});

test('addresses of two clusters are not taken for those of one, and a home without its data names force-home', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const add = (...addresses: string[]) => clusters.run(clusters.fleet('a').addCluster({ cluster: spec('b', { addresses }) }, {}));
  expect(problemOf(await add('b:1', 'z:1', 'a:1'))).toMatch(/b:1 and a:1 belong to different clusters/);
  expect(await add('b:1', 'z:1')).toMatchObject({ list: { clusters: [{}, { addresses: ['b:1', 'z:1'] }] } });
  clusters.kill('a');
  await clusters.start('a', { clusterId: '0' });
  expect(problemOf(await clusters.run(clusters.fleet('b').declareClusterLost({ clusterId: 0 }, {})))).toMatch(
    /force-home ID.*then 'lost 0'/,
  );
});
