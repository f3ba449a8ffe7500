/** Tests what becomes of signals, and of messages without a time to live, when their cluster is busy, declared lost or rolled back. */
import { expect, test } from 'vitest';
import { file, message, path, referring, serviceTask, tag } from '../../model/testing/bpmn-xml.ts';
import { wireKey } from '../../protocol/key.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import { ownerOf } from '../../protocol/routing-key-owner.ts';
import { timeline } from '../../protocol/values/timeline.ts';
import { REOPENING_UNREPORTED_MS } from '../routing/claims.ts';
import { KEPT_SIGNALS_MAX } from '../routing/fleet-deliveries.ts';
import { EngineFleet, type Network } from '../testing/engine-fleet.suite.ts';
import { MessagesLeft } from './messages-left.ts';
import { RESUBSCRIBE_MS_MAX } from './unresolved-offers.ts';

const STREAM = 'message-boundary-non-interrupting';
const waitFor = (id: string) => tag('bpmn:intermediateCatchEvent', { id }, referring('message', 'paid'));
const WAIT_WORK_WAIT = file(
  [
    tag('bpmn:startEvent', { id: 'start' }),
    waitFor('first'),
    serviceTask('work'),
    waitFor('second'),
    path('start', 'first', 'work', 'second'),
  ],
  message('paid', 'paid', '=orderId'),
);
const ALL_ARRIVE: Network = () => [0];
/** As while cluster 1 waits for its archive. */
const UNANSWERED: Network = (_command, from, to) => (from === 1 && to === 0 ? [] : [0]);

function twoClusters(): EngineFleet {
  const fleet = new EngineFleet([1, 1], ['message-catch', 'message-catch-twice', 'signal-catch', 'message-start', STREAM, WAIT_WORK_WAIT]);
  fleet.change({ 0: 'active', 1: 'active' });
  fleet.pass(1);
  return fleet;
}

function create(fleet: EngineFleet, clusterId: number, bpmnProcessId: string): void {
  fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId, variables: '{"orderId":"k"}' });
  fleet.deliver();
}

function broadcast(fleet: EngineFleet, n: number, clusterId = 0): void {
  fleet.submit(clusterId, 'SIGNAL', 'BROADCAST', { signalName: 'alarm', variables: `{"n":${n}}` });
  fleet.deliver();
}

function publish(fleet: EngineFleet, name: string, n: number, timeToLive = 0): void {
  fleet.submit(0, 'MESSAGE', 'PUBLISH', { name, correlationKey: 'k', variables: `{"n":${n}}`, timeToLive });
  fleet.deliver();
}

function lose(fleet: EngineFleet): void {
  fleet.cut.add(1);
  fleet.change({ 1: 'lost' }, [1]);
  fleet.pass(40);
}

function mend(fleet: EngineFleet, change = (): void => fleet.change({ 1: 'active' })): void {
  fleet.network = ALL_ARRIVE;
  fleet.cut.clear();
  change();
  fleet.pass(40);
}

function numbersIn(events: readonly { clusterId: number; value: { variables: string } }[], id: number): readonly number[] {
  return events.filter(({ clusterId }) => clusterId === id).map(({ value }) => JSON.parse(value.variables).n);
}

