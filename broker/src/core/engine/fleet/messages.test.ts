/** Tests subscriptions and signals over several clusters, on a network that loses, repeats and delays. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import { UNANSWERED_MAX } from '../state/linked-clusters.ts';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';
import { MessagesLeft } from './messages-left.ts';

const DAY_MS = 86_400_000;
/** Arrives, is lost, arrives twice, late, or again after all is over. */
const FATES = [[0], [], [0, 0], [3], [0, 70]];

function fleetOf(partitionCounts: readonly number[], models = ['message-catch']): EngineFleet {
  const fleet = new EngineFleet(partitionCounts, models);
  fleet.change(Object.fromEntries(partitionCounts.map((_count, id) => [id, 'active'])));
  fleet.pass(3);
  return fleet;
}

/** Returns the counter of the instance. */
function create(fleet: EngineFleet, clusterId: number, orderId: string, bpmnProcessId = 'message-catch', partitionId = 1): number {
  const variables = JSON.stringify({ orderId });
  const answer = fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId, variables }, partitionId);
  return answer?.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.value.processInstanceKey : -1;
}

function publish(fleet: EngineFleet, clusterId: number, correlationKey: string, timeToLive = DAY_MS, name = 'paid'): void {
  expect(fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', { name, correlationKey, timeToLive })?.intent).toBe('PUBLISHED');
}

function taken(fleet: EngineFleet): readonly bigint[] {
  return fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ value }) => value.messageKey);
}

function subscriptionRows(fleet: EngineFleet): number {
  const states = [...fleet.engines.values()].map(({ state }) => state);
  return states.reduce((sum, state) => sum + state.messageSubscriptions.table.size + state.processMessageSubscriptions.table.size, 0);
}

function behind(fleet: EngineFleet, clusterId: number): readonly number[] {
  return new MessagesLeft(fleet.engine(clusterId)).report(fleet.nowMs).behind;
}

test('each message reaches one instance, and each instance gets one, whatever the network does', async () => {
  const cluster = fc.integer({ min: 0, max: 2 });
  const step = fc.record({ kind: fc.constantFrom('create', 'publish', 'cancel', 'wait'), cluster, key: fc.constantFrom('a', 'b') });
  const fates = fc.array(fc.constantFrom(...FATES), { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 4, maxLength: 16 }), fates, (steps, drawn) => {
      const fleet = fleetOf([2, 1, 2]);
      let sent = 0;
      fleet.network = () => drawn[sent++] ?? [0];
      const created = new Map<number, number>();
      for (const { kind, cluster: id, key } of steps) {
        if (kind === 'create') created.set(id, create(fleet, id, key));
        if (kind === 'publish') publish(fleet, id, key);
        if (kind === 'cancel') fleet.submit(id, 'PROCESS_INSTANCE', 'CANCEL', {}, 1, created.get(id));
        if (kind === 'wait') fleet.pass(1);
      }
      fleet.pass(1_500);
      expect(new Set(taken(fleet)).size).toBe(taken(fleet).length);
      const waiting = [...fleet.engines.values()].flatMap(({ state }) => [...state.processMessageSubscriptions.table.entries()]);
      for (const key of ['a', 'b']) {
        const correlated = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').filter(({ value }) => value.correlationKey === key);
        const published = steps.filter((one) => one.kind === 'publish' && one.key === key);
        if (waiting.some(([, { value }]) => value.correlationKey === key)) expect(correlated).toHaveLength(published.length);
      }
      expect(fleet.events('PROCESS_EVENT', 'TRIGGERED')).toHaveLength(taken(fleet).length);
      expect(subscriptionRows(fleet)).toBe(2 * waiting.length);
      fleet.checkReplay();
    }),
    { numRuns: 12 },
  );
});

test('an element takes the first of two offers, and the other message goes to the next instance', () => {
  const fleet = fleetOf([1, 1, 1]);
  create(fleet, 0, 'k');
  fleet.deliver();
  publish(fleet, 1, 'k');
  publish(fleet, 2, 'k');
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(1);
  expect(subscriptionRows(fleet)).toBe(0);
  create(fleet, 1, 'k');
  fleet.deliver();
  expect(new Set(taken(fleet)).size).toBe(2);
});

