/** Tests that messages and subscriptions meet in the places of their key, also while the list changes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { definitions, extended, message, path, referring, tag } from '../../model/testing/bpmn-xml.ts';
import { entryOf } from '../../protocol/fleet-list.ts';
import { LEVELS } from '../../protocol/levels.ts';
import { type PlaceFindings, placedEntries } from '../../protocol/message-places.ts';
import { formerOwnersOf, HELD_HASHES_MAX, orderOf, ownerOf } from '../../protocol/routing-key-owner.ts';
import { type Value, valueTypes } from '../../protocol/value-types.ts';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';
import { MessagesLeft, type MessagesReport } from './messages-left.ts';

const DAY_MS = 86_400_000;
const KEY = 'k';
/** The ids of five clusters, the owner of `KEY` first. */
const [OWNER, DEPUTY, THIRD, FOURTH, LAST] = [0, 1, 2, 3, 4].sort(orderOf(KEY, [])) as [number, number, number, number, number];

const PAY = definitions(
  message('paid', 'paid'),
  tag(
    'bpmn:process',
    { id: 'pay', isExecutable: 'true' },
    tag('bpmn:startEvent', { id: 'start' }),
    tag(
      'bpmn:intermediateThrowEvent',
      { id: 'throw' },
      extended(
        tag('zeebe:publishMessage', { correlationKey: '=orderId', timeToLive: 'PT1H' }),
        tag('zeebe:ioMapping', {}, tag('zeebe:input', { source: '=n', target: 'n' })),
      ),
      referring('message', 'paid'),
    ),
    path('start', 'throw'),
  ),
);

/** A fleet as an earlier release leaves it. */
function wideFleet(count = 5, siteOf = (_id: number): string => ''): EngineFleet {
  const fleet = new EngineFleet(Array<number>(count).fill(1), ['message-catch', PAY]);
  fleet.change(Object.fromEntries(Array.from({ length: count }, (_, id) => [id, 'active'])));
  fleet.decide({ clusters: fleet.list.clusters.map((entry) => ({ ...entry, site: siteOf(entry.id), formerSets: [] })) });
  fleet.pass(3);
  return fleet;
}

function placedFleet(...shape: Parameters<typeof wideFleet>): EngineFleet {
  const fleet = wideFleet(...shape);
  place(fleet);
  return fleet;
}

function report(fleet: EngineFleet, clusterId: number): MessagesReport {
  return new MessagesLeft(fleet.engine(clusterId)).report(fleet.nowMs);
}

/** Does what the home does when all clusters but those that are cut off have answered. */
function place(fleet: EngineFleet): void {
  if (!fleet.list.hasPlaces) fleet.decide({ hasPlaces: true });
  const answering = fleet.list.clusters.filter(({ id, state }) => state !== 'lost' && !fleet.cut.has(id));
  const findings = new Map(answering.map(({ id }) => [id, report(fleet, id) as PlaceFindings]));
  const changed = { ...fleet.list, clusters: placedEntries(fleet.list, findings) };
  fleet.decide({ clusters: fleet.list.clusters.map((entry) => entryOf(changed, entry.id) ?? entry) }, [...fleet.cut]);
}

function create(fleet: EngineFleet, clusterId: number, orderId = KEY, bpmnProcessId = 'message-catch', n = 0): number {
  const answer = fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', {
    bpmnProcessId,
    variables: JSON.stringify({ orderId, n }),
  });
  return answer?.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.value.processInstanceKey : -1;
}

/** By default as a proxy does, without a time to live. Returns the intent of the answer, or its reason. */
function publish(fleet: EngineFleet, clusterId: number, fields: Partial<Value<'MESSAGE'>> = {}): string | undefined {
  const value = { name: 'paid', correlationKey: KEY, timeToLive: 0, claim: 'IF_FREE', era: fleet.list.era, ...fields } as const;
  const answer = fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', value);
  fleet.deliver();
  return answer?.rejectionReason || answer?.intent;
}

