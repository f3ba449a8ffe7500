/** What a fleet must not do a second time after a forced home, a released move, or a restart with other flags. */
import { expect, test } from 'vitest';
import { counterOfKey } from '../../core/protocol/key.ts';
import { status } from '../../core/protocol/status.ts';
import { instanceMove } from '../../core/protocol/values/instance-move.ts';
import { LinkedClusters, model, problemOf, running, spec, timed } from './linked-clusters.suite.ts';

const dueDates = (clusters: LinkedClusters, name: string): number[] =>
  [...clusters.state(name).timers.table.entries()].map(([, { value }]) => value.dueDate);

async function force(clusters: LinkedClusters, name: string, clusterId: number): Promise<void> {
  clusters.kill('a');
  await clusters.ok(clusters.fleet(name).forceHome({ clusterId }, {}));
}

test.each([
  ['a date', (nowMs: number) => `<bpmn:timeDate>${new Date(nowMs + 1_000).toISOString()}</bpmn:timeDate>`, 1, 0],
  ['a finished cycle', () => '<bpmn:timeCycle>R2/PT1S</bpmn:timeCycle>', 2, 0],
  ['a cycle under way', () => '<bpmn:timeCycle>R3/PT2S</bpmn:timeCycle>', 1, 2],
])('a forced home goes on where the former one has stopped: %s', async (_name, timer, before, after) => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', timed(timer(clusters.broker('a').platform.clock.nowMs())));
  await clusters.scheduler.runFor(2_200);
  expect(running(clusters, 'a', 'timed')).toBe(before);
  const due = dueDates(clusters, 'a');
  await force(clusters, 'b', 1);
  expect(dueDates(clusters, 'b')).toEqual(due);
  await clusters.scheduler.runFor(7_000);
  expect(running(clusters, 'b', 'timed')).toBe(after);
});

test('a forced home that was cut off takes the due dates from a cluster that was not', async () => {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  await clusters.deploy('a', timed('<bpmn:timeCycle>R2/PT1S</bpmn:timeCycle>'));
  await clusters.until(() => clusters.state('b').fleet.schedule.length > 0);
  clusters.cutOff.add('b');
  await clusters.scheduler.runFor(2_200);
  clusters.kill('a');
  clusters.cutOff.clear();
  await force(clusters, 'b', 1);
  await clusters.scheduler.runFor(3_000);
  expect(running(clusters, 'b', 'timed')).toBe(0);
});

/** Cluster 2 takes an instance of cluster 1, and is declared lost before its verdict arrives. */
async function brokenMove() {
  const clusters = await LinkedClusters.founded('a', 'b', 'c');
  await clusters.deploy('a', model('service-task.bpmn'));
  const { processInstanceKey } = (await clusters.create('b', 'service-task')).value;
  clusters.unheard.add('c');
  void clusters.broker('b').member.usable.all[1]?.submit({
    valueType: 'INSTANCE_MOVE',
    intent: 'MOVE',
    key: processInstanceKey,
    value: instanceMove.codec.complete({ clusterId: 2, partitionId: 1 }),
  });
  await clusters.until(() => running(clusters, 'c', 'service-task') === 1);
  clusters.cutOff.add('c');
  await clusters.ok(clusters.fleet('a').declareClusterLost({ clusterId: 2 }, {}));
  const reconnect = (): void => {
    clusters.cutOff.clear();
    clusters.unheard.clear();
  };
  const cancelCopy = (problem: string) => {
    expect(problem).toMatch(/cluster 2 at c:1 has copies.*millrace cancel KEY --address c:1.*: \d+$/);
    return clusters.submit('c', 1, 'PROCESS_INSTANCE', 'CANCEL', {}, counterOfKey(BigInt(problem.split(' ').at(-1) ?? '')));
  };
  return { clusters, processInstanceKey, reconnect, cancelCopy };
}

test.each(['at once', 'when the source has left, too'])('the removed target of a move is added only without its copy: %s', async (when) => {
  const { clusters, processInstanceKey, reconnect, cancelCopy } = await brokenMove();
  const fleet = clusters.fleet('a');
  await clusters.ok(fleet.removeCluster({ clusterId: 2, confirmEmpty: false }, {}));
  if (when !== 'at once') {
    await clusters.until(() => clusters.state('b', 2).elements.get(processInstanceKey) !== undefined);
    await clusters.submit('b', 2, 'PROCESS_INSTANCE', 'CANCEL', {}, processInstanceKey);
    await clusters.ok(fleet.drainCluster({ clusterId: 1 }, {}));
    await clusters.ok(fleet.removeCluster({ clusterId: 1, confirmEmpty: false }, {}));
  }
  reconnect();
  await cancelCopy(problemOf(await clusters.run(fleet.addCluster({ cluster: spec('c') }, {}))));
  await clusters.ok(fleet.addCluster({ cluster: spec('c') }, {}));
});

