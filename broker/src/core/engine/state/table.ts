/** The table: rows of one kind, with indexes, undo, and hand-over to the store on disk. */

import { completeRow } from '../upgrade/stored-rows.ts';
import { existing } from './existing.ts';
import { PagedMap } from './paged-map.ts';
import { rowBytes } from './row-bytes.ts';
import { type Payload, ROW_PAYLOADS } from './row-payloads.ts';
import { TABLES, type TableName } from './tables.ts';
import type { Undoable, UndoLog } from './undo-log.ts';

/** Sees each change; used by indexes, which are derived and never stored. */
export type Watcher<K, R> = (key: K, before: R | undefined, after: R | undefined) => void;

/** One row that changed since the last hand-over to the store. A `row` of null: it is gone. */
export interface RowChange {
  readonly table: number;
  readonly key: number | string;
  readonly row: object | null;
}

/** One row, with the number of its table. */
export interface TableRow extends RowChange {
  readonly row: object;
}

/** What a table needs to know of its rows that only the store has. See `paged-rows.ts`. */
export interface AbsentRows<K> {
  readonly size: number;
  has(key: K): boolean;
  /** See {@link Table.countersOf}. */
  keysOf(piece: number): readonly K[];
  require(keys: readonly K[]): void;
}

/** Holds a row. It stays the same object while the row is replaced, so whoever has it need not look for the row again. */
export interface Cell<R> {
  /** After the row was deleted: the last one. */
  readonly row: R;
}

interface OwnCell<K, R> {
  readonly key: K;
  row: R;
  /** Its index in the list of changed cells. Otherwise negative: {@link STORED}, or the number of the hand-over that took it. */
  place: number;
  /** The store has never had a row of this key. */
  isNew: boolean;
  /** What the row weighed when it was last weighed; 0 before that. */
  bytes: number;
}

/** The `place` of a cell that the store has. Each hand-over to the store gives its cells the next lower number. */
const STORED = -1;

/**
 * Rows of one kind by key: the unit in which the state is kept, undone and stored.
 *
 * - A row is immutable. Change it by putting a new one; whoever has read the old one keeps it.
 * - Every `put` and `delete` is noted in the {@link UndoLog}, so that a step that fails is undone.
 * - Every change calls the watchers. They keep the indexes, which are derived from the rows alone
 *   and therefore never stored; `load` and the undoing of a step call them, too.
 * - Changed keys are collected until `takeDirty` hands them to the store on disk.
 *
 * Only appliers of events may change a table: otherwise a replay of the log gives another state.
 */
export class Table<K extends number | string, R extends object> implements Undoable {
  /** Number in the store on disk, see {@link TABLES}. */
  readonly id: number;
  readonly name: TableName;
  readonly #rowName: string;
  readonly #undoLog: UndoLog;
  readonly #payloadOf: ((row: R) => Payload) | undefined;
  readonly #cells = new PagedMap<K, OwnCell<K, R>>();
  readonly #watchers: Watcher<K, R>[] = [];
  /** Cells that have changed since the last `takeDirty`. Most are deleted before it, and then leave no trace. */
  #changed: OwnCell<K, R>[] = [];
  /** Keys that were deleted since the last `takeDirty`, and that the store may have. */
  #deleted = new PagedMap<K, true>();
  /** Most lookups of a text ask for the same one as the lookup before. */
  #lastCell: OwnCell<K, R> | undefined;
  #bytes = 0;
  #deletedBytes = 0;
  #peakRowBytes = 1;
  #absent: AbsentRows<K> | undefined;
  /** The last hand-over, and the last one that the store is known to have. */
  #taken = STORED;
  #written = STORED;

  constructor(name: TableName, undoLog: UndoLog) {
    this.id = TABLES[name];
    this.name = name;
    this.#rowName = `${name} row`;
    this.#undoLog = undoLog;
    this.#payloadOf = ROW_PAYLOADS[name] as ((row: R) => Payload) | undefined;
    undoLog.register(this);
  }

  get size(): number {
    return this.#cells.size + (this.#absent?.size ?? 0);
  }

