/** Indexes of a table by group. They are derived: kept in memory, never stored. */
import { PagedMap } from './paged-map.ts';
import type { Table } from './table.ts';

const NOTHING: readonly never[] = [];

/** The keys of a group with more than one. */
class Keys<K extends number | string> {
  #keys: Set<K>;
  /** The highest key that was ever added. */
  #last: K;
  #isSorted = true;

  constructor(first: K, second: K) {
    this.#keys = new Set(first < second ? [first, second] : [second, first]);
    this.#last = first < second ? second : first;
  }

  get size(): number {
    return this.#keys.size;
  }

  /** The lowest key first. */
  sorted(): ReadonlySet<K> {
    if (!this.#isSorted) this.#keys = new Set([...this.#keys].sort((a, b) => (a < b ? -1 : 1)));
    this.#isSorted = true;
    return this.#keys;
  }

  add(key: K): void {
    this.#keys.add(key);
    if (key > this.#last) this.#last = key;
    else this.#isSorted = false;
  }

  delete(key: K): void {
    this.#keys.delete(key);
  }
}

/**
 * A derived index: from a group (a scope, an element instance, a name) to the keys of the rows that
 * belong to it, the lowest first. So the order is the same after a restart, and after a step that was
 * undone. It watches its table.
 */
export class GroupIndex<G extends number | string, K extends number | string> {
  /** A group with one key, as most are, stores just that key. A Set for each scope of each instance would cost more than all the rest. */
  readonly #groups = new PagedMap<G, K | Keys<K>>();

  /** The keys of a group in their order, as they are now. */
  keys(group: G): readonly K[] {
    const keys = this.#groups.get(group);
    if (keys === undefined) return NOTHING;
    return keys instanceof Keys ? [...keys.sorted()] : [keys];
  }

  /**
   * The keys of a group one by one, for groups that may be large; do not change the table while
   * iterating.
   */
  *each(group: G): Generator<K> {
    const keys = this.#groups.get(group);
    if (keys instanceof Keys) yield* keys.sorted();
    else if (keys !== undefined) yield keys;
  }

  /** The lowest key of a group. */
  first(group: G): K | undefined {
    const keys = this.#groups.get(group);
    return keys instanceof Keys ? keys.sorted().values().next().value : keys;
  }

  has(group: G): boolean {
    return this.#groups.get(group) !== undefined;
  }

  count(group: G): number {
    const keys = this.#groups.get(group);
    if (keys === undefined) return 0;
    return keys instanceof Keys ? keys.size : 1;
  }

  /** The groups that have a row, in any order; do not change the table while iterating. */
  *groups(): Iterable<G> {
    for (const [group] of this.#groups.entries()) yield group;
  }

  /** Groups that have a row. */
  get size(): number {
    return this.#groups.size;
  }

  add(group: G, key: K): void {
    const keys = this.#groups.get(group);
    if (keys === undefined) this.#groups.set(group, key);
    else if (keys instanceof Keys) keys.add(key);
    else if (keys !== key) this.#groups.set(group, new Keys(keys, key));
  }

  remove(group: G, key: K): void {
    const keys = this.#groups.get(group);
    if (keys instanceof Keys) {
      keys.delete(key);
      if (keys.size === 0) this.#groups.delete(group);
    } else if (keys === key) this.#groups.delete(group);
  }
}

/** An index of `table` by what `groupOf` says of a row; undefined keeps a row out. */
export function indexBy<G extends number | string, K extends number | string, R extends object>(
  table: Table<K, R>,
  groupOf: (row: R) => G | undefined,
): GroupIndex<G, K> {
  const index = new GroupIndex<G, K>();
  table.watch((key, before, after) => {
    const left = before === undefined ? undefined : groupOf(before);
    const entered = after === undefined ? undefined : groupOf(after);
    if (left === entered) return;
    if (left !== undefined) index.remove(left, key);
    if (entered !== undefined) index.add(entered, key);
  });
  return index;
}

/**
 * A derived index whose groups are kept in an order of their own, not that of insertion: "the
 * oldest first" must also hold after a restart. Groups of entries by text, each sorted by
 * `compare`; entries that compare as 0 are the same entry.
 */
export class OrderedGroups<E> {
  readonly #groups = new PagedMap<string, E[]>();
  readonly #compare: (a: E, b: E) => number;

  constructor(compare: (a: E, b: E) => number) {
    this.#compare = compare;
  }

  /** The entries of a group in order; do not change the group while iterating, copy first. */
  of(group: string): readonly E[] {
    return this.#groups.get(group) ?? NOTHING;
  }

  /** Where in its group an entry is, or would be. */
  placeOf(group: string, entry: E): number {
    return this.#placeOf(this.of(group), entry);
  }

  add(group: string, entry: E): void {
    const entries = this.#groups.get(group);
    if (entries === undefined) {
      this.#groups.set(group, [entry]);
      return;
    }
    const at = this.#placeOf(entries, entry);
    const found = entries[at];
    if (found === undefined || this.#compare(found, entry) !== 0) entries.splice(at, 0, entry);
  }

  remove(group: string, entry: E): void {
    const entries = this.#groups.get(group);
    if (entries === undefined) return;
    const at = this.#placeOf(entries, entry);
    const found = entries[at];
    if (found === undefined || this.#compare(found, entry) !== 0) return;
    entries.splice(at, 1);
    if (entries.length === 0) this.#groups.delete(group);
  }

  /**
   * Where an entry is, or belongs: the first place whose entry is not before it. New entries mostly
   * come last.
   */
  #placeOf(entries: readonly E[], entry: E): number {
    let low = 0;
    let high = entries.length;
    const last = entries[high - 1];
    if (last !== undefined && this.#compare(last, entry) < 0) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(entries[middle] as E, entry) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Joins several strings into one map key, so that no two different lists give the same key. */
export function groupName(...parts: readonly string[]): string {
  return parts.map((part) => `${part.length}:${part}`).join('');
}