test('a lost target is activated only without the copy of a move that was called off', async () => {
  const { clusters, processInstanceKey, reconnect, cancelCopy } = await brokenMove();
  await clusters.submit('b', 2, 'INSTANCE_MOVE', 'CANCEL', {}, processInstanceKey);
  reconnect();
  await cancelCopy(problemOf(await clusters.run(clusters.fleet('a').activateCluster({ clusterId: 2 }, {}))));
  await clusters.ok(clusters.fleet('a').activateCluster({ clusterId: 2 }, {}));
});

test.each(['called off', 'not released'])('a lost target returns with its instances on disk only, and the move %s', async (move) => {
  const { clusters, processInstanceKey, reconnect, cancelCopy } = await brokenMove();
  if (move === 'called off') await clusters.submit('b', 2, 'INSTANCE_MOVE', 'CANCEL', {}, processInstanceKey);
  await clusters.scheduler.runFor(25_000);
  clusters.keepsCommits = true;
  await clusters.restart('c', {});
  expect(clusters.state('c').elements.table.size).toBe(0);
  reconnect();
  const activate = () => clusters.fleet('a').activateCluster({ clusterId: 2 }, {});
  if (move === 'called off') await cancelCopy(problemOf(await clusters.run(activate())));
  await clusters.ok(activate());
});

test('a lost target keeps the instance of a move that was not released', async () => {
  const { clusters, reconnect } = await brokenMove();
  reconnect();
  await clusters.ok(clusters.fleet('a').activateCluster({ clusterId: 2 }, {}));
  await clusters.until(() => running(clusters, 'b', 'service-task', 2) === 0);
  expect(running(clusters, 'c', 'service-task')).toBe(1);
});

test.each([
  [{ timeZone: 'Asia/Tokyo' }, '--time-zone UTC'],
  [{ multiTenancy: 'on' }, '--multi-tenancy off'],
  [{ clock: 'controlled' }, '--clock system'],
  [{ instanceVariablesMib: '9', instanceElementsMax: '100' }, '--instance-variables-mib 256 --instance-elements-max 250000'],
])('a cluster with %j neither founds nor joins', async (flags, cure) => {
  const clusters = new LinkedClusters();
  await clusters.start('a', { clusterId: '0' });
  await clusters.start('b', { clusterId: '1', ...flags });
  const fleet = clusters.fleet('a');
  const refusal = `restart the brokers of cluster 1 with ${cure}`;
  const founded = await clusters.run(fleet.foundFleet({ clusters: [spec('a'), spec('b')] }, {}));
  expect(founded).toMatchObject({ code: status.ABORTED, problem: expect.stringContaining(refusal) as string });
  await clusters.ok(fleet.foundFleet({ clusters: [spec('a')] }, {}));
  expect(problemOf(await clusters.run(fleet.addCluster({ cluster: spec('b') }, {})))).toContain(refusal);
  await clusters.start('b', { clusterId: '1', timeZone: 'Etc/UTC', instanceVariablesMib: '256' });
  await clusters.ok(fleet.addCluster({ cluster: spec('b') }, {}));
});

test('a member keeps the time zone of its fleet until all have another, and reports each flag that differs', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('service-task.bpmn'));
  await clusters.scheduler.runFor(1_500);
  const restart = async (name: string, flags: Record<string, string>): Promise<string> => {
    await clusters.restart(name, flags);
    await clusters.create(name, 'service-task');
    await clusters.scheduler.runFor(3_000);
    const { reports } = await clusters.ok(clusters.fleet('a').listClusters({ localOnly: false }, {}));
    return reports.flatMap(({ problems }) => problems.map(({ text }) => text)).join();
  };
  const zones = (): string[] => ['a', 'b'].map((name) => clusters.state(name, 2).partition.timeZone);
  expect(await restart('b', { timeZone: 'Asia/Tokyo' })).toMatch(/^cluster 1 has --time-zone Asia\/Tokyo, but keeps UTC/);
  expect(zones()).toEqual(['UTC', 'UTC']);
  expect(await restart('a', { timeZone: 'Asia/Tokyo' })).toBe('');
  expect(zones()).toEqual(['Asia/Tokyo', 'Asia/Tokyo']);
  expect(await restart('b', { multiTenancy: 'on' })).toMatch(/^cluster 1 has --multi-tenancy on, and cluster 0 has --multi-tenancy off/);
});