  /** Whether {@link bytes} lacks rows that only the store has. */
  get hasAbsentRows(): boolean {
    return (this.#absent?.size ?? 0) > 0;
  }

  /** Number of keys that the next {@link takeDirty} hands over. */
  get dirtyCount(): number {
    return this.#changed.length + this.#deleted.size;
  }

  /** Estimated heap of the rows. A change counts from its hand-over to the store on, or from {@link weighChanged}. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The same for all stored rows that were deleted since the table was loaded. */
  get deletedBytes(): number {
    return this.#deletedBytes;
  }

  /** No row that {@link bytes} has ever counted was larger. */
  get peakRowBytes(): number {
    return this.#peakRowBytes;
  }

  /** Brings {@link bytes} up to date. Returns the bytes of the changed rows. */
  weighChanged(): number {
    let bytes = 0;
    for (const cell of this.#changed) bytes += this.#weigh(cell);
    return bytes;
  }

  /** Also takes the result of a search that has found no key. */
  get(key: K | undefined): R | undefined {
    return key === undefined ? undefined : this.cell(key)?.row;
  }

  /** Returns a row that must exist, such as one whose key an index has just given. See {@link existing}. */
  known(key: K): R {
    return existing(this.cell(key), this.#rowName, key).row;
  }

  /** Like {@link get}, but a row that is not in memory is undefined, too. */
  peek(key: K): R | undefined {
    return this.#find(key)?.row;
  }

  /** Returns the cell of a row, for those who need the row again after it has changed. */
  cell(key: K): Cell<R> | undefined {
    const cell = this.#find(key);
    if (cell === undefined) this.#require(key);
    return cell;
  }

  has(key: K): boolean {
    return this.#find(key) !== undefined || this.#absent?.has(key) === true;
  }

  put(key: K, row: R): void {
    const before = this.#set(key, row);
    if (before !== undefined && this.#payloadOf) this.#undoLog.drop(this.#payloadOf(before), this.#payloadOf(row));
    this.#undoLog.record(this, key, before);
    this.#notify(key, before, row);
  }

  delete(key: K): void {
    const before = this.#remove(key);
    if (before === undefined) return this.#require(key);
    if (this.#payloadOf) this.#undoLog.drop(this.#payloadOf(before), '');
    this.#undoLog.record(this, key, before);
    this.#notify(key, before, undefined);
  }

  /** From now on, rows may be in the store only. Reading or changing one of them stops the step. */
  pageWith(absent: AbsentRows<K>): void {
    this.#absent = absent;
  }

  /** Deletes a row that only the store has. `undone` is called if the step is undone. */
  deleteAbsent(key: K, undone: () => void): void {
    const restore = (): void => {
      this.#deleted.delete(key);
      undone();
    };
    this.#deleted.set(key, true);
    this.#undoLog.record({ restore }, key, undefined);
  }

  /** The store has all rows that were handed over. */
  written(): void {
    this.#written = this.#taken;
  }

  /** Returns a row in memory if the store has it as it is. */
  storedRow(key: K): R | undefined {
    const cell = this.#find(key);
    return cell !== undefined && cell.place <= STORED && cell.place >= this.#written ? cell.row : undefined;
  }

  /** Calls `watcher` at every change from now on, restores and loads included. */
  watch(watcher: Watcher<K, R>): void {
    this.#watchers.push(watcher);
  }

  restore(key: number | string, row: object | undefined): void {
    const before = row === undefined ? this.#remove(key as K) : this.#set(key as K, row as R);
    this.#notify(key as K, before, row as R | undefined);
  }

  /** Puts a row that came from the store: neither undone with the step nor stored again. Returns it with all members. */
  load(key: K, stored: R): R {
    const row = completeRow(this.name, stored);
    const cell = this.#find(key);
    const before = cell?.row;
    if (cell !== undefined) cell.row = row;
    this.#weigh(cell ?? this.#add(key, row, false));
    this.#notify(key, before, row);
    return row;
  }

  /** Forgets a row that the store has. It is neither deleted nor changed. */
  unload(key: K): void {
    const cell = this.#take(key);
    if (cell !== undefined) this.#unmark(cell);
    this.#notify(key, cell?.row, undefined);
  }

  /**
   * From now on the store keeps the row in its process instance's page, one value with all the instance's rows. Returns whether the store
   * may have the row in this table, too.
   */
  moveToPage(key: K): boolean {
    const cell = this.#ownCell(key);
    const { isNew } = cell;
    if (cell.place > STORED) this.#weigh(cell);
    cell.isNew = false;
    this.#unmark(cell);
    return !isNew;
  }

  /** The store no longer has the row in a page. It must be stored in this table again. */
  leavePage(key: K): void {
    const cell = this.#ownCell(key);
    cell.isNew = false;
    this.#mark(cell);
  }

  /** The rows in memory. */
  *entries(): IterableIterator<[K, R]> {
    for (const [key, { row }] of this.#cells.entries()) yield [key, row];
  }

  /**
   * Goes through a table with counters as keys in pieces, see `PIECES`: returns the keys of one piece, the lowest
   * first. So the order depends on the rows alone.
   */
  countersOf(piece: number): readonly number[] {
    const keys = this.#cells.countersOf(piece);
    const absent = (this.#absent?.keysOf(piece) ?? []) as readonly number[];
    return absent.length === 0 ? keys : absent.concat(keys).sort((one, other) => one - other);
  }

  /** The rows changed since the last call; what came and went meanwhile is not among them. */
  takeDirty(into: RowChange[]): void {
    this.weighChanged();
    this.#taken--;
    for (const cell of this.#changed) {
      cell.place = this.#taken;
      cell.isNew = false;
      into.push({ table: this.id, key: cell.key, row: cell.row });
    }
    for (const [key] of this.#deleted.entries()) into.push({ table: this.id, key, row: null });
    this.#changed = [];
    this.#deleted = new PagedMap();
  }

  #require(key: K): void {
    if (this.#absent?.has(key) === true) this.#absent.require([key]);
  }

  #find(key: K): OwnCell<K, R> | undefined {
    return typeof key === 'number' ? this.#cells.get(key) : this.#findText(key);
  }

  #findText(key: K): OwnCell<K, R> | undefined {
    const last = this.#lastCell;
    if (last !== undefined && last.key === key) return last;
    const cell = this.#cells.get(key);
    if (cell !== undefined) this.#lastCell = cell;
    return cell;
  }

  #take(key: K): OwnCell<K, R> | undefined {
    this.#lastCell = undefined;
    const cell = this.#cells.delete(key);
    if (cell !== undefined) this.#bytes -= cell.bytes;
    return cell;
  }

  #weigh(cell: OwnCell<K, R>): number {
    const bytes = rowBytes(cell.key, cell.row);
    this.#bytes += bytes - cell.bytes;
    this.#peakRowBytes = Math.max(this.#peakRowBytes, bytes);
    cell.bytes = bytes;
    return bytes;
  }

  /** Returns the row before. */
  #set(key: K, row: R): R | undefined {
    const cell = this.#find(key);
    if (cell === undefined) {
      this.#require(key);
      this.#add(key, row, true);
      return undefined;
    }
    const before = cell.row;
    cell.row = row;
    this.#mark(cell);
    return before;
  }

  /** `isChange` is false for a row that came from the store. */
  #add(key: K, row: R, isChange: boolean): OwnCell<K, R> {
    const wasDeleted = this.#deleted.delete(key) !== undefined;
    const cell = { key, row, place: STORED, isNew: isChange && !wasDeleted, bytes: 0 };
    this.#cells.set(key, cell);
    if (isChange || wasDeleted) this.#mark(cell);
    return cell;
  }

  /** Returns the row, if there was one. */
  #remove(key: K): R | undefined {
    const cell = this.#take(key);
    if (cell === undefined) return undefined;
    this.#unmark(cell);
    // A row that the store has never had need not be deleted there.
    if (cell.isNew) return cell.row;
    this.#deleted.set(key, true);
    this.#deletedBytes += cell.bytes;
    return cell.row;
  }

  #ownCell(key: K): OwnCell<K, R> {
    return existing(this.#find(key), this.#rowName, key);
  }

  #mark(cell: OwnCell<K, R>): void {
    if (cell.place <= STORED) cell.place = this.#changed.push(cell) - 1;
  }

  /** Takes a cell from the changed ones. The last one moves into its place. */
  #unmark(cell: OwnCell<K, R>): void {
    if (cell.place <= STORED) return;
    const last = this.#changed.pop() as OwnCell<K, R>;
    if (last !== cell) this.#changed[cell.place] = last;
    last.place = cell.place;
    cell.place = STORED;
  }

  #notify(key: K, before: R | undefined, after: R | undefined): void {
    for (const watcher of this.#watchers) watcher(key, before, after);
  }
}
