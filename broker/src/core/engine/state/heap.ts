/** A binary heap, and the two indexes of a table that are built on it: by due date and by age. */
import type { Table } from './table.ts';

/**
 * A binary heap: the least entry by `isBefore` first, push and pop in O(log n). Entries are
 * compared, never identified: drop outdated ones when they come up.
 */
export class Heap<T> {
  readonly #entries: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;

  constructor(isBefore: (a: T, b: T) => boolean) {
    this.#isBefore = isBefore;
  }

  get size(): number {
    return this.#entries.length;
  }

  /** All entries, in any order. */
  entries(): readonly T[] {
    return this.#entries;
  }

  peek(): T | undefined {
    return this.#entries[0];
  }

  /** Drops all entries but those for which `isCurrent` is true. */
  keep(isCurrent: (entry: T) => boolean): void {
    const kept = this.#entries.filter(isCurrent);
    this.#entries.length = 0;
    for (const entry of kept) this.push(entry);
  }

  push(entry: T): void {
    const entries = this.#entries;
    let index = entries.push(entry) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      const above = entries[parent] as T;
      if (!this.#isBefore(entry, above)) break;
      entries[index] = above;
      index = parent;
    }
    entries[index] = entry;
  }

  pop(): T | undefined {
    const entries = this.#entries;
    const first = entries[0];
    const last = entries.pop();
    if (last === undefined || entries.length === 0) return first;
    let index = 0;
    for (;;) {
      const left = index * 2 + 1;
      if (left >= entries.length) break;
      const right = left + 1;
      const least = right < entries.length && this.#isBefore(entries[right] as T, entries[left] as T) ? right : left;
      const child = entries[least] as T;
      if (!this.#isBefore(child, last)) break;
      entries[index] = child;
      index = least;
    }
    entries[index] = last;
    return first;
  }
}

interface Entry {
  readonly dueAtMs: number;
  readonly key: number;
}

/**
 * A derived index of due dates: the earliest first, with outdated entries dropped when they come
 * up. It watches its table.
 */
export class DueIndex<R extends object> {
  readonly #table: Table<number, R>;
  readonly #dueOf: (row: R) => number | undefined;
  readonly #heap = new Heap<Entry>((a, b) => a.dueAtMs < b.dueAtMs || (a.dueAtMs === b.dueAtMs && a.key < b.key));

  constructor(table: Table<number, R>, dueOf: (row: R) => number | undefined) {
    this.#table = table;
    this.#dueOf = dueOf;
    table.watch((key, before, after) => {
      const due = after === undefined ? undefined : dueOf(after);
      if (due === undefined || (before !== undefined && dueOf(before) === due)) return;
      this.#heap.push({ dueAtMs: due, key });
    });
  }

  /** The earliest due date; undefined when nothing waits. */
  next(): number | undefined {
    for (;;) {
      const first = this.#heap.peek();
      if (first === undefined) return undefined;
      if (this.#isCurrent(first)) return first.dueAtMs;
      this.#heap.pop();
    }
  }

  /**
   * Keys due at `nowMs` or before, earliest first, at most `max`. They stay in the heap until their
   * row changes: the caller turns them into commands and asks again only when those are processed.
   */
  due(nowMs: number, max: number): number[] {
    const taken: Entry[] = [];
    const keys = new Set<number>();
    while (keys.size < max) {
      const first = this.#heap.peek();
      if (first === undefined || first.dueAtMs > nowMs) break;
      this.#heap.pop();
      if (!this.#isCurrent(first) || keys.has(first.key)) continue;
      taken.push(first);
      keys.add(first.key);
    }
    for (const entry of taken) this.#heap.push(entry);
    return [...keys];
  }

  /** Keys of rows that have a due date and are wanted, in any order, at most `max`. */
  find(isWanted: (row: R) => boolean, max: number): number[] {
    const keys = new Set<number>();
    for (const entry of this.#heap.entries()) {
      if (keys.size === max) break;
      if (this.#isCurrent(entry) && isWanted(this.#table.get(entry.key) as R)) keys.add(entry.key);
    }
    return [...keys];
  }

  /** Keys of all rows that have a due date, in any order. */
  keys(): number[] {
    return [...this.dueDates().keys()];
  }

  /** All due dates by the keys of their rows, in any order. */
  dueDates(): ReadonlyMap<number, number> {
    const dates = new Map<number, number>();
    for (const entry of this.#heap.entries()) if (this.#isCurrent(entry)) dates.set(entry.key, entry.dueAtMs);
    return dates;
  }

  #isCurrent(entry: Entry): boolean {
    const row = this.#table.get(entry.key);
    return row !== undefined && this.#dueOf(row) === entry.dueAtMs;
  }
}

/**
 * Forgotten rows removed with each new one: more than one, so that the table shrinks after a burst.
 */
const REMOVED_PER_ROW_MAX = 3;
/** Rows that one event removes from a table when no new ones come. */
const REMOVED_AT_ONCE_MAX = 1_000;
/**
 * A row is due so long after its time, in milliseconds. Until then a new row may remove it, which needs no record. And
 * one record then removes all rows of this span.
 */
const EXPIRY_DELAY_MS = 10_000;

interface Age {
  readonly key: string;
  readonly atMs: number;
}

/**
 * Rows that are remembered for a while, by age: says which to forget. The order depends on the rows
 * alone, not on how they came in: a restart forgets the same. It watches its table.
 */
export class AgeIndex<R extends { readonly atMs: number }> {
  readonly #table: Table<string, R>;
  readonly #keptMs: number;
  readonly #order = new Heap<Age>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.key < b.key));

  /** `keptMs`: how long a row is remembered at least. */
  constructor(table: Table<string, R>, keptMs: number) {
    this.#table = table;
    this.#keptMs = keptMs;
    table.watch((key, before, after) => {
      if (after !== undefined && before?.atMs !== after.atMs) this.#order.push({ key, atMs: after.atMs });
    });
  }

  /** When {@link expireMany} is due; undefined without rows. */
  next(): number | undefined {
    const oldest = this.#oldest();
    return oldest && oldest.atMs + this.#keptMs + EXPIRY_DELAY_MS;
  }

  /** Removes a few of the rows whose time is over, the oldest first. Call it with every new row. */
  expireFew(nowMs: number): void {
    this.#expire(nowMs, REMOVED_PER_ROW_MAX);
  }

  expireMany(nowMs: number): void {
    this.#expire(nowMs, REMOVED_AT_ONCE_MAX);
  }

  #expire(nowMs: number, max: number): void {
    for (let left = max; left > 0; left--) {
      const oldest = this.#oldest();
      if (oldest === undefined || oldest.atMs >= nowMs - this.#keptMs) return;
      this.#order.pop();
      this.#table.delete(oldest.key);
    }
  }

  #oldest(): Age | undefined {
    for (;;) {
      const oldest = this.#order.peek();
      if (oldest === undefined || this.#table.get(oldest.key)?.atMs === oldest.atMs) return oldest;
      // A row that was put again, or undone, has left an older entry behind.
      this.#order.pop();
    }
  }
}