const signalsIn = (fleet: EngineFleet, id: number) => numbersIn(fleet.events('SIGNAL', 'BROADCASTED'), id);
const takenIn = (fleet: EngineFleet, id: number) => numbersIn(fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED'), id);
const deliveriesOf = (fleet: EngineFleet, id: number) => fleet.engine(id).state.fleetDeliveries.table.size;

test('a signal arrives whose pairing has ended before the rows of the one before it were deleted', () => {
  const fleet = twoClusters();
  for (const state of ['lost', 'active'] as const) fleet.change({ 1: state });
  broadcast(fleet, 1);
  fleet.change({ 1: 'lost' });
  mend(fleet);
  expect([signalsIn(fleet, 1), deliveriesOf(fleet, 0)]).toEqual([[1], 0]);
});

test('a cluster that was declared lost gets each signal once: unacknowledged ones, waiting ones and later ones', () => {
  const fleet = twoClusters();
  fleet.network = UNANSWERED;
  broadcast(fleet, 0);
  fleet.cut.add(1);
  for (let n = 1; n < 150; n++) broadcast(fleet, n);
  lose(fleet);
  broadcast(fleet, 150);
  expect(new MessagesLeft(fleet.engine(0)).report(fleet.nowMs).deliveries).toBe(0);
  mend(fleet);
  expect(signalsIn(fleet, 1).toSorted((a, b) => a - b)).toEqual(Array.from({ length: 151 }, (_, n) => n));
  expect(deliveriesOf(fleet, 0)).toBe(0);
  fleet.checkReplay();
});

test('its own signals reach the others', () => {
  const fleet = twoClusters();
  lose(fleet);
  broadcast(fleet, 1, 1);
  fleet.tell(1);
  fleet.pass(1);
  broadcast(fleet, 2, 1);
  mend(fleet);
  expect(signalsIn(fleet, 0)).toEqual([1, 2]);
});

test('only the newest signals are kept, and the removal leaves nothing of the cluster', () => {
  const fleet = twoClusters();
  broadcast(fleet, 0, 1);
  lose(fleet);
  for (let n = 0; n <= KEPT_SIGNALS_MAX; n++) broadcast(fleet, n);
  const { table, received } = fleet.engine(0).state.fleetDeliveries;
  const oldest = Math.min(...[...table.entries()].map(([, { value }]) => JSON.parse(value.variables).n));
  expect([table.size, oldest, received.knowsCluster(1)]).toEqual([KEPT_SIGNALS_MAX, 1, true]);
  fleet.change({ 1: 'removed' }, [1]);
  fleet.pass(1);
  expect([table.size, received.knowsCluster(1)]).toEqual([0, false]);
});

test('a tenant whose signals fill the queue for a silent cluster leaves the others a share', () => {
  const fleet = twoClusters();
  fleet.cut.add(1);
  for (const [tenantId, max] of Object.entries({ south: 100_000, north: 1_000 })) {
    fleet.engine(0).state.fleetDeliveries.pending.add(tenantId, max - 1);
    const outcome = () => fleet.submit(0, 'SIGNAL', 'BROADCAST', { signalName: 'alarm', tenantId })?.recordType;
    expect([outcome(), outcome()]).toEqual(['EVENT', 'COMMAND_REJECTION']);
  }
});

test('a message without a time to live reaches its instance after the return, and no newer one', () => {
  const fleet = twoClusters();
  create(fleet, 1, 'message-catch');
  fleet.cut.add(1);
  publish(fleet, 'paid', 1);
  lose(fleet);
  create(fleet, 0, 'message-catch');
  fleet.pass((2 * RESUBSCRIBE_MS_MAX) / 1_000);
  mend(fleet);
  expect([takenIn(fleet, 0), takenIn(fleet, 1)]).toEqual([[], [1]]);
  fleet.checkReplay();
});

test.each([0, 3_600_000])('a message with a time to live of %i ms that a rolled-back cluster had taken comes again', (timeToLive) => {
  const fleet = twoClusters();
  create(fleet, 1, 'message-catch');
  const rollBack = fleet.backUp(1);
  fleet.network = UNANSWERED;
  publish(fleet, 'paid', 1, timeToLive);
  expect(takenIn(fleet, 1)).toEqual([1]);
  mend(fleet, rollBack);
  expect([takenIn(fleet, 1), fleet.engine(0).state.messageSubscriptions.offeredAbroad]).toEqual([[1], 0]);
  fleet.checkReplay();
});

/** How far the keys and the timeline of a restored cluster go ahead. */
const JUMP = 1_000_000;

/** Returns a function that rolls cluster 1 back to its present state, with the jump of a forced promotion. */
function cutHere(fleet: EngineFleet): () => void {
  const rollBack = fleet.backUp(1, JUMP);
  const value = timeline.codec.complete({ cutKey: fleet.engine(1).state.partition.lastKey });
  return () => {
    rollBack();
    // Without a new position, the cluster needs no activation.
    for (const intent of ['RESTORED', 'RESUMED'])
      fleet.engine(1).replay({
        ...fleet.records[0]?.record,
        recordType: 'EVENT',
        valueType: 'TIMELINE',
        intent,
        key: JUMP,
        position: 0,
        value,
      } as AnyRecord);
  };
}

test('a message for a wait that began in the lost seconds reaches that instance when it waits again, and no other one', () => {
  const fleet = twoClusters();
  const endFirstWait = () => fleet.submit(1, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', variables: '{"n":1}' });
  create(fleet, 1, 'message-catch-twice');
  const rollBack = cutHere(fleet);
  endFirstWait();
  fleet.pass(1);
  fleet.cut.add(1);
  publish(fleet, 'paid', 2);
  mend(fleet, rollBack);
  const reopened = fleet.events('MESSAGE_SUBSCRIPTION', 'CREATED').at(-1)?.value;
  const other = { processInstanceKey: wireKey(65, 1), elementInstanceKey: wireKey(65, 2 * JUMP), subscriptionKey: wireKey(65, 3 * JUMP) };
  fleet.submit(0, 'MESSAGE_SUBSCRIPTION', 'CREATE', { ...reopened, ...other, formerElementKey: wireKey(65, 2) });
  fleet.pass(1);
  endFirstWait();
  fleet.pass(1);
  expect([takenIn(fleet, 1), fleet.engine(0).state.messageSubscriptions.offeredAbroad]).toEqual([[1, 2], 0]);
});

test('a message that was taken before the cut does not end the wait that followed it', () => {
  const fleet = twoClusters();
  create(fleet, 1, 'message-catch-twice');
  fleet.network = UNANSWERED;
  publish(fleet, 'paid', 1);
  mend(fleet, cutHere(fleet));
  expect(takenIn(fleet, 1)).toEqual([1]);
});

test('a message without a time to live that was taken before the cut does not end a wait that begins after the promotion', () => {
  const fleet = twoClusters();
  create(fleet, 1, 'process');
  fleet.network = UNANSWERED;
  publish(fleet, 'paid', 1);
  mend(fleet, cutHere(fleet));
  const [[jobKey] = []] = fleet.engine(1).state.jobs.table.entries();
  fleet.submit(1, 'JOB', 'COMPLETE', {}, 1, jobKey);
  fleet.pass(1);
  publish(fleet, 'paid', 2);
  expect(takenIn(fleet, 1)).toEqual([1, 2]);
});

test.each([
  { isBackedUp: true, taken: [1] },
  { isBackedUp: false, taken: [] },
])('a draining cluster keeps an offer for a rolled-back one, within a limit: instance backed up $isBackedUp', ({ isBackedUp, taken }) => {
  const fleet = twoClusters();
  if (isBackedUp) create(fleet, 1, 'message-catch');
  const rollBack = fleet.backUp(1);
  if (!isBackedUp) create(fleet, 1, 'message-catch');
  fleet.network = UNANSWERED;
  publish(fleet, 'paid', 1);
  fleet.change({ 0: 'draining' });
  rollBack();
  fleet.pass(40);
  mend(fleet, () => undefined);
  fleet.pass(RESUBSCRIBE_MS_MAX / 1_000);
  expect([takenIn(fleet, 1), fleet.engine(0).state.messageSubscriptions.offeredAbroad]).toEqual([taken, 0]);
  fleet.checkReplay();
});

/** Adds partitions to cluster 0, so that the correlation key goes to another one. */
function movesKey(fleet: EngineFleet): void {
  const partitionCount = [2, 3, 4, 5].find((count) => partitionOfMessage('k', count) > 1) ?? 1;
  fleet.submit(0, 'PARTITION_ADDITION', 'ADD', { partitionCount });
  fleet.pass(40);
}

const offersOf = (fleet: EngineFleet) => [...fleet.engines.values()].map(({ state }) => state.messageSubscriptions.offeredAbroad);

test.each([
  { isBackedUp: true, taken: [1] },
  { isBackedUp: false, taken: [] },
])('an offer for a rolled-back cluster follows its key to an added partition: instance backed up $isBackedUp', ({ isBackedUp, taken }) => {
  const fleet = twoClusters();
  if (isBackedUp) create(fleet, 1, 'message-catch');
  const rollBack = fleet.backUp(1);
  if (!isBackedUp) create(fleet, 1, 'message-catch');
  fleet.network = UNANSWERED;
  publish(fleet, 'paid', 1);
  movesKey(fleet);
  rollBack();
  fleet.pass(40);
  expect(fleet.events('ROUTING', 'COMPLETED')).toHaveLength(1);
  mend(fleet, () => undefined);
  fleet.pass(RESUBSCRIBE_MS_MAX / 1_000);
  expect([takenIn(fleet, 1), Math.max(...offersOf(fleet))]).toEqual([taken, 0]);
  fleet.checkReplay();
});

test.each([0, 3_600_000].flatMap((timeToLive) => [true, false].map((wasTaken) => ({ timeToLive, wasTaken }))))(
  'an offer for a lost cluster follows its key to an added partition, and counts once: %o',
  ({ timeToLive, wasTaken }) => {
    const fleet = twoClusters();
    create(fleet, 1, 'message-catch');
    if (wasTaken) fleet.network = UNANSWERED;
    else fleet.cut.add(1);
    publish(fleet, 'paid', 1, timeToLive);
    lose(fleet);
    movesKey(fleet);
    expect(fleet.events('ROUTING', 'COMPLETED')).toHaveLength(1);
    create(fleet, 0, 'message-catch');
    mend(fleet);
    expect([takenIn(fleet, 0), takenIn(fleet, 1)]).toEqual([[], [1]]);
    fleet.checkReplay();
  },
);

test('an instance that has left a lost cluster gets a held offer from the added partition, and not from the former one, too', () => {
  const fleet = twoClusters();
  create(fleet, 1, 'message-catch');
  fleet.cut.add(1);
  publish(fleet, 'paid', 1);
  lose(fleet);
  const [held] = fleet.events('MESSAGE_SUBSCRIPTION', 'CORRELATING');
  fleet.network = ({ valueType, intent }) => (valueType === 'MESSAGE_TRANSFER' && intent === 'ACKNOWLEDGE' ? [] : [0]);
  movesKey(fleet);
  const former = { formerKey: held?.value.subscriptionKey ?? -1n, formerElementKey: held?.value.elementInstanceKey ?? -1n };
  const arrived = { subscriptionKey: wireKey(1, 9_001), elementInstanceKey: wireKey(1, 9_000), pairing: 0, firstUnacknowledged: 0 };
  fleet.submit(0, 'MESSAGE_SUBSCRIPTION', 'CREATE', { ...held?.value, ...former, ...arrived });
  fleet.network = ALL_ARRIVE;
  fleet.pass(40);
  expect([fleet.events('MESSAGE_SUBSCRIPTION', 'CORRELATED').length, Math.max(...offersOf(fleet))]).toEqual([1, 0]);
});

test('just after a rollback, a message of a proxy that could miss its instance is refused', () => {
  const fleet = twoClusters();
  fleet.backUp(1)();
  const outcomeOf = (timeToLive: number) =>
    fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'k', timeToLive, claim: 'IF_FREE' })?.recordType;
  fleet.pass(1);
  expect([outcomeOf(0), outcomeOf(60_000)]).toEqual(['COMMAND_REJECTION', 'EVENT']);
  fleet.pass(REOPENING_UNREPORTED_MS / 1_000);
  expect(outcomeOf(0)).toBe('EVENT');
});

