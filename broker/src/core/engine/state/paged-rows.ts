/**
 * Pages single rows out of memory, such as messages and timers. (The core rows of a process instance leave together instead, as one page.)
 * The store on disk has these rows anyway, so nothing is written for it. Memory keeps only the key of each row, its date, and the hashes of
 * the names by which it is found.
 *
 * An engine step that needs such a row is stopped: it is undone, and repeated after the row is loaded.
 */
import type { TenantUse } from '../../protocol/shared-limit.ts';
import { pieceOfCounter } from './counter-pieces.ts';
import { GroupIndex } from './group-index.ts';
import { RankedKeys } from './ranked-keys.ts';
import type { Residency } from './residency.ts';
import { textBytes } from './row-bytes.ts';
import type { AbsentRows, Table } from './table.ts';

type Key = number | string;

/** Rows that are read together when they are needed one after the other. */
export const ROWS_AHEAD = 500;
const ALL = Number.POSITIVE_INFINITY;
const NO_KEYS: readonly never[] = [];

/** How the rows of a table are found. */
interface Paging<K, R> {
  /** Milliseconds since 1970. It must depend on the row alone. */
  dateOf?(row: R): number | undefined;
  /** Whether a row must stay in memory. */
  stays?(row: R, key: K): boolean;
  /** For a table whose other rows leave with their instance's page: the heap of the rows that can be paged out singly. */
  pageableBytes?(): number;
  /** Counts the rows of each tenant, in memory or not. */
  readonly tenants?: { readonly use: TenantUse; of(row: R): string };
}

/** Paged-out keys by the hashes of their groups. Groups with equal hashes cost a needless read, and nothing else. */
export class PagedGroups<K extends Key> {
  readonly hashes = new RankedKeys<K>(Uint32Array);

  /** The lowest `max` keys that may be in a group, from `fromKey` on. */
  of(group: Key, max = ALL, fromKey?: K): readonly K[] {
    if (this.hashes.size === 0) return NO_KEYS;
    const hash = hashOf(group);
    return this.hashes.range(hash, hash, max, fromKey);
  }
}

/** The rows of one table that only the store has. A step that asks the table for one of them stops: see `residency.ts`. */
export class PagedRows<K extends Key = Key, R extends object = object> implements AbsentRows<K> {
  readonly table: Table<K, R>;
  readonly dates = new RankedKeys<K>(Float64Array);
  readonly #keys = new RankedKeys<K>(Uint16Array);
  readonly #indexes: { readonly hashes: RankedKeys<K>; groupsOf(row: R): readonly Key[] }[] = [];
  readonly #sets = [this.#keys, this.dates];
  readonly #residency: Residency;
  readonly #paging: Paging<K, R>;
  #textBytes = 0;
  #isMoving = false;
  #rowBytesMax = 1;
  readonly #notes = new Set<Set<K>>();