/** The variable `n` of each message that an instance has taken. */
function taken(fleet: EngineFleet): readonly unknown[] {
  return fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ value }) => (JSON.parse(value.variables) as { n?: number }).n);
}

/** The clusters with a subscription. */
function subscribed(fleet: EngineFleet): ReadonlySet<number> {
  return new Set(fleet.list.clusters.map(({ id }) => id).filter((id) => fleet.engine(id).state.messageSubscriptions.table.size > 0));
}

/** Each key is awaited once in each cluster. The commands of other partitions and the two of the client count, as in a log. */
function recordsOfWait(fleet: EngineFleet): number {
  const ids = fleet.list.clusters.map(({ id }) => id);
  const keys = Array.from({ length: 64 / ids.length }, (_, index) => `order-${index}`);
  const before = fleet.records.length;
  let commands = 0;
  fleet.network = () => (commands++, [0]);
  for (const correlationKey of keys)
    for (const id of ids) {
      create(fleet, id, correlationKey);
      fleet.deliver();
      publish(fleet, ownerOf(fleet.list, correlationKey), { correlationKey, claim: 'AS_OWNER' });
    }
  fleet.pass(60);
  expect(taken(fleet)).toHaveLength(64);
  return (fleet.records.length - before + commands) / 64 + 2;
}

test('a wait writes at most a tenth more records with 8 or 16 clusters than with 4', () => {
  const [four = 0, eight = 0, sixteen = 0] = [4, 8, 16].map((count) => recordsOfWait(placedFleet(count)));
  expect([four, eight, sixteen]).toEqual([48, 50.5, 51.75]);
  expect(eight / four).toBeLessThanOrEqual(1.1);
  expect(sixteen / four).toBeLessThanOrEqual(1.1);
  expect(recordsOfWait(wideFleet(8)) / eight).toBeGreaterThan(2);
});

test('an element subscribes at the owner and the deputy, and only those take its message from a proxy', () => {
  const fleet = placedFleet();
  create(fleet, LAST);
  fleet.deliver();
  expect(subscribed(fleet)).toEqual(new Set([OWNER, DEPUTY, LAST]));
  expect(publish(fleet, THIRD)).toMatch('does not have the subscriptions');
  fleet.cut.add(OWNER);
  expect(publish(fleet, DEPUTY)).toBe('PUBLISHED');
  expect(taken(fleet)).toHaveLength(1);
});

test('a key has a place at another site than that of its owner', () => {
  const fleet = placedFleet(5, (id) => (id === FOURTH || id === LAST ? 'west' : 'east'));
  create(fleet, OWNER);
  fleet.deliver();
  expect(subscribed(fleet)).toEqual(new Set([OWNER, DEPUTY, FOURTH]));
  fleet.change({ [OWNER]: 'lost', [DEPUTY]: 'lost', [THIRD]: 'lost' });
  expect(publish(fleet, FOURTH, { claim: 'AS_OWNER' })).toBe('PUBLISHED');
});

test('after a drain the new owner takes messages at once, and the new deputy when it has the subscriptions', () => {
  const fleet = placedFleet();
  create(fleet, LAST);
  create(fleet, LAST);
  fleet.deliver();
  fleet.network = (_command, _from, to) => [to === THIRD ? 1 : 0];
  fleet.change({ [OWNER]: 'draining' });
  expect(publish(fleet, DEPUTY, { claim: 'AS_OWNER' })).toBe('PUBLISHED');
  for (let second = 0; second < 2; second++) {
    place(fleet);
    expect(report(fleet, LAST).behind).toEqual([]);
    expect(publish(fleet, THIRD)).toMatch('does not have the subscriptions');
    fleet.pass(1);
  }
  place(fleet);
  expect(publish(fleet, THIRD)).toBe('PUBLISHED');
  expect(taken(fleet)).toHaveLength(2);
  fleet.checkReplay();
});

