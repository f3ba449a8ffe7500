/** The search for references in rows that are not in memory, and its pages. */
import { expect, test, vi } from 'vitest';
import type { State } from '../../../../core/engine/state/state.ts';
import { OBJECT_IDS_MAX, referencedObjects } from './referenced-objects.ts';

const idOf = (n: number): string => n.toString(16).padStart(32, '0');
const reference = (n: number): string => `{"millrace:codec": {"object": "${idOf(n)}"}}`;
const state = { tables: new Map() } as unknown as State;

function pagedOut(row: () => object) {
  const close = vi.fn<() => Promise<void>>(async () => undefined);
  const pages = async function* () {
    yield [{ table: 1, key: 1, row: row() }];
  };
  return { close, scan: () => ({ pages: pages(), close }) };
}

test('paged-out rows count, with references in texts, bytes and quoted JSON', async () => {
  const store = pagedOut(() => ({ a: [{ b: reference(3) }], c: Buffer.from(reference(1)), d: JSON.stringify(reference(2)), e: idOf(4) }));
  expect(await referencedObjects(state, store, '')).toEqual([1, 2, 3].map(idOf));
});

test('the next page begins where a full one has ended', async () => {
  const store = pagedOut(() => Array.from({ length: OBJECT_IDS_MAX + 1 }, (_, n) => reference(OBJECT_IDS_MAX - n)));
  const first = (await referencedObjects(state, store, '')) as readonly string[];
  expect([first.length, await referencedObjects(state, store, first.at(-1) ?? '')]).toEqual([OBJECT_IDS_MAX, [idOf(OBJECT_IDS_MAX)]]);
});

test('a store that cannot be read gives no list', async () => {
  const store = pagedOut(() => {
    throw new Error('closed');
  });
  expect(await referencedObjects(state, store, '')).toEqual({ problem: 'its state cannot be read: Error: closed' });
  expect(store.close).toHaveBeenCalledOnce();
});
