/** Tests that the buffered messages of a draining cluster move, on a network that loses, repeats and delays. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';

const DAY_MS = 86_400_000;
const FATES = [[0], [], [0, 0], [3], [0, 70]];

function fleetWith(messageIds: readonly string[]): EngineFleet {
  const fleet = new EngineFleet([1, 2], ['message-catch']);
  fleet.change({ 0: 'active', 1: 'active' });
  fleet.pass(3);
  for (const messageId of messageIds) publish(fleet, 0, messageId);
  fleet.change({ 0: 'draining' });
  return fleet;
}

const publish = (fleet: EngineFleet, clusterId: number, messageId: string) =>
  fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', {
    name: 'paid',
    correlationKey: '@0:a',
    messageId,
    timeToLive: DAY_MS,
    variables: JSON.stringify({ messageId }),
  })?.rejectionType;
const create = (fleet: EngineFleet) =>
  fleet.submit(1, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'message-catch', variables: '{"orderId":"@0:a"}' });
const move = (fleet: EngineFleet) => fleet.submit(0, 'FLEET_DELIVERY', 'MOVE_BUFFER', {})?.rejectionType;
const taken = (fleet: EngineFleet): string[] =>
  fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ value }) => JSON.parse(value.variables).messageId);

test('messages keep their order, their deadline and their id, and no process gets one again', () => {
  const fleet = fleetWith(['1', '2', '3']);
  create(fleet);
  fleet.pass(10);
  expect(move(fleet)).toBe('NULL_VAL');
  expect(publish(fleet, 0, '2')).toBe('ALREADY_EXISTS');
  fleet.deliver();
  expect([move(fleet), fleet.engine(0).state.messages.table.size, publish(fleet, 1, '2')]).toEqual(['NOT_FOUND', 0, 'ALREADY_EXISTS']);
  expect(new Set(fleet.events('MESSAGE', 'PUBLISHED').map(({ value }) => value.deadline)).size).toBe(1);
  for (let count = 0; count < 3; count++) create(fleet);
  fleet.pass(10);
  expect(taken(fleet)).toEqual(['1', '2', '3']);
  fleet.change({ 0: 'active' });
  expect(move(fleet)).toBe('INVALID_STATE');
});

test('each message reaches one instance, whatever the network does, and also if the drain ends', async () => {
  const steps = fc.array(fc.constantFrom('create', 'cancel', 'move', 'wait', 'active', 'draining'), { maxLength: 14, size: 'max' });
  await fc.assert(
    fc.property(steps, fc.array(fc.constantFrom(...FATES), { maxLength: 40, size: 'max' }), (drawn, fates) => {
      const fleet = fleetWith(['1', '2', '']);
      let sent = 0;
      fleet.network = (_command, from, to) => (from === to ? undefined : fates[sent++]) ?? [0];
      for (const step of drawn) {
        const newest = fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED').at(-1)?.value.processInstanceKey;
        if (step === 'create') create(fleet);
        else if (step === 'cancel') fleet.submit(1, 'PROCESS_INSTANCE', 'CANCEL', {}, 1, newest);
        else if (step === 'move') move(fleet);
        else if (step === 'wait') fleet.pass(1);
        else fleet.change({ 0: step });
      }
      for (let count = 0; count < 4; count++) create(fleet);
      fleet.pass(600);
      expect(taken(fleet).sort()).toEqual(['', '1', '2']);
      fleet.checkReplay();
    }),
    { numRuns: 40 },
  );
});
