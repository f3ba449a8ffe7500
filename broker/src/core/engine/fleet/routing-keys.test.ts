/** Tests that at most one cluster holds a request id, a business id, a message id or a start lock while the owners change. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { between, extended, file, message, path, referring, tag } from '../../model/testing/bpmn-xml.ts';
import { type Claim, verdictOf } from '../../protocol/claim.ts';
import type { FleetList } from '../../protocol/fleet-list.ts';
import { reasonOfRecord } from '../../protocol/legacy-texts.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import { formerOwnersOf, HELD_HASHES_MAX, hashOf, ownerOf, settled } from '../../protocol/routing-key-owner.ts';
import { EngineFleet } from '../testing/engine-fleet.suite.ts';
import { MessagesLeft } from './messages-left.ts';

const DAY_MS = 86_400_000;

/** A process that throws the message `order` with the variables `key` and `id`. */
const THROWER = file(
  between(
    'throw',
    tag(
      'bpmn:intermediateThrowEvent',
      { id: 'throw' },
      extended(tag('zeebe:publishMessage', { correlationKey: '=key', messageId: '=id', timeToLive: 'P1D' })),
      referring('message', 'order'),
    ),
  ),
  message('order', 'order'),
);

/** A process that the message `order` starts, and that then waits for the next one. */
const COLLECTOR = file(
  [
    tag('bpmn:startEvent', { id: 'start' }, referring('message', 'first')),
    tag('bpmn:intermediateCatchEvent', { id: 'wait' }, referring('message', 'next')),
    path('start', 'wait'),
  ],
  message('first', 'order'),
  message('next', 'order', '="@0:k"'),
).replace('id="process"', 'id="collector"');

function fleetOf(models: readonly string[], partitionCounts = [2, 1, 1]): EngineFleet {
  const fleet = new EngineFleet(partitionCounts, models);
  fleet.change({ 0: 'active', 1: 'active', 2: 'active' });
  for (const { id } of fleet.list.clusters) fleet.list = settled(fleet.list, id, fleet.list.era);
  fleet.change({});
  fleet.pass(3);
  return fleet;
}

type Send = (clusterId: number, claim: Claim) => AnyRecord | undefined;

function outcomeOf(answer: AnyRecord | undefined): string {
  return answer?.recordType === 'COMMAND_REJECTION' ? (verdictOf(reasonOfRecord(answer)) ?? answer.rejectionType) : (answer?.intent ?? '');
}

/** A call of a proxy with this list. It pauses before each cluster. */
function* call(list: FleetList, routingKey: string, send: Send): Generator<undefined, string> {
  let claim: Claim['claim'] = 'AS_OWNER';
  for (const id of formerOwnersOf(list, routingKey)) {
    const outcome = outcomeOf(send(id, { era: list.era, claim: 'IF_HELD' }));
    if (outcome === 'locked') claim = 'AS_OWNER_LOCKED';
    else if (outcome !== 'notHeld') return outcome;
    yield;
  }
  return outcomeOf(send(ownerOf(list, routingKey), { era: list.era, claim }));
}

function finish(steps: Generator<undefined, string>): string {
  for (let next = steps.next(); ; next = steps.next()) if (next.done === true) return next.value;
}

function creating(fleet: EngineFleet, ids: { readonly businessId?: string; readonly requestId?: string }): Send {
  const draft = { bpmnProcessId: 'signal-catch', ...ids };
  return (clusterId, claim) => fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', { ...draft, ...claim });
}

function ordering(fleet: EngineFleet, correlationKey: string, messageId = ''): Send {
  const draft = { name: 'order', correlationKey, messageId, timeToLive: DAY_MS };
  return (clusterId, claim) => fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', { ...draft, ...claim });
}

function throwOrder(fleet: EngineFleet, clusterId: number, key: string, id: string): AnyRecord | undefined {
  return fleet.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'CREATE', {
    bpmnProcessId: 'process',
    variables: JSON.stringify({ key, id }),
  });
}

/** The clusters in which messages have started instances, in order. */
function starts(fleet: EngineFleet): readonly number[] {
  return fleet.events('MESSAGE_START_EVENT_SUBSCRIPTION', 'CORRELATED').map(({ clusterId }) => clusterId);
}

