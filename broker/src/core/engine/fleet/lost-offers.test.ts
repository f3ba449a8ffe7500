/** Tests what becomes of messages that were offered to a cluster when it is declared lost. */
import { expect, test } from 'vitest';
import { type FleetEntry, pairingIn } from '../../protocol/fleet-list.ts';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';
import { updated } from './list-changes.ts';
import { MessagesLeft } from './messages-left.ts';

const TIME_TO_LIVE_S = 300;

function create(fleet: EngineFleet, clusterId: number): void {
  fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'message-catch', variables: '{"orderId":"k"}' });
}

/** Cluster 0 has offered a message to an instance of cluster 1, and has no answer. `isTaken`: only the answer was lost. */
function lostWithOffer(isTaken: boolean): EngineFleet {
  const fleet = new EngineFleet([1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active' });
  create(fleet, 1);
  fleet.pass(3);
  fleet.network = ({ valueType }) => (isTaken && valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' ? [0] : []);
  fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', timeToLive: TIME_TO_LIVE_S * 1_000 });
  fleet.pass(1);
  fleet.cut.add(1);
  fleet.network = () => [0];
  fleet.change({ 1: 'lost' }, [1]);
  fleet.pass(40);
  return fleet;
}

function activate(fleet: EngineFleet): void {
  fleet.change({ 1: 'active' });
  fleet.cut.clear();
  fleet.pass(40);
}

function takers(fleet: EngineFleet): readonly number[] {
  return fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ clusterId }) => clusterId);
}

function offers(fleet: EngineFleet): number {
  return fleet.engine(0).state.messageSubscriptions.offeredAbroad;
}

test('the instance gets the message when its cluster returns', () => {
  const fleet = lostWithOffer(false);
  expect(takers(fleet)).toEqual([]);
  activate(fleet);
  expect([takers(fleet), offers(fleet)]).toEqual([[1], 0]);
  fleet.checkReplay();
});

test('a message that the lost cluster has taken reaches no second instance, and its offer ends with it', () => {
  const fleet = lostWithOffer(true);
  create(fleet, 0);
  activate(fleet);
  fleet.pass(TIME_TO_LIVE_S);
  expect([takers(fleet), offers(fleet)]).toEqual([[1], 0]);
});