test('a non-interrupting event takes the messages of all clusters', () => {
  const fleet = fleetOf([1, 2], ['message-boundary-non-interrupting']);
  create(fleet, 1, 'k', 'message-boundary-non-interrupting');
  fleet.network = () => [0, 0];
  for (const clusterId of [0, 1, 0, 0, 1]) publish(fleet, clusterId, 'k', DAY_MS, 'news');
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(5);
  expect(new Set(taken(fleet)).size).toBe(5);
});

test('a migrated instance waits in all clusters as its new process', () => {
  const xml = readFileSync(new URL('../../../../../test/models/message-catch.bpmn', import.meta.url), 'utf8');
  const fleet = fleetOf([1, 2], ['message-catch', xml.replace('id="message-catch"', 'id="target"')]);
  const processInstanceKey = create(fleet, 0, 'k');
  fleet.deliver();
  const targetProcessDefinitionKey = fleet.engine(0).state.definitions.latest('<default>', 'target')?.value.processDefinitionKey ?? -1;
  const migration = {
    processInstanceKey,
    targetProcessDefinitionKey,
    mappingInstructions: [{ sourceElementId: 'wait', targetElementId: 'wait' }],
  };
  expect(fleet.submit(0, 'PROCESS_INSTANCE_MIGRATION', 'MIGRATE', migration, 1, processInstanceKey)?.rejectionReason).toBe('');
  create(fleet, 1, 'k');
  fleet.deliver();
  publish(fleet, 1, 'k', 0);
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(2);
  expect(subscriptionRows(fleet)).toBe(0);
});

test.each([2, 4, 8])('with %i clusters, a wait costs four commands over the link for each other cluster', (count) => {
  const fleet = fleetOf(Array<number>(count).fill(1));
  let sent = 0;
  fleet.network = () => {
    sent++;
    return [0];
  };
  create(fleet, 0, 'k');
  fleet.deliver();
  publish(fleet, 1, 'k', 0);
  fleet.pass(60);
  expect([taken(fleet).length, sent]).toEqual([1, 4 * (count - 1)]);
});

test('a correlation in one cluster is answered with the instance of another', () => {
  const fleet = fleetOf([1, 1]);
  const instance = create(fleet, 1, 'k');
  fleet.deliver();
  fleet.submit(0, 'MESSAGE_CORRELATION', 'CORRELATE', { name: 'paid', correlationKey: 'k' });
  fleet.deliver();
  expect(fleet.answers.at(-1)).toMatchObject({ intent: 'CORRELATED', value: { processInstanceKey: (65n << 51n) + BigInt(instance) } });
});

test('a silent cluster gets a bounded number of requests, and on its return all subscriptions that are open', () => {
  const fleet = fleetOf([1, 1]);
  fleet.cut.add(1);
  const count = UNANSWERED_MAX + 600;
  for (let index = 0; index < count; index++) create(fleet, 0, `k${index}`);
  publish(fleet, 0, `k${count - 1}`, 0);
  fleet.pass(3);
  expect(taken(fleet)).toHaveLength(1);
  expect(fleet.engine(0).state.processMessageSubscriptions.table.size).toBe(count - 1 + UNANSWERED_MAX);
  expect(behind(fleet, 0)).toEqual([1]);
  fleet.cut.clear();
  fleet.pass(5);
  expect(behind(fleet, 0)).toEqual([]);
  expect(fleet.engine(1).state.messageSubscriptions.table.size).toBe(count - 1);
  publish(fleet, 1, `k${count - 2}`, 0);
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(2);
});

test('instances that waited before the fleet existed subscribe in a cluster that learns of it late', () => {
  const fleet = new EngineFleet([1, 2], ['message-catch']);
  create(fleet, 0, 'k');
  fleet.change({ 0: 'active', 1: 'joining' }, [1]);
  expect(behind(fleet, 0)).toEqual([1]);
  fleet.pass(1);
  expect(behind(fleet, 0)).toEqual([1]);
  fleet.tell(1);
  fleet.pass(3);
  expect(behind(fleet, 0)).toEqual([]);
  publish(fleet, 1, 'k', 0);
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(1);
});

