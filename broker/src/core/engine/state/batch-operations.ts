/**
 * The state of running batch operations, each of which applies one action to many instances or incidents, its items. An item's `place` is
 * its index in the operation.
 */

import type { Value } from '../../protocol/value-types.ts';
import { BATCH_ITEMS_MAX } from '../../protocol/values/batch-operation.ts';
import { PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

type Batch = Value<'BATCH_OPERATION'>;
type RowKey = number | string;
export type BatchItems = Batch['items'];

/** Items that share a row. So an item that is done changes a small row, and an end deletes few. */
const ITEMS_PER_ROW = 100;

/** Item rows for each key of an operation. A larger operation has reserved further keys, whose row numbers it uses. */
const ROWS_MAX = BATCH_ITEMS_MAX / ITEMS_PER_ROW;

/** One operation. Its value has no items, and counts those that are done. */
export interface BatchOperationRow {
  readonly value: Batch;
  /** Milliseconds since 1970. */
  readonly createdMs: number;
  /** Items that the operation has got in all. */
  readonly total: number;
}

/** Open items with neighbouring places. */
interface BatchItemsRow {
  readonly items: BatchItems;
}

/** The running batch operations of the deployment partition. */
export class BatchOperations {
  readonly table: Table<number, BatchOperationRow>;
  readonly paged: PagedRows<RowKey, BatchItemsRow>;
  readonly #items: Table<RowKey, BatchItemsRow>;

  constructor(undoLog: UndoLog, residency: Residency) {
    this.table = new Table('batch-operations', undoLog);
    this.#items = new Table('batch-items', undoLog);
    this.paged = new PagedRows(this.#items, residency, { stays: (_row, key) => typeof key === 'string' });
  }

  create(key: number, value: Batch, createdMs: number): void {
    this.table.put(key, { value, createdMs, total: 0 });
  }

  addItems(key: number, items: BatchItems): void {
    const row = this.table.get(key);
    if (row === undefined) return;
    for (const [rowKey, added] of byRow(key, items))
      this.#items.put(rowKey, { items: [...(this.#items.get(rowKey)?.items ?? []), ...added] });
    this.table.put(key, { ...row, total: row.total + items.length });
  }

  /** Items are done, or have failed. */
  advance(key: number, items: BatchItems): void {
    const row = this.table.get(key);
    if (row === undefined) return;
    for (const [rowKey, done] of byRow(key, items)) {
      const places = new Set(done.map(({ place }) => place));
      const left = this.#items.get(rowKey)?.items.filter(({ place }) => !places.has(place)) ?? [];
      if (left.length === 0) this.#items.delete(rowKey);
      else this.#items.put(rowKey, { items: left });
    }
    const failed = items.filter(({ error }) => error !== '').length;
    const { completedCount, failedCount } = row.value;
    const value = { ...row.value, completedCount: completedCount + items.length - failed, failedCount: failedCount + failed };
    this.table.put(key, { ...row, value });
  }

  /** An operation that has ended is forgotten, with all items. */
  changeState(key: number, state: Batch['state']): void {
    const row = this.table.get(key);
    if (row === undefined) return;
    if (state !== 'CANCELED' && state !== 'COMPLETED') return this.table.put(key, { ...row, value: { ...row.value, state } });
    for (const rowKey of rowKeys(key, row.total)) this.paged.delete(rowKey);
    this.table.delete(key);
  }

  /** Returns the first open items of an operation, at most `max`. */
  openItems(key: number, max: number): BatchItems {
    const found: BatchItems[number][] = [];
    for (const rowKey of rowKeys(key, this.table.get(key)?.total ?? 0)) {
      if (found.length >= max) break;
      found.push(...(this.#items.get(rowKey)?.items ?? []));
    }
    return found.slice(0, max);
  }

  /** Takes a snapshot of the open items. The returned function yields them, given the rows that are only in the store at this moment. */
  itemsNow(key: number): (paged: ReadonlyMap<RowKey, object>) => BatchItems {
    const rows = Array.from(rowKeys(key, this.table.get(key)?.total ?? 0), (rowKey) => ({ rowKey, row: this.#items.peek(rowKey) }));
    return (paged) => rows.flatMap(({ rowKey, row }) => (row ?? (paged.get(rowKey) as BatchItemsRow | undefined))?.items ?? []);
  }
}

function* rowKeys(operationKey: number, total: number): Iterable<RowKey> {
  for (let place = 0; place < total; place += ITEMS_PER_ROW) yield rowKeyOf(operationKey, place);
}

/** The key of an item's row: a number if possible. After a restore, keys jump so high that the product overflows, and a string is used. */
function rowKeyOf(operationKey: number, place: number): RowKey {
  const row = Math.floor(place / ITEMS_PER_ROW);
  const product = operationKey * ROWS_MAX + row;
  return Number.isSafeInteger(product) ? product : `${operationKey} ${row}`;
}

function byRow(operationKey: number, items: BatchItems): ReadonlyMap<RowKey, BatchItems> {
  const rows = new Map<RowKey, BatchItems[number][]>();
  for (const item of items) {
    const rowKey = rowKeyOf(operationKey, item.place);
    const row = rows.get(rowKey);
    if (row === undefined) rows.set(rowKey, [item]);
    else row.push(item);
  }
  return rows;
}
