/** A binary heap, and the two indexes of a table that are built on it: by due date and by age. */
import type { PagedRows } from './paged-rows.ts';
import type { RankedKeys } from './ranked-keys.ts';
import type { Table } from './table.ts';

/** Entries that are looked at when one becomes outdated. With three, at most about half of all are outdated. */
const CHECKED_PER_OUTDATED = 3;
/**
 * A heap of at most this size is not cleaned, so its outdated entries stay until they reach the top. Each job type has a heap, mostly
 * small.
 */
export const UNCHECKED_SIZE_MAX = 64;

/**
 * A binary heap: the least entry by `isBefore` first, push and pop in O(log n). Entries are
 * compared, never identified: an entry stays for a while when `isCurrent` has become false for it.
 */
export class Heap<T> {
  readonly #entries: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;
  readonly #isCurrent: (entry: T) => boolean;
  /** The place that {@link dropSomeOutdated} has looked at last. */
  #checked = 0;

  constructor(isBefore: (a: T, b: T) => boolean, isCurrent: (entry: T) => boolean = () => true) {
    this.#isBefore = isBefore;
    this.#isCurrent = isCurrent;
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

  /**
   * Must be called when an entry has become outdated. It drops the first entry if that is outdated, or else those among a few
   * others, from the end of the heap to its top. So they do not pile up behind a current one, and no call takes long.
   */
  dropSomeOutdated(): void {
    const entries = this.#entries;
    if (entries.length <= UNCHECKED_SIZE_MAX) return;
    // Mostly the oldest entries end first. Then no other one needs a look.
    if (!this.#isCurrent(entries[0] as T)) return this.#removeAt(0);
    for (let left = CHECKED_PER_OUTDATED; left > 0; left--) {
      this.#checked = (this.#checked === 0 ? entries.length : Math.min(this.#checked, entries.length)) - 1;
      if (!this.#isCurrent(entries[this.#checked] as T)) this.#removeAt(this.#checked);
    }
  }

  push(entry: T): void {
    this.#moveUp(entry, this.#entries.push(entry) - 1);
  }

  pop(): T | undefined {
    const first = this.#entries[0];
    this.#removeAt(0);
    return first;
  }

  clear(): void {
    this.#entries.length = 0;
  }

  #removeAt(index: number): void {
    const entries = this.#entries;
    const last = entries.pop();
    if (last === undefined || index === entries.length) return;
    if (index > 0 && this.#isBefore(last, entries[(index - 1) >> 1] as T)) this.#moveUp(last, index);
    else this.#moveDown(last, index);
  }

  /** Puts an entry at this place, or above it. */
  #moveUp(entry: T, index: number): void {
    const entries = this.#entries;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      const above = entries[parent] as T;
      if (!this.#isBefore(entry, above)) break;
      entries[index] = above;
      index = parent;
    }
    entries[index] = entry;
  }

  /** Puts an entry at this place, or below it. */
  #moveDown(entry: T, index: number): void {
    const entries = this.#entries;
    for (;;) {
      const left = index * 2 + 1;
      if (left >= entries.length) break;
      const right = left + 1;
      const least = right < entries.length && this.#isBefore(entries[right] as T, entries[left] as T) ? right : left;
      const child = entries[least] as T;
      if (!this.#isBefore(child, entry)) break;
      entries[index] = child;
      index = least;
    }
    entries[index] = entry;
  }
}

interface Entry {
  readonly dueAtMs: number;
  readonly key: number;
}

/**
 * A derived index of due dates: the earliest first. It watches its table. An outdated entry is dropped when it comes
 * up, or some changes later: one timer that is due in a month must not keep all that are cancelled behind it.
 */
export class DueIndex<R extends object> {
  readonly #table: Table<number, R>;
  readonly #dueOf: (row: R) => number | undefined;
  readonly #heap = new Heap<Entry>(
    (a, b) => a.dueAtMs < b.dueAtMs || (a.dueAtMs === b.dueAtMs && a.key < b.key),
    (entry) => this.#isCurrent(entry),
  );

  readonly #paged: RankedKeys<number> | undefined;

  /** `paged`: the due dates of the rows that are paged out. Only {@link next} includes them. */
  constructor(table: Table<number, R>, dueOf: (row: R) => number | undefined, paged?: RankedKeys<number>) {
    this.#paged = paged;
    this.#table = table;
    this.#dueOf = dueOf;
    table.watch((key, before, after) => {
      const due = after === undefined ? undefined : dueOf(after);
      const dueBefore = before === undefined ? undefined : dueOf(before);
      if (due === dueBefore) return;
      if (dueBefore !== undefined) this.#heap.dropSomeOutdated();
      if (due !== undefined) this.#heap.push({ dueAtMs: due, key });
    });
  }

  /** Number of entries, with the outdated ones. */
  get size(): number {
    return this.#heap.size;
  }

  /** The earliest due date; undefined when nothing waits. */
  next(): number | undefined {
    const paged = this.#paged === undefined || this.#paged.size === 0 ? undefined : this.#paged.firstRank;
    for (;;) {
      const first = this.#heap.peek();
      if (first === undefined) return paged;
      if (this.#isCurrent(first)) return Math.min(first.dueAtMs, paged ?? first.dueAtMs);
      this.#heap.pop();
    }
  }

  /**
   * Keys due at `nowMs` or before, earliest first, at most `max`. They stay in the heap until their row changes: the caller turns them into
   * commands and asks again only when those are processed. The list stops before the first row that is only in the store.
   */
  due(nowMs: number, max: number): number[] {
    const taken: Entry[] = [];
    const keys = new Set<number>();
    while (keys.size < max) {
      const first = this.#heap.peek();
      if (first === undefined || first.dueAtMs > nowMs || this.#paged?.beginsBefore(first.dueAtMs, first.key) === true) break;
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
    const row = this.#table.peek(entry.key);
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
 * How long after its expiry a row makes a cleanup command due, in milliseconds. Until then a new row may remove it, which needs no record
 * in the log. The one command then removes all rows that have expired in this span.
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
  readonly paged: PagedRows<string, R>;
  readonly #keptMs: number;
  readonly #order = new Heap<Age>(
    (a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.key < b.key),
    (age) => this.#isCurrent(age),
  );

  /** `paged`: the rows, with `atMs` as their date. `keptMs`: how long a row is remembered at least. */
  constructor(paged: PagedRows<string, R>, keptMs: number) {
    this.paged = paged;
    this.#keptMs = keptMs;
    paged.table.watch((key, before, after) => {
      if (after === undefined && paged.isMoving) this.#order.dropSomeOutdated();
      if (after !== undefined && before?.atMs !== after.atMs) this.#order.push({ key, atMs: after.atMs });
    });
  }

  /** When {@link expireMany} is due; undefined without rows. */
  next(): number | undefined {
    const oldest = this.#oldest();
    return oldest && oldest.atMs + this.#keptMs + EXPIRY_DELAY_MS;
  }

  /** Whether a row of this time, or an older one, is left. */
  hasRowUntil(atMs: number): boolean {
    return (this.#oldest()?.atMs ?? Number.POSITIVE_INFINITY) <= atMs;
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
      if (oldest === this.#order.peek()) this.#order.pop();
      this.paged.delete(oldest.key, oldest.atMs);
    }
  }

  #isCurrent({ key, atMs }: Age): boolean {
    return this.paged.table.peek(key)?.atMs === atMs;
  }

  #oldest(): Age | undefined {
    const { dates } = this.paged;
    const resident = this.#oldestResident();
    if (dates.size === 0 || (resident !== undefined && !dates.beginsBefore(resident.atMs, resident.key))) return resident;
    return { key: dates.firstKey as string, atMs: dates.firstRank };
  }

  #oldestResident(): Age | undefined {
    for (;;) {
      const oldest = this.#order.peek();
      if (oldest === undefined || this.#isCurrent(oldest)) return oldest;
      // A row that was put again, or undone, has left an older entry behind.
      this.#order.pop();
    }
  }
}
