/** When a store on a full disk is compacted after a start, at which nobody knows what was deleted. */
import { expect, test, vi } from 'vitest';
import type { State } from '../../../../core/engine/state/state.ts';
import type { StateStore } from '../../store/state-store.ts';
import { StoreShrinker } from './store-shrinker.ts';

const MIB = 1024 * 1024;

test.each([
  ['few rows', { bytes: MIB, hasAbsentRows: false }, 1],
  ['more rows than the disk has room for', { bytes: 200 * MIB, hasAbsentRows: false }, 0],
  ['rows that are paged out', { bytes: MIB, hasAbsentRows: true }, 0],
])('a store that is larger than the free space, with %s', async (_, table, compactions) => {
  const state = { tables: new Map([['jobs', { ...table, deletedBytes: 0 }]]) } as unknown as State;
  const purge = vi.fn<() => Promise<undefined>>().mockResolvedValue(undefined);
  const store = { files: { tableBytes: 300 * MIB }, purge } as unknown as StateStore;
  await new StoreShrinker(state, store, { isFull: true, freeBytes: 170 * MIB, reserveBytes: 0 }).look(true);
  expect(purge).toHaveBeenCalledTimes(compactions);
});