test('after a rollback, each signal and each start counts once, whether the backup has it or not', () => {
  const fleet = twoClusters();
  const keys = Array.from({ length: 20 }, (_, n) => `k${n}`).filter((key) => ownerOf(fleet.list, key) === 1);
  const [[, start] = []] = fleet.engine(0).state.messageStarts.table.entries();
  const send = (n: number): void => {
    const message = { name: start?.value.messageName ?? '', correlationKey: keys[n] ?? '', variables: `{"n":${n}}` };
    fleet.submit(0, 'MESSAGE', 'PUBLISH', { ...message, claim: 'THROWN' });
    broadcast(fleet, n);
  };
  fleet.network = UNANSWERED;
  send(1);
  const rollBack = fleet.backUp(1);
  send(2);
  mend(fleet, rollBack);
  expect([signalsIn(fleet, 1), numbersIn(fleet.events('MESSAGE', 'PUBLISHED'), 1)]).toEqual([
    [1, 2],
    [1, 2],
  ]);
});

test.each([
  { claim: 'AS_OWNER', isEarly: true },
  { claim: 'AS_OWNER_LOCKED', isEarly: false },
  { claim: 'THROWN', isEarly: false },
] as const)('a buffered start also waits for the instance that a rollback has brought back: %o', ({ claim, isEarly }) => {
  const fleet = twoClusters();
  const order = (clusterId: number, n: number, claimed: typeof claim = 'AS_OWNER'): void => {
    const value = { name: 'order', correlationKey: '@1:k', variables: `{"n":${n}}`, timeToLive: 3_600_000 };
    fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', { ...value, claim: claimed, era: fleet.list.era });
  };
  const startsAfterEndIn = (clusterId: number): readonly number[] => {
    const [[jobKey] = []] = fleet.engine(clusterId).state.jobs.table.entries();
    fleet.submit(clusterId, 'JOB', 'COMPLETE', {}, 1, jobKey);
    fleet.pass(1);
    return numbersIn(fleet.events('MESSAGE_START_EVENT_SUBSCRIPTION', 'CORRELATED'), 0);
  };
  order(1, 1);
  fleet.change({ 1: 'draining' });
  const rollBack = fleet.backUp(1);
  startsAfterEndIn(1);
  order(0, 2);
  if (!isEarly) mend(fleet, rollBack);
  for (const n of [3, 4]) order(0, n, claim);
  if (isEarly) mend(fleet, rollBack);
  expect([0, 1, 0].map(startsAfterEndIn)).toEqual([[2], [2, 3], [2, 3, 4]]);
});

test('messages without a time to live wait for an element that is busy with an earlier one, and for no other', () => {
  const fleet = twoClusters();
  create(fleet, 1, STREAM);
  fleet.network = UNANSWERED;
  for (const n of [1, 2, 3]) publish(fleet, 'news', n);
  create(fleet, 0, STREAM);
  mend(fleet, () => undefined);
  expect([takenIn(fleet, 0), takenIn(fleet, 1), fleet.engine(0).state.messages.table.size]).toEqual([[], [1, 2, 3], 0]);
  fleet.checkReplay();
});
