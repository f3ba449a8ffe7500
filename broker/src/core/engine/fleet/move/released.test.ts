/** An instance whose move is released gets its messages, whichever of its subscriptions the target has taken over. */
import { expect, test } from 'vitest';
import { EngineFleet, type Network } from '../../testing/engine-fleet.suite.ts';

const NO_VERDICT: Network = ({ valueType }, from) => (valueType === 'INSTANCE_MOVE' && from === 1 ? [] : [0]);
const NO_IMPORT: Network = ({ valueType }) => (valueType === 'INSTANCE_MOVE' ? [] : [0]);

function frozenInstance(network: Network): EngineFleet {
  const fleet = new EngineFleet([1, 1, 1], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  fleet.pass(1);
  fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'message-catch', variables: '{"orderId":"k"}' });
  fleet.pass(1);
  const key = fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATED')[0]?.value.processInstanceKey;
  fleet.network = (command, from, to) => (from === to ? [0] : network(command, from, to));
  fleet.submit(0, 'INSTANCE_MOVE', 'MOVE', { clusterId: 1 }, 1, key);
  fleet.pass(2);
  expect(fleet.events('INSTANCE_MOVE', 'SEALED')).toHaveLength(1);
  return fleet;
}

function release(fleet: EngineFleet): void {
  fleet.cut.add(1);
  for (const state of ['lost', 'removed'] as const) fleet.change({ 1: state }, [1]);
  fleet.pass(60);
}

function publish(fleet: EngineFleet, clusterId: number): void {
  fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k' });
  fleet.pass(1);
}

function expectTakenOnce(fleet: EngineFleet): void {
  expect(fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ clusterId }) => clusterId)).toEqual([0]);
  for (const { state } of [fleet.engine(0), fleet.engine(2)])
    expect([state.messageSubscriptions.table.size, state.processMessageSubscriptions.table.size]).toEqual([0, 0]);
  fleet.checkReplay();
}

test.each([0, 2])('a later message in cluster %i, where the target had readdressed the subscription', (clusterId) => {
  const fleet = frozenInstance(NO_VERDICT);
  expect(fleet.events('INSTANCE_MOVE', 'ARRIVED')).toHaveLength(1);
  release(fleet);
  publish(fleet, clusterId);
  expectTakenOnce(fleet);
});

test.each([0, 2])('a message that cluster %i has offered to the frozen instance', (clusterId) => {
  const fleet = frozenInstance(NO_IMPORT);
  publish(fleet, clusterId);
  release(fleet);
  expectTakenOnce(fleet);
});