  constructor(table: Table<K, R>, residency: Residency, paging: Paging<K, R> = {}) {
    this.table = table;
    this.#residency = residency;
    this.#paging = paging;
    table.pageWith(this);
    const { tenants } = paging;
    if (tenants === undefined) return;
    table.watch((_key, before, after) => {
      if (this.#isMoving) return;
      if (after !== undefined) tenants.use.add(tenants.of(after), 1);
      if (before !== undefined) tenants.use.add(tenants.of(before), -1);
    });
  }

  get size(): number {
    return this.#keys.size;
  }

  /** Estimated memory of what stays of the rows. */
  get bytes(): number {
    return this.#indexes.reduce((sum, { hashes }) => sum + hashes.bytes, this.#keys.bytes + this.dates.bytes + this.#textBytes);
  }

  /** Estimated memory of the rows that are paged out when memory is short. */
  get pageableBytes(): number {
    return this.#paging.pageableBytes?.() ?? this.table.bytes;
  }

  /** For watchers of the table: the row leaves the memory or comes back, and the state does not change. */
  get isMoving(): boolean {
    return this.#isMoving;
  }

  /** No paged-out row is larger. */
  get rowBytesMax(): number {
    return this.#rowBytesMax;
  }

  /** All that stays of the paged-out rows: first their keys, then their dates, then each index. */
  get sets(): readonly RankedKeys<K>[] {
    return this.#sets;
  }

  /**
   * Reports what memory would keep of a row, for the summaries that let a start skip reading it. Calls `tell` with each rank and the number
   * of its set in {@link sets}, and with the tenant that counts the row.
   */
  describe(key: K, row: R, tell: (setOrTenant: number | string, rank: number) => void): void {
    const { dateOf, tenants } = this.#paging;
    tell(0, rankOf(key));
    const date = dateOf?.(row);
    if (date !== undefined) tell(1, date);
    // Iterators would make this costly to compile, and a new broker needs it for each id.
    const indexes = this.#indexes;
    for (let index = 0; index < indexes.length; index++) {
      const groups = (indexes[index] as (typeof indexes)[number]).groupsOf(row);
      for (let at = 0; at < groups.length; at++) tell(2 + index, hashOf(groups[at] as Key));
    }
    if (tenants !== undefined) tell(tenants.of(row), 0);
  }

  /** Must be called after the {@link sets} were filled from a summary, with rows that have never been in memory. */
  filled(rowBytesMax: number, rowsByTenant: ReadonlyMap<string, number>): void {
    this.#rowBytesMax = rowBytesMax;
    for (const [tenantId, count] of rowsByTenant) this.#paging.tenants?.use.add(tenantId, count);
  }

  /** Returns a set that gets the key of each row that leaves the memory, until {@link endNote}. */
  noteDepartures(): Set<K> {
    const note = new Set<K>();
    this.#notes.add(note);
    return note;
  }

  endNote(note: Set<K>): void {
    this.#notes.delete(note);
  }

  /** Adds an index. Call it before a row is paged out. */
  groupedBy(groupsOf: (row: R) => readonly Key[]): PagedGroups<K> {
    const groups = new PagedGroups<K>();
    this.#indexes.push({ hashes: groups.hashes, groupsOf });
    this.#sets.push(groups.hashes);
    return groups;
  }

  has(key: K): boolean {
    return this.#keys.size > 0 && this.#keys.has(rankOf(key), key);
  }

  keysOf(piece: number): readonly K[] {
    return this.#keys.range(piece, piece, ALL);
  }

  /** The keys of the table, in memory or not. */
  allKeys(): readonly K[] {
    return this.#keys.range(0, ALL, ALL).concat(Array.from(this.table.entries(), ([key]) => key));
  }

  /** Returns a {@link has} that later changes do not affect. */
  frozen(): (key: K) => boolean {
    const keys = this.#keys.copy();
    return (key) => keys.has(rankOf(key), key);
  }

  /** Stops the step if there are any keys. All must be paged out. */
  require(keys: readonly K[]): void {
    if (keys.length > 0) this.#residency.stopForRows(this.table.id, keys);
  }

  /** Stops the step if the row at `index` is paged out. The next ones are then loaded with it. */
  requireFrom(keys: readonly K[], index: number): void {
    if (this.has(keys[index] as K)) this.require(keys.slice(index, index + ROWS_AHEAD).filter((key) => this.has(key)));
  }

  /** Removes a row from memory if the store has it as it is. */
  pageOut(key: K): void {
    const row = this.table.storedRow(key);
    if (row === undefined || this.#paging.stays?.(row, key) === true) return;
    const { bytes } = this.table;
    this.#index('add', key, row);
    this.#isMoving = true;
    this.table.unload(key);
    this.#isMoving = false;
    this.#rowBytesMax = Math.max(this.size === 1 ? 1 : this.#rowBytesMax, bytes - this.table.bytes);
    for (const note of this.#notes) note.add(key);
  }

  /** Takes a paged-out row into memory. */
  pageIn(key: K, stored: R): void {
    this.#isMoving = true;
    const row = this.table.load(key, stored);
    this.#isMoving = false;
    this.#index('delete', key, row);
  }

  /** Deletes a row without reading it, so no watcher may need it, and the table must have no groups. `date`: that of the row. */
  delete(key: K, date?: number): void {
    if (!this.has(key)) return this.table.delete(key);
    this.#note('delete', key, date);
    this.table.deleteAbsent(key, () => this.#note('add', key, date));
  }

  #index(change: 'add' | 'delete', key: K, row: R): void {
    this.#note(change, key, this.#paging.dateOf?.(row));
    for (const index of this.#indexes) for (const group of index.groupsOf(row)) index.hashes[change](hashOf(group), key);
  }

  #note(change: 'add' | 'delete', key: K, date: number | undefined): void {
    this.#keys[change](rankOf(key), key);
    if (date !== undefined) this.dates[change](date, key);
    if (typeof key === 'string') this.#textBytes += change === 'add' ? textBytes(key) : -textBytes(key);
  }
}

/** What a walk through paged rows needs. */
export interface WalkedRows<K extends Key, R extends object> extends Pick<PagedRows<K, R>, 'size' | 'has' | 'requireFrom' | 'pageOut'> {
  readonly table: Pick<Table<K, R>, 'get' | 'countersOf'>;
}

/** Two tables as one, so that a walk does not miss a row that passes from one to the other with its key. */
export function joinRows<A extends object, B extends object>(
  one: PagedRows<number, A>,
  other: PagedRows<number, B>,
): WalkedRows<number, A | B> {
  const both = [one, other];
  return {
    get size() {
      return one.size + other.size;
    },
    has: (key) => one.has(key) || other.has(key),
    requireFrom(keys, index) {
      for (const rows of both) rows.requireFrom(keys, index);
    },
    pageOut(key) {
      for (const rows of both) rows.pageOut(key);
    },
    table: {
      get: (key) => one.table.get(key) ?? other.table.get(key),
      countersOf: (piece) => both.flatMap(({ table }) => table.countersOf(piece)).sort((a, b) => a - b),
    },
  };
}

/** A {@link GroupIndex} of a table whose rows are paged. It stops a step whose answer depends on a row that is not in memory. */
export class PagedIndex<G extends Key, R extends object> {
  readonly paged: PagedGroups<number>;
  readonly resident = new GroupIndex<G, number>();
  readonly #rows: PagedRows<number, R>;

  constructor(rows: PagedRows<number, R>, groupsOf: (row: R) => readonly G[]) {
    this.#rows = rows;
    this.paged = rows.groupedBy(groupsOf);
    rows.table.watch((key, before, after) => {
      if (before !== undefined) for (const group of groupsOf(before)) this.resident.remove(group, key);
      if (after !== undefined) for (const group of groupsOf(after)) this.resident.add(group, key);
    });
  }

  /** The lowest key first. */
  keys(group: G): readonly number[] {
    this.#rows.require(this.paged.of(group));
    return this.resident.keys(group);
  }

  first(group: G): number | undefined {
    const key = this.resident.first(group);
    const paged = this.paged.of(group, 1);
    if (paged.length > 0 && (paged[0] as number) < (key ?? ALL)) this.#rows.require(paged);
    return key;
  }
}

/** 16 bits. Counters are in the order of `Table.countersOf`. */
function rankOf(key: Key): number {
  return typeof key === 'number' ? pieceOfCounter(key) : hashOf(key) >>> 16;
}

/** 32 bits: the lowest of a number, and FNV-1a of a text. */
function hashOf(group: Key): number {
  if (typeof group === 'number') return group >>> 0;
  let hash = 0x811c9dc5;
  for (let index = 0; index < group.length; index++) hash = Math.imul(hash ^ group.charCodeAt(index), 0x01000193);
  return hash >>> 0;
}