test.each(['lost', 'removed'] as const)(
  'a %s cluster leaves no rows and no repeats after its removal, and another one can have its id',
  (state) => {
    const fleet = fleetOf([1, 1], ['message-catch', 'signal-start']);
    const signalTwice = (): void => {
      for (const clusterId of [0, 1]) fleet.submit(clusterId, 'SIGNAL', 'BROADCAST', { signalName: 'begin' });
    };
    for (const key of ['done', 'offered', 'other']) create(fleet, 1, key);
    create(fleet, 0, 'stays');
    publish(fleet, 0, 'done', 0);
    signalTwice();
    fleet.deliver();
    fleet.cut.add(1);
    publish(fleet, 0, 'offered', 0);
    create(fleet, 0, 'late');
    signalTwice();
    fleet.change({ 1: state }, [1]);
    fleet.pass(1);
    const survivor = fleet.engine(0);
    const { settledSubscriptions, fleetDeliveries, linkedClusters, messageSubscriptions, processMessageSubscriptions } = survivor.state;
    const tables = [
      settledSubscriptions.table,
      settledSubscriptions.firstUnacknowledged,
      fleetDeliveries.table,
      fleetDeliveries.received.table,
    ];
    const sizes = (): number[] => [...tables, linkedClusters.table].map(({ size }) => size);
    if (state === 'lost') {
      // It may return, so its signal is kept, and what it has sent is remembered.
      expect(sizes()).toEqual([0, 0, 1, 1, 0]);
      fleet.change({ 1: 'removed' }, [1]);
      fleet.pass(1);
    }
    expect(sizes()).toEqual([0, 0, 0, 0, 0]);
    expect([messageSubscriptions.table.size, processMessageSubscriptions.table.size]).toEqual([2, 2]);
    expect(survivor.nextDueAtMs()).toBeUndefined();
    fleet.checkReplay();

    fleet.begin(1, 1);
    fleet.cut.clear();
    fleet.change({ 1: 'active' });
    fleet.pass(3);
    create(fleet, 1, 'new');
    publish(fleet, 0, 'new');
    publish(fleet, 1, 'stays');
    fleet.deliver();
    expect(
      fleet
        .events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED')
        .map(({ value }) => value.correlationKey)
        .slice(-2)
        .sort(),
    ).toEqual(['new', 'stays']);
  },
);

test('a lost cluster that comes back with its data subscribes anew, although it learns of both changes late', () => {
  const fleet = fleetOf([1, 1]);
  create(fleet, 0, 'here');
  create(fleet, 1, 'there');
  fleet.deliver();
  fleet.change({ 1: 'lost' }, [1]);
  fleet.pass(1);
  fleet.change({ 1: 'active' }, [1]);
  fleet.pass(1);
  fleet.tell(1);
  fleet.pass(10);
  publish(fleet, 1, 'here', 0);
  publish(fleet, 0, 'there', 0);
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(2);
  expect(subscriptionRows(fleet)).toBe(0);
});

test('subscriptions follow their keys when another cluster adds partitions, although the list has the old number', () => {
  const fleet = fleetOf([1, 1]);
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  expect(new Set(keys.map((key) => partitionOfMessage(key, 3))).size).toBe(3);
  for (const key of keys.slice(0, 3)) create(fleet, 0, key);
  fleet.submit(1, 'PARTITION_ADDITION', 'ADD', { partitionCount: 3 });
  fleet.pass(5);
  for (const key of keys.slice(3)) create(fleet, 0, key);
  create(fleet, 1, 'new', 'message-catch', 3);
  fleet.pass(1);
  for (const key of keys) publish(fleet, 1, key, 0);
  publish(fleet, 0, 'new', 0);
  fleet.pass(1);
  expect(taken(fleet)).toHaveLength(7);
  expect(subscriptionRows(fleet)).toBe(0);
});

