/** A state whose single rows are paged out answers like one that has them in memory. */
import { expect, test, vi } from 'vitest';
import { runningAmong, withinLimits } from '../../../../core/engine/fleet/business-ids.ts';
import { searchRoutingKeysOfOthers } from '../../../../core/engine/fleet/foreign-routing-keys.ts';
import { unconfirmedPartitions } from '../../../../core/engine/routing/subscription-copies.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { RowChange } from '../../../../core/engine/state/table.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { RoutingKeyHolders } from '../../../../core/protocol/routing-key-owner.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { MemoryStore } from '../../store/memory-store.ts';
import { engineConfigOf } from './log-and-state.ts';
import { referencedObjects } from './referenced-objects.ts';
import { stateDigest } from './state-digest.ts';
import { StateMachine } from './state-machine.ts';

const message = valueTypes.MESSAGE.codec.complete({ name: 'paid', correlationKey: 'a', timeToLive: 9, deadline: 9 });

async function start() {
  const store = new MemoryStore();
  const machine = await StateMachine.load(engineConfigOf({ id: 1, number: 1, firstPartitionCount: 1, clusterId: 0 }), store);
  if (isProblem(machine)) throw new Error(machine.problem);
  const { state } = machine.engine;
  for (let key = 1; key <= 20; key++) {
    state.messages.table.put(key, { value: { ...message, messageId: `m${key}` }, processIds: [] });
    state.creations.add(key, valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ businessId: `b${key}` }));
    const waiting = valueTypes.MESSAGE_SUBSCRIPTION.codec.complete({ elementInstanceKey: BigInt(key) });
    state.messageSubscriptions.table.put(key, { value: waiting, state: 'CREATED', offer: undefined });
    const value = valueTypes.PROCESS_MESSAGE_SUBSCRIPTION.codec.initial;
    state.processMessageSubscriptions.table.put(key, { value, state: 'CREATED', request: undefined });
    state.enqueueRequests.table.put(`t\nr${key}`, { atMs: key, keys: [key] });
  }
  const items = Array.from({ length: 250 }, (_, place) => ({ place, itemKey: 1n, processInstanceKey: 1n, error: '', jobKey: -1n }));
  state.batchOperations.create(7, valueTypes.BATCH_OPERATION.codec.initial, 0);
  state.batchOperations.addItems(7, items);
  const pageOut = async (): Promise<void> => {
    const changes: RowChange[] = [];
    for (const table of state.tables.values()) table.takeDirty(changes);
    await store.commit({ position: 0, changes });
    await machine.pages.evict();
    for (const paged of state.pagedTables) for (const key of paged.allKeys()) paged.pageOut(key);
    expect(state.pagedTables.filter(({ table }) => table.bytes > 0)).toEqual([]);
  };
  return { machine, state, store, pageOut, rows: machine.pages.rows, digest: () => stateDigest(state, machine.pages.pagedOutDigest()) };
}

test.each<[string, (state: State) => () => readonly unknown[] | undefined]>([
  ['business ids', (state) => () => runningAmong(state, withinLimits(state.creations.businessNames()))],
  ['alike messages', (state) => () => [...state.messages.alike(message)]],
  ['keys of a piece', (state) => () => state.messages.table.countersOf(0)],
  ['open items', (state) => () => state.batchOperations.openItems(7, 220).map(({ place }) => place)],
  [
    'held routing keys',
    (state) => {
      const search = searchRoutingKeysOfOthers(state, { clusters: [] } as unknown as RoutingKeyHolders, 1);
      return () => search.advance();
    },
  ],
])('a reader outside a step finds the same %s', async (_name, readerOf) => {
  const { state, rows, pageOut } = await start();
  const expected = new Set(readerOf(state)());
  expect(expected.size).toBeGreaterThanOrEqual(20);
  await pageOut();
  expect(new Set(await rows.whenLoaded(readerOf(state)))).toEqual(expected);
});

test('a snapshot has each row once, as it was at the call', async () => {
  const { machine, state, rows, pageOut } = await start();
  const moment = { position: 1, timestampMs: 1 };
  const whole = machine.snapshot(moment);
  await pageOut();
  await rows.whenLoaded(() => [state.messages.get(3), state.batchOperations.openItems(7, 1)]);
  const paged = machine.snapshot(moment);
  await rows.whenLoaded(() => state.messages.table.delete(4));
  await pageOut();
  const recordsOf = async ({ chunks }: typeof whole): Promise<readonly object[]> => {
    const records = [];
    for await (const record of chunks) records.push(record);
    return records.sort((a, b) => a.key - b.key || a.valueType.localeCompare(b.valueType));
  };
  expect(await recordsOf(paged)).toEqual(await recordsOf(whole));
});