function locks(fleet: EngineFleet): readonly (readonly [number, number])[] {
  return [...fleet.engines].flatMap(([number, { state }]) =>
    [...state.messageStarts.locks.entries()].map(([key]) => [number, key] as const),
  );
}

function endInstances(fleet: EngineFleet): void {
  for (const [number, key] of locks(fleet)) fleet.submit(number >> 6, 'PROCESS_INSTANCE', 'CANCEL', {}, number % 64, key);
}

/** The list after the home has learned what a cluster holds of others. */
function narrowed(fleet: EngineFleet, clusterId: number): FleetList {
  const reports = [...fleet.engines].flatMap(([number, engine]) =>
    number >> 6 === clusterId ? new MessagesLeft(engine).report(fleet.nowMs) : [],
  );
  const hashes = reports.flatMap(({ heldHashes }) => heldHashes);
  return settled(fleet.list, clusterId, Math.min(...reports.map(({ searchedEra }) => searchedEra)), hashes);
}

test.each([{ businessId: '@0:x' }, { requestId: '@0:x' }])('%o is found at its former owner, until that has none', (ids) => {
  const fleet = fleetOf(['signal-catch']);
  const before = fleet.list;
  expect(finish(call(before, '@0:x', creating(fleet, ids)))).toBe('CREATED');
  fleet.change({ 0: 'draining' });
  expect(finish(call(before, '@0:y', creating(fleet, { businessId: '@0:y' })))).toBe('oldEra');
  expect(finish(call(fleet.list, '@0:x', creating(fleet, ids)))).toBe('businessId' in ids ? 'ALREADY_EXISTS' : 'CREATED');
  expect(fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED')).toHaveLength(1);
  expect(['@0:x', '@0:y'].map((routingKey) => formerOwnersOf(narrowed(fleet, 0), routingKey))).toEqual([[0], []]);
  fleet.submit(0, 'SIGNAL', 'BROADCAST', { signalName: 'alarm' });
  fleet.pass(620);
  expect(formerOwnersOf(narrowed(fleet, 0), '@0:x')).toEqual([]);
});

test.each([{ businessId: '@0:x' }, { requestId: '@0:x' }])('%o is found in a cluster that joins again after a restore', (ids) => {
  const fleet = fleetOf(['signal-catch']);
  finish(call(fleet.list, '@0:x', creating(fleet, ids)));
  fleet.change({ 0: 'joining' });
  expect(finish(call(fleet.list, '@0:x', creating(fleet, ids)))).toBe('businessId' in ids ? 'ALREADY_EXISTS' : 'CREATED');
  expect(fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED')).toHaveLength(1);
});

test('a cluster that joins again keeps its message ids and start locks', () => {
  const fleet = fleetOf(['message-start', THROWER]);
  for (const key of ['@0:k', '@1:k']) finish(call(fleet.list, key, ordering(fleet, key, 'first')));
  fleet.change({ 0: 'joining' });
  expect(finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k', 'first')))).toBe('ALREADY_EXISTS');
  expect(finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k', 'second')))).toBe('PUBLISHED');
  throwOrder(fleet, 1, '@0:k', 'third');
  fleet.pass(5);
  expect(starts(fleet).toSorted()).toEqual([0, 1]);
});

test('a business id from before the fleet counts, and its cluster settles although it holds routing keys of its own', () => {
  const fleet = new EngineFleet([1, 1], ['signal-catch']);
  const routingKeys = ['a', 'b', 'c', 'd', 'e', 'f'];
  const keys = routingKeys.map((businessId) => creating(fleet, { businessId })(0, { era: 0, claim: 'NONE' }));
  fleet.change({ 0: 'active', 1: 'active' });
  for (const businessId of routingKeys)
    expect(finish(call(fleet.list, businessId, creating(fleet, { businessId })))).toBe('ALREADY_EXISTS');
  const left = new MessagesLeft(fleet.engine(0));
  for (const created of keys) {
    if (created?.valueType !== 'PROCESS_INSTANCE_CREATION' || ownerOf(fleet.list, created.value.businessId) === 0) continue;
    expect(left.report(fleet.nowMs).heldHashes).toContain(hashOf(created.value.businessId));
    fleet.submit(0, 'PROCESS_INSTANCE', 'CANCEL', {}, 1, created.value.processInstanceKey);
  }
  expect(fleet.engine(0).state.creations.table.size).toBeGreaterThan(0);
  expect(left.report(fleet.nowMs)).toMatchObject({ searchedEra: fleet.list.era, heldHashes: [] });
});

test('a partition names no routing keys while it holds too many of others, and all that are left when enough have ended', () => {
  const fleet = new EngineFleet([1, 1], ['signal-catch']);
  const routingKeys = Array.from({ length: HELD_HASHES_MAX + 2 }, (_, index) => `@1:${index}`);
  const keys = routingKeys.map((businessId) => creating(fleet, { businessId })(0, { era: 0, claim: 'NONE' }));
  fleet.change({ 0: 'active', 1: 'active' });
  const left = new MessagesLeft(fleet.engine(0));
  const lastOfReports = () => Array.from({ length: 45 }, () => left.report(fleet.nowMs)).at(-1);
  expect(lastOfReports()?.searchedEra).toBe(0);
  for (const created of keys.slice(0, 10))
    if (created?.valueType === 'PROCESS_INSTANCE_CREATION')
      fleet.submit(0, 'PROCESS_INSTANCE', 'CANCEL', {}, 1, created.value.processInstanceKey);
  expect(new Set(lastOfReports()?.heldHashes)).toEqual(new Set(routingKeys.slice(10).map(hashOf)));
});

test('a former owner that lacks the new list cannot say that it does not hold a routing key', () => {
  const fleet = fleetOf(['signal-catch']);
  fleet.change({ 0: 'draining' }, [0]);
  expect(finish(call(fleet.list, '@0:x', creating(fleet, { businessId: '@0:x' })))).toBe('newEra');
});

test('messages wait for the start lock of a draining cluster, and then start their instances at the owner, in order', () => {
  const fleet = fleetOf(['message-start']);
  finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k')));
  finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k', 'second')));
  fleet.change({ 0: 'draining' });
  expect(finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k', 'second')))).toBe('ALREADY_EXISTS');
  expect(finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k', 'third')))).toBe('PUBLISHED');
  const owner = ownerOf(fleet.list, '@0:k');
  for (const expected of [[0], [0, owner], [0, owner, owner], [0, owner, owner]]) {
    fleet.deliver();
    expect(starts(fleet)).toEqual(expected);
    endInstances(fleet);
  }
});

test('any cluster takes a message that starts nothing, and only the owner one that starts a process', () => {
  const fleet = fleetOf(['message-start']);
  const free = { era: fleet.list.era, claim: 'IF_FREE' } as const;
  expect(outcomeOf(ordering(fleet, '@0:k')(1, free))).toBe('needsOwner');
  expect(outcomeOf(ordering(fleet, '')(1, free))).toBe('PUBLISHED');
  expect(outcomeOf(fleet.submit(1, 'MESSAGE', 'PUBLISH', { name: 'other', correlationKey: '@0:k', ...free }))).toBe('PUBLISHED');
  expect(starts(fleet)).toEqual([1]);
});

test('a correlation says NOT_FOUND while a former owner has the lock, and does not guess about a second process', () => {
  const fleet = fleetOf(['message-start']);
  const correlating: Send = (id, claim) =>
    fleet.submit(id, 'MESSAGE_CORRELATION', 'CORRELATE', { name: 'order', correlationKey: '@0:k', ...claim });
  expect(finish(call(fleet.list, '@0:k', correlating))).toBe('CORRELATED');
  fleet.change({ 0: 'draining' });
  expect(finish(call(fleet.list, '@0:k', correlating))).toBe('NOT_FOUND');
  const two = fleetOf(['message-start', COLLECTOR]);
  two.change({ 0: 'draining' });
  const claim = { era: two.list.era, claim: 'AS_OWNER_LOCKED' } as const;
  const draft = { name: 'order', correlationKey: '@0:k', ...claim };
  expect(outcomeOf(two.submit(ownerOf(two.list, '@0:k'), 'MESSAGE_CORRELATION', 'CORRELATE', draft))).toBe('undecided');
});

test('thrown messages start their instance at the owner when it is back, and an id counts once', () => {
  const fleet = fleetOf(['message-start', THROWER]);
  fleet.cut.add(0);
  for (const clusterId of [1, 2]) throwOrder(fleet, clusterId, '@0:k', 'same');
  throwOrder(fleet, 2, '@0:k', '');
  fleet.pass(5);
  expect(starts(fleet)).toEqual([]);
  expect(new MessagesLeft(fleet.engine(2)).report(fleet.nowMs)).toMatchObject({ owed: [0], deliveries: 2 });
  fleet.cut.clear();
  for (const expected of [[0], [0, 0], [0, 0]]) {
    fleet.pass(10);
    expect(starts(fleet)).toEqual(expected);
    endInstances(fleet);
  }
});

test('a thrown message goes to the next owner when its owner is declared lost', () => {
  const fleet = fleetOf(['message-start', THROWER]);
  fleet.cut.add(0);
  throwOrder(fleet, 1, '@0:k', 'id');
  fleet.change({ 0: 'lost' }, [0]);
  fleet.pass(1);
  expect(starts(fleet)).toEqual([ownerOf(fleet.list, '@0:k')]);
});

test('a thrown message that an ending instance of another cluster refuses starts the next one', () => {
  const fleet = fleetOf([COLLECTOR, THROWER]);
  finish(call(fleet.list, '@0:k', ordering(fleet, '@0:k')));
  fleet.deliver();
  throwOrder(fleet, 1, '@0:k', '');
  endInstances(fleet);
  fleet.pass(1);
  expect(starts(fleet)).toEqual([0, 0]);
});

test('with changing owners, stale proxies and a bad network, one instance runs for a key, and each message starts one', async () => {
  const step = fc.record({
    kind: fc.constantFrom('change', 'tell', 'settle', 'publish', 'create', 'throw', 'continue', 'end', 'wait'),
    cluster: fc.integer({ min: 0, max: 2 }),
    pick: fc.nat(5),
  });
  const fates = fc.array(fc.constantFrom([0], [], [0, 0], [3], [0, 70]), { maxLength: 40 });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 50, size: 'max' }), fates, (steps, drawn) => {
      const fleet = fleetOf(['message-start', 'signal-catch', THROWER]);
      let sent = 0;
      fleet.network = () => drawn[sent++] ?? [0];
      const lists = [fleet.list];
      const calls: { readonly steps: Generator<undefined, string>; readonly id: string | undefined }[] = [];
      const accepted: string[] = [];
      for (const { kind, cluster, pick } of steps) {
        const list = lists.at(-1 - (pick % 2)) ?? fleet.list;
        const id = ['', 'x', 'y'].at(pick % 3) ?? '';
        const isOnlyOwner = fleet.list.clusters.every((entry) => entry.id === cluster || entry.state !== 'active');
        if (kind === 'change') fleet.change({ [cluster]: pick > 1 && !isOnlyOwner ? 'draining' : 'active' }, [pick]);
        if (kind === 'tell') fleet.tell(cluster);
        if (kind === 'settle') fleet.list = narrowed(fleet, cluster);
        if (fleet.list !== lists.at(-1)) lists.push(fleet.list);
        if (kind === 'publish') calls.push({ steps: call(list, 'k', ordering(fleet, 'k', id)), id });
        if (kind === 'create') calls.push({ steps: call(list, 'b', creating(fleet, { businessId: 'b' })), id: undefined });
        if (kind === 'throw' && outcomeOf(throwOrder(fleet, cluster, 'k', id)) === 'CREATED') accepted.push(id);
        if (kind === 'end') endInstances(fleet);
        if (kind === 'wait') fleet.pass(2);
        const running = calls.at(kind === 'continue' ? pick % calls.length : -1);
        if (running?.steps.next().value === 'PUBLISHED' && running.id !== undefined) accepted.push(running.id);
        expect(locks(fleet).length).toBeLessThan(2);
        expect([...fleet.engines.values()].reduce((sum, { state }) => sum + state.creations.table.size, 0)).toBeLessThan(2);
      }
      fleet.change({});
      for (let round = 0; round <= accepted.length; round++) {
        fleet.pass(round === 0 ? 1_500 : 1);
        expect(locks(fleet).length).toBeLessThan(2);
        endInstances(fleet);
      }
      fleet.checkReplay();
      expect(starts(fleet)).toHaveLength(accepted.filter((id, index) => id === '' || accepted.indexOf(id) === index).length);
    }),
    { numRuns: 12 },
  );
});