test('a cluster that has missed a drain says which new place lacks its subscriptions', () => {
  const fleet = placedFleet();
  create(fleet, LAST);
  fleet.deliver();
  fleet.cut.add(LAST);
  fleet.change({ [OWNER]: 'draining' }, [LAST]);
  fleet.pass(1);
  place(fleet);
  fleet.cut.clear();
  fleet.tell(LAST);
  expect(report(fleet, LAST).behind).toContain(THIRD);
  fleet.pass(1);
  expect([report(fleet, LAST).behind, subscribed(fleet).has(THIRD)]).toEqual([[], true]);
});

test('a message from before the places reaches a later instance, and then costs nothing more', () => {
  const fleet = wideFleet();
  publish(fleet, FOURTH, { timeToLive: 10_000 });
  place(fleet);
  create(fleet, LAST);
  fleet.pass(11);
  expect(taken(fleet)).toHaveLength(1);
  place(fleet);
  create(fleet, LAST);
  fleet.deliver();
  expect(subscribed(fleet)).toEqual(new Set([OWNER, DEPUTY, LAST]));
});

test.each(['from before the places', 'from the time when it was lost'])(
  'a cluster with too many messages %s gets all subscriptions',
  (when) => {
    const fleet = when === 'from before the places' ? wideFleet() : placedFleet();
    if (fleet.list.hasPlaces) fleet.change({ [FOURTH]: 'lost' });
    for (let count = 0; count <= HELD_HASHES_MAX; count++) publish(fleet, FOURTH, { timeToLive: DAY_MS, claim: 'NONE' });
    create(fleet, LAST);
    fleet.pass(1);
    fleet.change({ [FOURTH]: 'active' });
    fleet.pass(1);
    place(fleet);
    fleet.pass(1);
    create(fleet, LAST);
    fleet.deliver();
    expect(taken(fleet)).toHaveLength(2);
  },
);

test('a cluster that is no place passes the message of a direct caller on, and refuses its id', () => {
  const fleet = placedFleet();
  const direct = { claim: 'NONE', messageId: 'm', timeToLive: DAY_MS } as const;
  expect(publish(fleet, FOURTH, direct)).toBe('PUBLISHED');
  expect(publish(fleet, FOURTH, direct)).toMatch('already published');
  for (const id of [LAST, FOURTH]) create(fleet, id);
  fleet.deliver();
  expect(taken(fleet)).toHaveLength(1);
  expect(fleet.submit(THIRD, 'MESSAGE_CORRELATION', 'CORRELATE', { name: 'paid', correlationKey: KEY })?.rejectionReason).toMatch(
    'to a proxy',
  );
  fleet.checkReplay();
});

test('an instance moves to a cluster that is no place of its key', () => {
  const fleet = placedFleet();
  const key = create(fleet, LAST);
  fleet.submit(LAST, 'INSTANCE_MOVE', 'MOVE', { clusterId: FOURTH }, 1, key);
  fleet.pass(3);
  expect(fleet.events('INSTANCE_MOVE', 'ARRIVED')).toHaveLength(1);
  publish(fleet, DEPUTY);
  expect([taken(fleet).length, subscribed(fleet).size]).toEqual([1, 0]);
});

test('a new deputy waits for the subscription of an instance that is frozen', () => {
  const fleet = placedFleet();
  const key = create(fleet, LAST);
  fleet.network = ({ intent }) => (intent === 'IMPORT' ? [] : [0]);
  fleet.submit(LAST, 'INSTANCE_MOVE', 'MOVE', { clusterId: DEPUTY }, 1, key);
  fleet.pass(1);
  expect(report(fleet, LAST).behind).toEqual([]);
  fleet.change({ [OWNER]: 'draining' });
  fleet.pass(1);
  place(fleet);
  expect(publish(fleet, THIRD)).toMatch('does not have the subscriptions');
  fleet.network = () => [0];
  fleet.pass(30);
  place(fleet);
  expect([publish(fleet, THIRD), taken(fleet).length]).toEqual(['PUBLISHED', 1]);
});