test('requests and items are deleted without a read, and that can be undone', async () => {
  const [whole, paged] = [await start(), await start()];
  for (const end of ['rollback', 'commit'] as const) {
    await paged.pageOut();
    for (const { state } of [whole, paged]) {
      state.undoLog.begin();
      state.enqueueRequests.byAge.expireFew(1e9);
      state.batchOperations.changeState(7, 'CANCELED');
      state.undoLog[end]();
    }
    await paged.pageOut();
    expect(await paged.digest()).toBe(await whole.digest());
  }
  expect(await paged.store.read([{ table: paged.state.enqueueRequests.table.id, key: 't\nr1' }])).toEqual([undefined]);
});

test('a row stays in memory until the store has its last change', async () => {
  const { table, paged } = (await start()).state.messages;
  const sizes = [() => table.written(), () => table.takeDirty([]), () => table.written()].map((step) => {
    step();
    paged.pageOut(1);
    return paged.size;
  });
  expect(sizes).toEqual([0, 0, 1]);
});

test('a slow read does not bring back a row that has changed meanwhile', async () => {
  const { state, store, rows, pageOut } = await start();
  await pageOut();
  vi.spyOn(store, 'read').mockImplementationOnce(async (addresses) => {
    const outdated = await store.read(addresses);
    await rows.whenLoaded(() => state.messages.correlate(1, 'order'));
    await pageOut();
    return outdated;
  });
  expect(await rows.whenLoaded(() => state.messages.get(1)?.processIds)).toEqual(['order']);
});

test('the messages that a process has had do not pile up while the next one is searched', async () => {
  const { state, rows, pageOut } = await start();
  const { messages } = state;
  for (let key = 1; key <= 2_000; key++) messages.table.put(key, { value: message, processIds: key < 1_900 ? ['order'] : [] });
  await pageOut();
  expect(await rows.whenLoaded(() => messages.oldestFor('order', message, 0))).toBe(1_900);
  expect(messages.paged.size).toBe(1_500);
  await rows.whenLoaded(() => messages.uncorrelate(40, 'order'));
  await pageOut();
  expect(await rows.whenLoaded(() => messages.oldestFor('order', message, 0))).toBe(40);
});

test('few subscriptions with one correlation key leave the memory, and a message waits for those', async () => {
  const { messageSubscriptions: subscriptions, residency } = (await start()).state;
  for (let key = 1; key <= 100; key++) {
    const value = valueTypes.MESSAGE_SUBSCRIPTION.codec.complete({ messageName: 'paid', elementInstanceKey: BigInt(key) });
    subscriptions.table.load(key, { value, state: 'CREATED', offer: undefined });
    subscriptions.paged.pageOut(key);
  }
  expect(() => subscriptions.firstFreeOfEach(message.tenantId, 'paid', '')).toThrow('in the store');
  expect(residency.takeMissing()?.rows[0]?.keys).toHaveLength(64);
});

test('the leader can watch a subscription between steps while the others of its element are paged out', async () => {
  const { machine, state } = await start();
  const { processMessageSubscriptions: subscriptions } = state;
  vi.spyOn(state.linkedClusters, 'all', 'get').mockReturnValue([valueTypes.LINKED_CLUSTER.codec.complete({ phase: 'LINKED' })]);
  subscriptions.pinned = new Set([101]);
  for (const [index, originalKey] of [-1, -1, 101].entries()) {
    const key = 100 + index;
    const value = valueTypes.PROCESS_MESSAGE_SUBSCRIPTION.codec.complete({
      elementInstanceKey: 9,
      originalKey,
      subscriptionPartitionId: 7,
    });
    subscriptions.table.load(key, { value, state: originalKey < 0 ? 'CREATED' : 'CREATING', request: undefined });
    subscriptions.paged.pageOut(key);
  }
  expect([subscriptions.paged.size, unconfirmedPartitions(machine.engine, 101, true)]).toEqual([1, [7]]);
});

test('a sweep learns of the object that a paged-out message needs', async () => {
  const { machine, state, pageOut } = await start();
  const object = 'ab'.repeat(16);
  const variables = JSON.stringify({ scan: { 'millrace:codec': { v: 1, object } } });
  state.messages.table.put(1, { value: { ...message, variables }, processIds: [] });
  await pageOut();
  expect(await referencedObjects(state, machine.pages, '')).toEqual([object]);
});
