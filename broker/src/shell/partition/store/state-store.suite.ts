/** Tests of every state store. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { RowChange } from '../../../core/engine/state/table.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { OpenedStore, Row, RowKey, StateStore } from './state-store.ts';

/** Opens the stores of the tests. */
export interface StoreHome {
  /** Opens a store with what the last one has left. */
  open(): Promise<OpenedStore>;
  /** Removes what the last store has left. */
  clear(): Promise<void>;
}

export function stateStoreSuite(name: string, home: StoreHome): void {
  async function open(): Promise<StateStore> {
    const opened = await home.open();
    if (isProblem(opened)) throw new Error(opened.problem);
    return opened.store;
  }
  async function withStore(use: (store: StateStore) => Promise<void>): Promise<void> {
    await home.clear();
    const store = await open();
    await use(store);
    await store.close();
  }
  async function rowsOf(store: StateStore): Promise<[number, RowKey, Row][]> {
    const rows: [number, RowKey, Row][] = [];
    expect(await store.load((table, key, row) => rows.push([table, key, row]))).toBeUndefined();
    return rows;
  }

  describe(`${name}`, () => {
    it('is empty at first', () =>
      withStore(async (store) => {
        expect(await rowsOf(store)).toEqual([]);
        expect([store.committedPosition, store.durablePosition]).toEqual([0, 0]);
      }));

    it('loads by table and key: numbers by value, then text', () =>
      withStore(async (store) => {
        const keys: RowKey[] = [2 ** 53 - 1, 'b', 0, '', 256, 'a', 2 ** 32, 255, 'ä', '\u{1f600}', 'a\u0000', 1];
        const changes = [3, 0, 0xfffe, 258].flatMap((table) => keys.map((key) => ({ table, key, row: { of: key } })));
        await store.commit({ position: 1, changes });
        const order = [0, 1, 255, 256, 2 ** 32, 2 ** 53 - 1, '', 'a', 'a\u0000', 'b', 'ä', '\u{1f600}'];
        const expected = [0, 3, 258, 0xfffe].flatMap((table) => order.map((key) => [table, key, { of: key }]));
        expect(await rowsOf(store)).toEqual(expected);
      }));

    it('keeps position and rows of the newest commit after a restart', () =>
      withStore(async (store) => {
        await store.commit({ position: 7, changes: [{ table: 1, key: 1, row: { a: 1 } }] });
        await store.commit({ position: 9, changes: [{ table: 1, key: 2, row: { a: 2 } }] });
        await store.commit({
          position: 9,
          changes: [
            { table: 1, key: 1, row: null },
            { table: 1, key: 5, row: null },
          ],
        });
        await store.close();
        const again = await open();
        expect([again.committedPosition, again.durablePosition]).toEqual([9, 9]);
        expect(await rowsOf(again)).toEqual([[1, 2, { a: 2 }]]);
        await again.close();
      }));

    it('moves the durable position with a flush only', () =>
      withStore(async (store) => {
        await store.commit({ position: 4, changes: [{ table: 1, key: 1, row: {} }] });
        expect([store.committedPosition, store.durablePosition]).toEqual([4, 0]);
        expect(await store.flush()).toBeUndefined();
        expect(store.durablePosition).toBe(4);
      }));

    it('commits in the order of the calls', () =>
      withStore(async (store) => {
        const commits = Array.from({ length: 20 }, (_, index) =>
          store.commit({
            position: index,
            changes: Array.from({ length: 600 / (index + 1) }, () => ({ table: 1, key: 1, row: { index } })).slice(-1),
          }),
        );
        expect(await Promise.all(commits)).toEqual(commits.map(() => undefined));
        expect(await rowsOf(store)).toEqual([[1, 1, { index: 19 }]]);
      }));

    it('refuses a batch for an earlier position and goes on', () =>
      withStore(async (store) => {
        await store.commit({ position: 4, changes: [] });
        expect((await store.commit({ position: 3, changes: [{ table: 1, key: 1, row: {} }] }))?.kind).toBe('refused');
        expect(await store.commit({ position: 5, changes: [] })).toBeUndefined();
        expect(await rowsOf(store)).toEqual([]);
      }));

    it('stops loading when the visitor fails', () =>
      withStore(async (store) => {
        await store.commit({ position: 1, changes: [1, 2, 3].map((key) => ({ table: 1, key, row: {} })) });
        let visits = 0;
        const fail = (): never => {
          visits++;
          throw new Error('broken row');
        };
        expect((await store.load(fail))?.problem).toContain('broken row');
        expect(visits).toBe(1);
      }));

    it('reads single rows, and the first rows of a range', () =>
      withStore(async (store) => {
        const keys = ['a', 'b1', 'b2', 'b3', 'c', '\u{1f600}'];
        const changes = [1, 2].flatMap((table) => keys.map((key) => ({ table, key, row: { table, key } })));
        await store.commit({ position: 1, changes });
        const found = await store.read([
          { table: 2, key: 'b1' },
          { table: 2, key: 7 },
          { table: 1, key: '\u{1f600}' },
        ]);
        expect(found).toEqual([{ table: 2, key: 'b1' }, undefined, { table: 1, key: '\u{1f600}' }]);
        const range = async (after: string, before: string, max: number): Promise<unknown> => {
          const rows = await store.readRange({ table: 1, after, before, max });
          return isProblem(rows) ? rows : rows.map(([key]) => key);
        };
        expect(await range('b', 'c', 9)).toEqual(['b1', 'b2', 'b3']);
        expect(await range('b1', 'c', 9)).toEqual(['b2', 'b3']);
        expect(await range('', 'c', 2)).toEqual(['a', 'b1']);
        expect(await range('c', 'd', 9)).toEqual([]);
      }));

    it('loads some tables, and scans one as it was', () =>
      withStore(async (store) => {
        const changes = [1, 2, 3].flatMap((table) => [5, 6].map((key) => ({ table, key, row: { table, key } })));
        await store.commit({ position: 1, changes });
        const loaded: [number, RowKey][] = [];
        await store.load((table, key) => loaded.push([table, key]), 2, 2);
        expect(loaded).toEqual([
          [2, 5],
          [2, 6],
        ]);
        const scan = store.scan(3);
        await store.commit({ position: 2, changes: [{ table: 3, key: 5, row: null }] });
        const rows: unknown[] = [];
        for await (const row of scan) rows.push(row);
        await scan.close();
        expect(rows).toEqual([
          [5, { table: 3, key: 5 }],
          [6, { table: 3, key: 6 }],
        ]);
      }));

    it('is copied as it was, while it goes on', async () => {
      await home.clear();
      const source = await open();
      const text = 'x'.repeat(5_000);
      const rows = Array.from({ length: 500 }, (_, key) => ({ table: key % 3, key, row: { key, text } }));
      await source.commit({ position: 7, changes: rows });
      const copy = await source.copy();
      await source.commit({ position: 9, changes: rows.map(({ table, key }) => ({ table, key, row: null })) });
      const pieces: Uint8Array[] = [];
      for await (const chunk of copy.chunks) pieces.push(chunk);
      expect(copy.position).toBe(7);
      await copy.close();
      await source.close();
      expect(pieces.length).toBeGreaterThan(1);
      await home.clear();
      const target = await open();
      for (const piece of pieces) expect(await target.paste(piece)).toBeUndefined();
      await target.close();
      const opened = await open();
      expect(opened.committedPosition).toBe(7);
      expect(await rowsOf(opened)).toEqual(
        [0, 1, 2].flatMap((id) => rows.flatMap(({ table, key, row }) => (table === id ? [[table, key, row]] : []))),
      );
      await opened.close();
    });

    it('answers nothing after it was closed', () =>
      withStore(async (store) => {
        await store.close();
        expect((await store.commit({ position: 1, changes: [] }))?.kind).toBe('closed');
        expect((await store.flush())?.kind).toBe('closed');
        expect((await store.load(() => {}))?.kind).toBe('closed');
        expect(await store.read([{ table: 1, key: 1 }])).toMatchObject({ kind: 'closed' });
        expect(await store.close()).toBeUndefined();
      }));

    it('holds what a plain map holds, whatever is put and deleted', async () => {
      const key = fc.oneof(fc.nat(20), fc.maxSafeNat(), fc.string({ maxLength: 8, unit: 'binary' }));
      const change = fc.record({ table: fc.nat(3), key, row: fc.option(fc.record({ value: fc.maxSafeInteger() }), { freq: 3 }) });
      await fc.assert(
        fc.asyncProperty(fc.array(fc.uniqueArray(change, { selector: textKey, maxLength: 30 }), { maxLength: 8 }), async (batches) => {
          await withStore(async (store) => {
            const model = new Map<string, Row>();
            for (const [position, changes] of batches.entries()) {
              await store.commit({ position, changes });
              for (const one of changes) {
                if (one.row) model.set(textKey(one), one.row);
                else model.delete(textKey(one));
              }
            }
            const found = (await rowsOf(store)).map(([table, rowKey, row]) => [textKey({ table, key: rowKey }), row] as const);
            expect(new Map(found)).toEqual(model);
            expect(found.length).toBe(model.size);
          });
        }),
        { numRuns: 15 },
      );
    });
  });
}

function textKey({ table, key }: Pick<RowChange, 'table' | 'key'>): string {
  return `${table} ${typeof key} ${key}`;
}
