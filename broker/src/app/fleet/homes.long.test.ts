/** Draining and removing clusters, and the ways in which a fleet gets another home. */
import { expect, test } from 'vitest';
import { reasonOfRecord } from '../../core/protocol/legacy-texts.ts';
import { LinkedClusters, model, problemOf, runningIn, spec, timed } from './linked-clusters.suite.ts';

const version = (count: number) => model('service-task.bpmn', (text) => `${text}<!-- ${count} -->`);

test('a draining cluster refuses creates, counts down, and is removed only when it is empty', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const fleet = clusters.fleet('b');
  const remove = () => clusters.run(fleet.removeCluster({ clusterId: 1, confirmEmpty: true }, {}));
  await clusters.deploy('a', version(1));
  const { value } = await clusters.create('b', 'service-task');
  await clusters.submit('b', 1, 'MESSAGE', 'PUBLISH', { name: 'paid', timeToLive: 3_000 });
  expect(problemOf(await remove())).toMatch(/it is active: run 'millrace clusters drain 1'/);
  await clusters.ok(fleet.drainCluster({ clusterId: 1 }, {}));
  expect(reasonOfRecord(await clusters.create('b', 'service-task'))?.name).toBe('NO_NEW_INSTANCES');
  expect(problemOf(await clusters.run(fleet.drainCluster({ clusterId: 0 }, {})))).toMatch(/the last active cluster/);
  expect(problemOf(await remove())).toMatch(/not empty \(running process instances: 1, buffered messages: 1/);
  await clusters.submit('b', 2, 'PROCESS_INSTANCE', 'CANCEL', {}, value.processInstanceKey);
  expect(problemOf(await remove())).toMatch(/not empty \(buffered messages: 1/);
  await clusters.scheduler.runFor(3_000);
  expect(await remove()).toMatchObject({ list: { clusters: [{ id: 0 }] } });
  expect((await clusters.create('b', 'service-task')).rejectionReason).toMatch(/was removed from its fleet/);
  await clusters.deploy('a', version(2));
  await clusters.ok(clusters.fleet('a').addCluster({ cluster: spec('b') }, {}));
  expect((await clusters.create('b', 'service-task')).value.version).toBe(2);
});

test('a drain can be ended, weights change, and a draining cluster that is silent must be declared lost', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const fleet = clusters.fleet('a');
  await clusters.deploy('a', version(1));
  await clusters.ok(fleet.drainCluster({ clusterId: 1 }, {}));
  await clusters.ok(fleet.activateCluster({ clusterId: 1 }, {}));
  expect((await clusters.create('b', 'service-task')).intent).toBe('CREATED');
  await clusters.ok(fleet.setClusterWeight({ clusterId: 1, weight: 0 }, {}));
  expect(clusters.list('b').clusters[1]?.weight).toBe(0);
  expect(problemOf(await clusters.run(fleet.setClusterWeight({ clusterId: 9, weight: 1 }, {})))).toMatch(/find cluster 9/);
  clusters.cutOff.add('b');
  await clusters.ok(fleet.drainCluster({ clusterId: 1 }, {}));
  expect(problemOf(await clusters.run(fleet.removeCluster({ clusterId: 1, confirmEmpty: true }, {})))).toMatch(/nobody knows.*lost 1/);
  await clusters.ok(fleet.declareClusterLost({ clusterId: 1 }, {}));
  await clusters.deploy('a', version(2));
  clusters.cutOff.clear();
  await clusters.until(() => clusters.list('b').clusters[1]?.state === 'lost');
  expect((await clusters.create('b', 'service-task')).rejectionReason).toMatch(/was declared lost/);
  await clusters.ok(fleet.activateCluster({ clusterId: 1 }, {}));
  expect((await clusters.create('b', 'service-task')).value.version).toBe(2);
});

test('a draining home hands over: each due date fires once, and versions and keys go on', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', version(1));
  const second = await clusters.deploy('a', version(2));
  const resourceKey = second.value.processesMetadata[0]?.processDefinitionKey ?? -1;
  await clusters.submit('a', 1, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  await clusters.start('c', { clusterId: '2' });
  await clusters.ok(clusters.fleet('a').addCluster({ cluster: spec('c') }, {}));
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 1 }, {}));
  await clusters.deploy('a', timed('<bpmn:timeCycle>R5/PT1S</bpmn:timeCycle>'));
  await clusters.scheduler.runFor(2_400);
  const [before] = [...clusters.state('a').timers.table.entries()].map(([, { value }]) => value);
  await clusters.ok(clusters.fleet('b').drainCluster({ clusterId: 0 }, {}));
  await clusters.until(() => clusters.list('c').homeId === 2);
  expect([...clusters.state('c').timers.table.entries()].map(([, { value }]) => value)).toEqual([before]);
  await clusters.scheduler.runFor(5_000);
  expect([runningIn(clusters, ['a', 'c'], 'timed'), runningIn(clusters, ['b'], 'timed')]).toEqual([5, 0]);
  const [third] = (await clusters.deploy('c', version(3))).value.processesMetadata;
  expect(third?.version).toBe(3);
  expect(third?.processDefinitionKey).toBeGreaterThan(resourceKey);
  expect(clusters.definitions('a')).toEqual(clusters.definitions('c'));
});

