/** When a store is compacted. */
import { expect, test, vi } from 'vitest';
import type { State } from '../../../../core/engine/state/state.ts';
import type { StateStore } from '../../store/state-store.ts';
import { StoreShrinker } from './store-shrinker.ts';

const MIB = 1024 * 1024;

// After a start, nobody knows what was deleted.
test.each([
  ['few rows', { bytes: MIB, hasAbsentRows: false }, 1],
  ['more rows than the disk has room for', { bytes: 200 * MIB, hasAbsentRows: false }, 0],
  ['rows that are paged out', { bytes: MIB, hasAbsentRows: true }, 0],
])('a store that is larger than the free space, with %s', async (_, table, compactions) => {
  const state = { tables: new Map([['jobs', { ...table, deletedBytes: 0 }]]) } as unknown as State;
  const purge = vi.fn<() => Promise<undefined>>().mockResolvedValue(undefined);
  const store = { files: { tableBytes: 300 * MIB }, purge } as unknown as StateStore;
  await new StoreShrinker(state, store, { isFull: true, freeBytes: 170 * MIB, reserveBytes: 0, hasRoomFor: () => false }).look(true);
  expect(purge).toHaveBeenCalledTimes(compactions);
});

test.each([
  ['little room and many deleted rows', 50 * MIB, 60 * MIB, 1],
  ['little room and few deleted rows', 50 * MIB, 40 * MIB, 0],
  ['much room and many deleted rows', 500 * MIB, 60 * MIB, 0],
])('a busy broker whose disk is not full yet, with %s', async (_, roomBytes, deletedBytes, compactions) => {
  const state = { tables: new Map([['jobs', { bytes: MIB, hasAbsentRows: false, deletedBytes }]]) } as unknown as State;
  const purge = vi.fn<() => Promise<undefined>>().mockResolvedValue(undefined);
  const store = { files: { tableBytes: 100 * MIB }, purge } as unknown as StateStore;
  const disk = { isFull: false, freeBytes: 2_000 * MIB, reserveBytes: 0, hasRoomFor: (bytes: number) => bytes <= roomBytes };
  const shrinker = new StoreShrinker(state, store, disk);
  shrinker.taken();
  await shrinker.look(false);
  expect(purge).toHaveBeenCalledTimes(compactions);
});

test('rows that are deleted while a batch is written are compacted after the batch that deletes them', async () => {
  const jobs = { bytes: MIB, hasAbsentRows: false, deletedBytes: 0 };
  const state = { tables: new Map([['jobs', jobs]]) } as unknown as State;
  const purge = vi.fn<() => Promise<undefined>>().mockResolvedValue(undefined);
  const store = { files: { tableBytes: 100 * MIB }, purge } as unknown as StateStore;
  const shrinker = new StoreShrinker(state, store, { isFull: true, freeBytes: 200 * MIB, reserveBytes: 0, hasRoomFor: () => false });
  shrinker.taken();
  jobs.deletedBytes = 90 * MIB;
  await shrinker.look(false);
  purge.mockClear();
  shrinker.taken();
  await shrinker.look(false);
  expect(purge).toHaveBeenCalledOnce();
});

test('a store of replaced rows is compacted before the disk is full, and again only when it has doubled', async () => {
  const state = { tables: new Map([['jobs', { bytes: MIB, hasAbsentRows: true, deletedBytes: 0 }]]) } as unknown as State;
  const purge = vi.fn<() => Promise<undefined>>().mockResolvedValue(undefined);
  const files = { tableBytes: 0 };
  let roomBytes = 0;
  const disk = { isFull: false, freeBytes: 2_000 * MIB, reserveBytes: 0, hasRoomFor: (bytes: number) => bytes <= roomBytes };
  const shrinker = new StoreShrinker(state, { files, purge } as unknown as StateStore, disk);
  const compactionsAt = async (tableMib: number, roomMib: number): Promise<number> => {
    [files.tableBytes, roomBytes] = [tableMib * MIB, roomMib * MIB];
    await shrinker.look(false);
    return purge.mock.calls.length;
  };
  expect(await compactionsAt(100, 20)).toBe(0);
  expect(await compactionsAt(100, 10)).toBe(1);
  expect(await compactionsAt(190, 10)).toBe(1);
  expect(await compactionsAt(200, 10)).toBe(2);
});