test('a message that a draining cluster has buffered reaches an instance that begins later elsewhere', () => {
  const fleet = fleetOf([1, 1]);
  publish(fleet, 0, 'k');
  fleet.change({ 0: 'draining' });
  create(fleet, 1, 'k');
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(1);
});

test('a signal reaches each cluster once and starts one instance, also after a silence of hours', () => {
  const fleet = fleetOf([2, 2, 1], ['signal-catch', 'signal-start', 'signal-throw']);
  create(fleet, 1, '', 'signal-catch', 2);
  create(fleet, 2, '', 'signal-catch');
  fleet.network = (command, from) => (command.intent === 'ACKNOWLEDGE' && from === 1 ? [] : [0, 1]);
  fleet.cut.add(2);
  fleet.submit(0, 'SIGNAL', 'BROADCAST', { signalName: 'begin' }, 2);
  create(fleet, 0, '', 'signal-throw');
  fleet.pass(2 * 3_600);
  fleet.network = () => [0];
  fleet.cut.clear();
  fleet.pass(300);
  expect(fleet.events('SIGNAL', 'BROADCASTED')).toHaveLength(3 * 5);
  const triggered = fleet.events('PROCESS_EVENT', 'TRIGGERING').map(({ clusterId, value }) => `${clusterId} ${value.targetElementId}`);
  expect(triggered.sort()).toEqual(['0 start', '1 wait', '2 wait']);
  expect([...fleet.engines.values()].map((engine) => engine.nextDueAtMs())).toEqual(Array(5).fill(undefined));
});

test('the signal of a draining cluster starts its instance in an active one', () => {
  const fleet = fleetOf([1, 1, 1], ['signal-start']);
  fleet.change({ 0: 'draining' });
  fleet.submit(0, 'SIGNAL', 'BROADCAST', { signalName: 'begin' });
  const { owed } = new MessagesLeft(fleet.engine(0)).report(fleet.nowMs);
  fleet.deliver();
  expect(owed).toHaveLength(1);
  expect(fleet.events('PROCESS_EVENT', 'TRIGGERING').map(({ clusterId }) => clusterId)).toEqual(owed);
});

test('few of many signals are repeated to a silent cluster, and all arrive', () => {
  const fleet = fleetOf([1, 1], []);
  fleet.cut.add(1);
  for (let count = 0; count < 300; count++) fleet.submit(0, 'SIGNAL', 'BROADCAST', { signalName: String(count) });
  fleet.pass(2);
  expect(fleet.events('FLEET_DELIVERY', 'SENDING')).toHaveLength(200);
  fleet.cut.clear();
  fleet.pass(4);
  const arrived = fleet.events('SIGNAL', 'BROADCASTED').filter(({ clusterId }) => clusterId === 1);
  expect(arrived.map(({ value }) => Number(value.signalName))).toEqual([...Array(300).keys()]);
});

const LATE_CATCH = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="n">
  <process id="late" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="pause"/>
    <intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>PT1M</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <sequenceFlow id="b" sourceRef="pause" targetRef="wait"/><receiveTask id="wait" messageRef="paid"/>
  </process>
  <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey="=orderId"/></extensionElements></message>
</definitions>`;

test.each([false, true])('an early message waits for the open instances of another cluster only; its own is drained: %s', (isDrained) => {
  const fleet = fleetOf([1, 1], [LATE_CATCH]);
  create(fleet, 1, 'open', 'late');
  fleet.pass(1);
  for (const correlationKey of ['open', 'younger']) fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey, openAt: 0 });
  fleet.pass(1);
  create(fleet, 1, 'younger', 'late');
  if (isDrained) {
    fleet.change({ 0: 'draining' });
    for (let round = 0; round < 3; round++, fleet.pass(1)) fleet.submit(0, 'FLEET_DELIVERY', 'MOVE_BUFFER', {});
    expect([0, 1].map((id) => fleet.engine(id).state.messages.table.size)).toEqual([0, 2]);
  }
  fleet.pass(70);
  expect(fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ value }) => value.correlationKey)).toEqual(['open']);
});