test('an unchanged start timer keeps its schedule through deployments before and after the home changes', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  const deploy = (name: string, count: number) => clusters.deploy(name, timed(`<bpmn:timeCycle>R5/PT1H</bpmn:timeCycle><!-- ${count} -->`));
  const timers = (name: string) =>
    [...clusters.state(name).timers.table.entries()].map(([, { value }]) => [value.dueDate, value.repetitions]);
  await deploy('a', 1);
  const first = timers('a');
  await clusters.scheduler.runFor(2_000);
  await deploy('a', 2);
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 0 }, {}));
  await clusters.until(() => clusters.list('b').homeId === 1);
  expect((await deploy('b', 3)).value.processesMetadata[0]?.version).toBe(3);
  expect([first.length, timers('a'), timers('b')]).toEqual([1, [], first]);
});

test('an empty home is drained and removed in two calls, and can go on alone', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', timed('<bpmn:timeCycle>R/PT1H</bpmn:timeCycle>'));
  await clusters.ok(clusters.fleet('a').drainCluster({ clusterId: 0 }, {}));
  const { list } = await clusters.ok(clusters.fleet('a').removeCluster({ clusterId: 0, confirmEmpty: false }, {}));
  expect(list).toMatchObject({ homeId: 1, keyClusterId: 0, clusters: [{ id: 1 }] });
  expect(['a', 'b'].map((name) => clusters.state(name).timers.table.size)).toEqual([0, 1]);
  await clusters.ok(clusters.fleet('a').forceHome({ clusterId: 0, alone: true }, {}));
  expect((await clusters.deploy('a', version(1))).intent).toBe('CREATED');
  expect((await clusters.create('a', 'service-task')).intent).toBe('CREATED');
  expect([clusters.state('a').timers.table.size, clusters.definitions('b').length]).toEqual([1, 1]);
});

test('a forced home skips versions and keys, and the former home yields and drops what only it had', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  const force = (clusterId: number) => clusters.run(clusters.fleet('b').forceHome({ clusterId }, {}));
  await clusters.deploy('a', timed('<bpmn:timeCycle>R/PT1H</bpmn:timeCycle>'));
  expect(problemOf(await force(1))).toMatch(/the home, cluster 0 at a:1, works/);
  clusters.cutOff.add('b');
  await clusters.deploy('a', version(1));
  clusters.cutOff.add('a').delete('b');
  const lost = await clusters.deploy('a', version(2));
  expect(problemOf(await clusters.run(clusters.fleet('b').drainCluster({ clusterId: 1 }, {})))).toMatch(/force-home/);
  expect(problemOf(await force(1))).toMatch(/cluster 2 at c:1 has newer deployments/);
  expect(await force(2)).toMatchObject({ list: { epoch: 2, homeId: 2 } });
  expect(await force(2)).toMatchObject({ list: { epoch: 2, homeId: 2 } });
  const [third] = (await clusters.deploy('c', version(3))).value.processesMetadata;
  expect(third?.version).toBe(1002);
  expect(third?.processDefinitionKey).toBeGreaterThan(lost.key + 2 ** 30);
  expect((await clusters.deploy('c', version(4))).value.processesMetadata[0]?.version).toBe(1003);
  clusters.cutOff.clear();
  await clusters.until(() => clusters.state('a', 2).fleet.value?.revision === clusters.state('c').fleet.value?.revision);
  for (const name of 'ab') expect(clusters.definitions(name, 2)).toEqual(clusters.definitions('c'));
  expect(['a', 'b', 'c'].map((name) => clusters.state(name).timers.table.size)).toEqual([0, 0, 1]);
  expect((await clusters.deploy('a', version(5))).rejectionReason).toMatch(/cluster 2 at c:1/);
});

test('two homes that were forced on both sides of a cut become one', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  await clusters.deploy('a', timed('<bpmn:timeCycle>R/PT1H</bpmn:timeCycle>'));
  clusters.kill('a');
  clusters.cutOff.add('b');
  for (const [clusterId, name] of [
    [1, 'b'],
    [2, 'c'],
  ] as const) {
    await clusters.ok(clusters.fleet(name).forceHome({ clusterId }, {}));
    await clusters.deploy(name, version(clusterId));
  }
  clusters.cutOff.clear();
  await clusters.scheduler.runFor(5_000);
  expect(['b', 'c'].map((name) => [clusters.list(name).homeId, clusters.state(name).timers.table.size])).toEqual([
    [2, 0],
    [2, 1],
  ]);
  expect(clusters.definitions('b', 2)).toEqual(clusters.definitions('c'));
});