test('an instance that has moved while the cluster with its message was lost gets that message', () => {
  const fleet = new EngineFleet([1, 1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  create(fleet, 0);
  fleet.pass(3);
  fleet.cut.add(1);
  fleet.submit(1, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', timeToLive: TIME_TO_LIVE_S * 1_000 });
  fleet.change({ 1: 'lost' }, [1]);
  fleet.pass(40);
  const [created] = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING');
  fleet.submit(0, 'INSTANCE_MOVE', 'MOVE', { clusterId: 2 }, 1, created?.value.processInstanceKey);
  fleet.pass(40);
  expect(fleet.events('INSTANCE_MOVE', 'ARRIVED')).toHaveLength(1);
  activate(fleet);
  expect(takers(fleet)).toEqual([2]);
  fleet.checkReplay();
});

test.each([
  [1, 2],
  [2, 1],
])('an offer for a moving instance arrives when both its source and its target were lost, and %i returns before %i', (first, second) => {
  const fleet = new EngineFleet([1, 1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  create(fleet, 1);
  fleet.pass(3);
  fleet.cut.add(0);
  const [created] = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING');
  fleet.submit(1, 'INSTANCE_MOVE', 'MOVE', { clusterId: 2 }, 1, created?.value.processInstanceKey);
  fleet.pass(1);
  fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k' });
  fleet.change({ 1: 'lost', 2: 'lost' });
  fleet.pass(3);
  expect([fleet.events('INSTANCE_MOVE', 'ARRIVED').length, offers(fleet)]).toEqual([1, 1]);
  fleet.cut.clear();
  for (const id of [first, second]) {
    fleet.change({ [id]: 'active' });
    fleet.pass(40);
  }
  expect([takers(fleet), offers(fleet)]).toEqual([[2], 0]);
  fleet.checkReplay();
});

test.each([
  { until: 'the move has ended', seconds: 15, end: (fleet: EngineFleet) => fleet.cut.clear() },
  { until: 'the target of the move is lost', seconds: 1, end: (fleet: EngineFleet) => fleet.change({ 2: 'lost' }, [1, 2]) },
  { until: 'it has waited 30 s', seconds: 30, end: () => undefined },
])('a cluster that is back lacks the subscription of a frozen instance until $until', ({ seconds, end }) => {
  const fleet = new EngineFleet([1, 1, 1], ['message-catch']);
  const isBehind = (): boolean => new MessagesLeft(fleet.engine(0)).report(fleet.nowMs).behind.includes(1);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  create(fleet, 0);
  fleet.pass(3);
  fleet.cut.add(2);
  const [created] = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING');
  fleet.submit(0, 'INSTANCE_MOVE', 'MOVE', { clusterId: 2 }, 1, created?.value.processInstanceKey);
  fleet.pass(1);
  expect([fleet.events('INSTANCE_MOVE', 'SEALED').length, isBehind()]).toEqual([1, false]);
  fleet.change({ 1: 'lost' });
  fleet.pass(1);
  fleet.change({ 1: 'active' });
  fleet.pass(3);
  expect(isBehind()).toBe(true);
  end(fleet);
  fleet.pass(seconds);
  expect(isBehind()).toBe(false);
});

test('a pairing that the list of a forced home brings back stays ended until it is renewed, and then the offer arrives', () => {
  const fleet = new EngineFleet([1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active' });
  create(fleet, 1);
  fleet.pass(3);
  const forced = { ...fleet.list, epoch: 2, version: 1_000 };
  fleet.cut.add(1);
  fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', timeToLive: TIME_TO_LIVE_S * 1_000 });
  fleet.change({ 0: 'lost' }, [0]);
  fleet.pass(3);
  fleet.list = forced;
  fleet.cut.clear();
  fleet.change({});
  fleet.pass(40);
  const ended = [0, 1].map((id) => fleet.engine(id).state.fleet.value?.endedPairings.filter(Boolean));
  expect([takers(fleet), offers(fleet), ended]).toEqual([[], 1, [[], [pairingIn(forced, 0, 1)]]]);
  const renew = (entry: FleetEntry) => updated(entry, { ...entry, joinedAt: entry.joinedAt + entry.id }, fleet.list) as FleetEntry;
  fleet.list = { ...fleet.list, clusters: fleet.list.clusters.map(renew) };
  fleet.change({});
  fleet.pass(40);
  expect([takers(fleet), offers(fleet)]).toEqual([[1], 0]);
  fleet.checkReplay();
});

test('such a pairing also stays ended if the former home has removed the cluster, and has begun to add it again', () => {
  const fleet = new EngineFleet([1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active' });
  const forced = { ...fleet.list, epoch: 2, version: 1_000 };
  for (const state of ['lost', 'removed'] as const) fleet.change({ 1: state }, [1]);
  const add = (entry: FleetEntry): FleetEntry => ({ ...entry, identity: '', state: 'joining', joinedAt: fleet.list.version + 1 });
  fleet.list = { ...fleet.list, clusters: [...fleet.list.clusters, ...forced.clusters.slice(1).map(add)] };
  fleet.change({}, [1]);
  fleet.pass(3);
  fleet.list = forced;
  fleet.change({});
  expect(fleet.engine(0).state.fleet.value?.endedPairings.filter(Boolean)).toEqual([pairingIn(forced, 0, 1)]);
});

test('a cluster with a pairing that has ended only there takes no instance, whose subscription it could never close', () => {
  const fleet = new EngineFleet([1, 1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  create(fleet, 1);
  fleet.pass(3);
  const forced = { ...fleet.list, epoch: 2, version: 1_000 };
  fleet.change({ 2: 'lost' }, [1, 2]);
  fleet.pass(3);
  fleet.list = forced;
  fleet.change({});
  fleet.pass(3);
  const [created] = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING');
  fleet.submit(1, 'INSTANCE_MOVE', 'MOVE', { clusterId: 0 }, 1, created?.value.processInstanceKey);
  fleet.pass(40);
  expect(fleet.events('INSTANCE_MOVE', 'REFUSED').map(({ value }) => value.reason)).toEqual([expect.stringContaining('is changing')]);
});

test.each([
  { lacks: 1, outcome: /lacks deployments/ },
  { lacks: 0, outcome: /none found/ },
])('a cluster that is active as soon as it is back takes no creates while it lacks deployments: $lacks', ({ lacks, outcome }) => {
  const fleet = lostWithOffer(false);
  fleet.change({ 1: 'active' }, [1]);
  const knownRevision = (fleet.engine(1).state.fleet.value?.revision ?? 0) + lacks;
  fleet.submit(1, 'FLEET', 'ADOPT', { list: fleet.list, knownRevision });
  expect(fleet.submit(1, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'newer' })?.rejectionReason).toMatch(outcome);
});

test('the offer ends when the lost cluster is removed', () => {
  const fleet = lostWithOffer(false);
  expect(offers(fleet)).toBe(1);
  fleet.change({ 1: 'removed' }, [1]);
  fleet.pass(60);
  expect(offers(fleet)).toBe(0);
});

test('after the return, the offer does not delay a drain', () => {
  const fleet = lostWithOffer(true);
  activate(fleet);
  expect(offers(fleet)).toBe(1);
  fleet.change({ 0: 'draining' });
  fleet.pass(60);
  expect(offers(fleet)).toBe(0);
});
