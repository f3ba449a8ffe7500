/** A message without a time to live reaches an instance whose wait has begun with a command that was answered before. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { file, message, path, referring, serviceTask, tag } from '../../core/model/testing/bpmn-xml.ts';
import { partitionOfMessage } from '../../core/protocol/partition-of-message.ts';
import { StartHold } from '../../shell/gateway/link/start-hold.ts';
import { SUBSCRIPTION_WAIT_MS_MAX } from '../../shell/partition/replica/leader/subscription-wait.ts';
import { LinkedClusters, model } from './linked-clusters.suite.ts';

const WORK_THEN_WAIT = file(
  [
    tag('bpmn:startEvent', { id: 'start' }),
    serviceTask('work'),
    tag('bpmn:intermediateCatchEvent', { id: 'wait' }, referring('message', 'paid')),
    path('start', 'work', 'wait'),
  ],
  message('paid', 'paid', '=orderId'),
);

const PAID = { name: 'paid', correlationKey: 'k', timeToLive: 0 };
const OF_MESSAGE = partitionOfMessage(PAID.correlationKey, 2);
const OF_INSTANCE = 3 - OF_MESSAGE;

async function distantSites(): Promise<LinkedClusters> {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('message-catch.bpmn'), { resourceName: 'w.bpmn', resource: new TextEncoder().encode(WORK_THEN_WAIT) });
  clusters.linkDelayMs = 100;
  return clusters;
}

function create(clusters: LinkedClusters, name: string, processId = 'message-catch'): Promise<unknown> {
  return clusters.create(name, processId, { orderId: PAID.correlationKey }, OF_INSTANCE);
}

async function waitingLater(clusters: LinkedClusters, name: string): Promise<number> {
  await clusters.scheduler.runFor(3_000);
  return clusters.state(name, OF_INSTANCE).processMessageSubscriptions.table.size;
}

test('after a create, in another cluster', async () => {
  const clusters = await distantSites();
  await create(clusters, 'a');
  await clusters.submit('b', OF_MESSAGE, 'MESSAGE', 'PUBLISH', PAID);
  expect(await waitingLater(clusters, 'a')).toBe(0);
});

test('after the completion of a job, as a correlation', async () => {
  const clusters = await distantSites();
  await create(clusters, 'a', 'process');
  const [[jobKey] = [-1]] = clusters.state('a', OF_INSTANCE).jobs.table.entries();
  expect((await clusters.submit('a', OF_INSTANCE, 'JOB', 'COMPLETE', {}, jobKey)).intent).toBe('COMPLETED');
  expect((await clusters.submit('b', OF_MESSAGE, 'MESSAGE_CORRELATION', 'CORRELATE', PAID)).intent).toBe('CORRELATED');
});

test('between two brokers of one cluster', async () => {
  const clusters = new LinkedClusters();
  const flags = { clusterSize: '2', replicationFactor: '1', contactPoints: ['a0:2', 'a1:2'] };
  await clusters.run(Promise.all([0, 1].map((id) => clusters.open(`a${id}`, { ...flags, nodeId: String(id) }))));
  await clusters.scheduler.runFor(3_000);
  const leader = (id: number): string => (clusters.broker('a0').member.replicas.leading(id) === undefined ? 'a1' : 'a0');
  expect(leader(1)).not.toBe(leader(2));
  await clusters.deploy('a0', model('message-catch.bpmn'));
  clusters.network.faults.delayMs = () => 100;
  await create(clusters, leader(OF_INSTANCE));
  await clusters.submit(leader(OF_MESSAGE), OF_MESSAGE, 'MESSAGE', 'PUBLISH', PAID);
  expect(await waitingLater(clusters, leader(OF_INSTANCE))).toBe(0);
});

test('an instance that is created after the answer to the message does not get it', async () => {
  const clusters = await distantSites();
  await clusters.submit('b', OF_MESSAGE, 'MESSAGE', 'PUBLISH', PAID);
  await create(clusters, 'a');
  expect(await waitingLater(clusters, 'a')).toBe(2);
});

test('a silent cluster delays one answer, and is waited for again when it is back', async () => {
  const clusters = await distantSites();
  const virtualMsOfCreate = async (): Promise<number> => {
    const startMs = clusters.scheduler.elapsedMs();
    await create(clusters, 'a');
    return clusters.scheduler.elapsedMs() - startMs;
  };
  const expired = (): number | undefined => clusters.broker('a').member.replicas.metrics(OF_INSTANCE)['subscriptionWaitsExpired'];
  await create(clusters, 'a');
  expect(expired()).toBeUndefined();
  clusters.kill('b');
  expect(await virtualMsOfCreate()).toBeGreaterThanOrEqual(SUBSCRIPTION_WAIT_MS_MAX);
  expect(await virtualMsOfCreate()).toBeLessThan(clusters.linkDelayMs);
  expect(expired()).toBe(1);
  await clusters.start('b');
  await clusters.until(() => clusters.state('a', OF_INSTANCE).processMessageSubscriptions.unanswered(1) === 0);
  await create(clusters, 'a');
  expect(clusters.state('b', OF_MESSAGE).messageSubscriptions.table.size).toBe(4);
});

test('a cluster that waits for subscriptions after a restore names itself in its report', async () => {
  const clusters = await distantSites();
  const uninformed = async () =>
    (await clusters.ok(clusters.fleet('b').listClusters({ localOnly: true }, {}))).reports[0]?.uninformedClusters;
  expect(await uninformed()).toEqual([]);
  const lacking = vi.spyOn(StartHold.prototype, 'lacksSubscriptions', 'get').mockReturnValue(true);
  onTestFinished(() => lacking.mockRestore());
  expect(await uninformed()).toEqual([1]);
});