test.each([2, 5])('thrown messages keep their order in a fleet of %i', (count) => {
  const fleet = placedFleet(count);
  const numbers = [1, 2, 3, 4, 5, 6];
  for (const n of numbers) {
    for (const one of [n, n + 0.5]) create(fleet, n % count, KEY, 'pay', one);
    fleet.deliver();
  }
  for (let index = 0; index < 12; index++) {
    create(fleet, index % count);
    fleet.deliver();
  }
  expect(taken(fleet)).toEqual(numbers.flatMap((n) => [n, n + 0.5]));
});

test.each([2, 5])('in a fleet of %i, any number of thrown messages go on without their owner', (count) => {
  const fleet = placedFleet(count);
  const ownerId = ownerOf(fleet.list, KEY);
  const id = count === 2 ? 1 - ownerId : LAST;
  fleet.cut.add(ownerId);
  // These fill the room for deliveries.
  for (let index = 0; index < 110; index++) fleet.submit(id, 'SIGNAL', 'BROADCAST', { signalName: 'other' });
  for (let index = 0; index < 120; index++) for (const process of ['pay', 'message-catch']) create(fleet, id, KEY, process, index);
  fleet.pass(2);
  expect(new Set(taken(fleet)).size).toBe(120);
});

test('a thrown message waits for its owner if no place answers', () => {
  const fleet = placedFleet();
  for (const id of [OWNER, DEPUTY]) fleet.cut.add(id);
  create(fleet, LAST, KEY, 'pay');
  fleet.pass(600);
  expect(fleet.events('FLEET_DELIVERY', 'QUEUED')).toHaveLength(3);
  fleet.cut.clear();
  create(fleet, LAST);
  fleet.pass(30);
  expect(taken(fleet)).toHaveLength(1);
});

test('each thrown message reaches one instance, whatever the network and the operator do', async () => {
  const step = fc.record({ kind: fc.constantFrom('pay', 'pay', 'toggle', 'place', 'wait'), id: fc.integer({ min: 0, max: 3 }) });
  const fates = fc.array(fc.constantFrom([0], [], [0, 0], [3], [0, 70]), { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 6, maxLength: 16 }), fates, (steps, drawn) => {
      const fleet = placedFleet();
      let sent = 0;
      fleet.network = () => drawn[sent++] ?? [0];
      for (const [n, { kind, id }] of steps.entries()) {
        if (kind === 'pay') create(fleet, id, KEY, 'pay', n);
        if (kind === 'toggle') fleet.change({ [id]: entryOf(fleet.list, id)?.state === 'active' ? 'draining' : 'active' });
        if (kind === 'place') place(fleet);
        if (kind === 'wait') fleet.pass(2);
      }
      for (let round = 0; round < 4; round++) {
        fleet.pass(150);
        place(fleet);
      }
      for (const _ of steps) create(fleet, 4);
      fleet.pass(1_500);
      const thrown = fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED').filter(({ value }) => value.bpmnProcessId === 'pay');
      expect([taken(fleet).length, new Set(taken(fleet)).size]).toEqual([thrown.length, thrown.length]);
      fleet.checkReplay();
    }),
    { numRuns: 12 },
  );
});

test('a list without places has no weights, which an earlier release could not read, and its former owners are still asked', () => {
  const fleet = placedFleet();
  const weights = [0, 1, 2, 3, 4].map((id) => Number(id === LAST));
  fleet.decide({ nextWeights: weights, ownerWeights: weights });
  fleet.decide({ hasPlaces: false });
  const { list } = fleet;
  expect(LEVELS.above(2, { valueType: 'FLEET', intent: 'ADOPT', value: valueTypes.FLEET.codec.complete({ list }) })).toBeUndefined();
  expect([ownerOf(list, KEY), formerOwnersOf(list, KEY).includes(LAST)]).toEqual([OWNER, true]);
});
