/**
 * A sorted set of keys, each with a number, its rank, such as a date or a hash. It lies in typed arrays, like the leaves of a B-tree. An
 * entry takes 6 to 16 bytes, and the garbage collector does not see it.
 */

type Key = number | string;

/** What typed arrays and arrays have in common. */
interface Column<T> {
  [index: number]: T;
  readonly BYTES_PER_ELEMENT?: number;
  copyWithin(target: number, start: number, end: number): unknown;
  slice(): Column<T>;
}

/** The kind of array that can hold every rank of a set. */
interface RankArray {
  readonly BYTES_PER_ELEMENT: number;
  new (length: number): Column<number> & { set(ranks: ArrayLike<number>): void };
}

interface Leaf<K> {
  length: number;
  readonly ranks: Column<number>;
  keys: Column<K>;
}

/** Entries of a leaf. An insertion moves half of them. */
const LEAF_ENTRIES = 1024;
/** Neighbours with so few entries together become one leaf. */
const MERGED_ENTRIES_MAX = (3 * LEAF_ENTRIES) / 4;
const POINTER_BYTES = 8;

/** The lowest rank comes first, and within a rank the lowest key. One set has keys of one kind. */
export class RankedKeys<K extends Key> {
  readonly #Ranks: RankArray;
  /** In order. None is empty. */
  #leaves: Leaf<K>[] = [];
  #size = 0;

  constructor(ranks: RankArray) {
    this.#Ranks = ranks;
  }

  get size(): number {
    return this.#size;
  }

  /** Estimated, and without the characters of texts. */
  get bytes(): number {
    const last = this.#leaves.at(-1);
    const entryBytes = (last?.ranks.BYTES_PER_ELEMENT ?? 0) + (last?.keys.BYTES_PER_ELEMENT ?? POINTER_BYTES);
    return entryBytes * Math.min(2 * this.#size, this.#leaves.length * LEAF_ENTRIES);
  }

  get rankBytes(): number {
    return this.#Ranks.BYTES_PER_ELEMENT;
  }

  /** Infinite for an empty set. */
  get firstRank(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : (this.#leaves[0]?.ranks[0] as number);
  }

  get firstKey(): K | undefined {
    return this.#leaves[0]?.keys[0];
  }

  /** Whether the first entry comes before this one. */
  beginsBefore(rank: number, key: K): boolean {
    return this.#size > 0 && isBefore(this.#leaves[0] as Leaf<K>, 0, rank, key);
  }

  has(rank: number, key: K): boolean {
    const leaf = this.#leaves[this.#leafOf(rank, key)];
    return leaf !== undefined && isAt(leaf, placeOf(leaf, rank, key), rank, key);
  }

  add(rank: number, key: K): void {
    if (this.#size === 0) this.#leaves.push(this.#newLeaf(key));
    const index = this.#leafOf(rank, key);
    let leaf = this.#leaves[index] as Leaf<K>;
    let at = placeOf(leaf, rank, key);
    if (isAt(leaf, at, rank, key)) return;
    if (leaf.length === LEAF_ENTRIES) {
      // Entries that come in their order leave full leaves behind.
      const kept = at === LEAF_ENTRIES ? at : LEAF_ENTRIES / 2;
      const next = this.#newLeaf(key);
      moveEntries(leaf, kept, next);
      this.#leaves.splice(index + 1, 0, next);
      if (at >= kept) [leaf, at] = [next, at - kept];
    }
    if (at < leaf.length) shift(leaf, at, 1);
    setEntry(leaf, at, rank, key);
    leaf.length++;
    this.#size++;
  }

  /** Gives an empty set its entries, much faster than {@link add}. They must be in order, and none may come twice. */
  fill(this: RankedKeys<number>, ranks: Float64Array, keys: Float64Array): void {
    for (let start = 0; start < keys.length; start += LEAF_ENTRIES) {
      const own = keys.subarray(start, start + LEAF_ENTRIES);
      const leaf = { length: own.length, ranks: new this.#Ranks(LEAF_ENTRIES), keys: new (arrayFor(own))(LEAF_ENTRIES) };
      leaf.ranks.set(ranks.subarray(start, start + LEAF_ENTRIES));
      leaf.keys.set(own);
      this.#leaves.push(leaf);
    }
    this.#size = keys.length;
  }

  delete(rank: number, key: K): void {
    const index = this.#leafOf(rank, key);
    const leaf = this.#leaves[index];
    const at = leaf === undefined ? 0 : placeOf(leaf, rank, key);
    if (leaf === undefined || !isAt(leaf, at, rank, key)) return;
    shift(leaf, at + 1, -1);
    leaf.length--;
    this.#size--;
    const before = index === 0 ? undefined : this.#leaves[index - 1];
    if (before !== undefined && before.length + leaf.length <= MERGED_ENTRIES_MAX) moveEntries(leaf, 0, before);
    if (leaf.length === 0) this.#leaves.splice(index, 1);
  }

  /** The first `max` keys from `rank` up to and including `lastRank`. Within `rank` they begin at `fromKey`. */
  range(rank: number, lastRank: number, max: number, fromKey?: K): K[] {
    const keys: K[] = [];
    for (let index = this.#leafOf(rank, fromKey); index < this.#leaves.length; index++) {
      const leaf = this.#leaves[index] as Leaf<K>;
      for (let at = placeOf(leaf, rank, fromKey); at < leaf.length; at++) {
        if (keys.length >= max || (leaf.ranks[at] as number) > lastRank) return keys;
        keys.push(leaf.keys[at] as K);
      }
    }
    return keys;
  }

  copy(): RankedKeys<K> {
    const copy = new RankedKeys<K>(this.#Ranks);
    copy.#leaves = this.#leaves.map(({ length, ranks, keys }) => ({ length, ranks: ranks.slice(), keys: keys.slice() }));
    copy.#size = this.#size;
    return copy;
  }

  /** The first leaf whose last entry is not before this one, or else the last leaf. */
  #leafOf(rank: number, key: K | undefined): number {
    let low = 0;
    for (let high = this.#leaves.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      const leaf = this.#leaves[middle] as Leaf<K>;
      if (isBefore(leaf, leaf.length - 1, rank, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #newLeaf(key: K): Leaf<K> {
    const keys: Column<Key> = typeof key === 'number' ? new Uint32Array(LEAF_ENTRIES) : [];
    return { length: 0, ranks: new this.#Ranks(LEAF_ENTRIES), keys: keys as Column<K> };
  }
}

/** The smallest kind of array that holds these counters. */
function arrayFor(keys: Float64Array): RankArray {
  for (let at = 0; at < keys.length; at++) if ((keys[at] as number) >= 2 ** 32) return Float64Array;
  return Uint32Array;
}

function isBefore<K extends Key>({ ranks, keys }: Leaf<K>, at: number, rank: number, key: K | undefined): boolean {
  const own = ranks[at] as number;
  return own < rank || (own === rank && key !== undefined && (keys[at] as K) < key);
}

function isAt<K>({ length, ranks, keys }: Leaf<K>, at: number, rank: number, key: K): boolean {
  return at < length && ranks[at] === rank && keys[at] === key;
}

/** Where an entry is, or belongs. */
function placeOf<K extends Key>(leaf: Leaf<K>, rank: number, key: K | undefined): number {
  let low = 0;
  for (let high = leaf.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (isBefore(leaf, middle, rank, key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Moves the entries from `at` on one place up (1) or down (-1). */
function shift<K>({ length, ranks, keys }: Leaf<K>, at: number, by: 1 | -1): void {
  ranks.copyWithin(at + by, at, length);
  // V8 has no fast path for `copyWithin` of plain arrays.
  if (!Array.isArray(keys)) keys.copyWithin(at + by, at, length);
  else if (by === 1) keys.splice(at, 0, '');
  else keys.splice(at - 1, 1);
}

function setEntry<K>(leaf: Leaf<K>, at: number, rank: number, key: K): void {
  leaf.ranks[at] = rank;
  leaf.keys[at] = key;
  if (leaf.keys[at] === key) return;
  // The counter needs more than 32 bits.
  leaf.keys = Float64Array.from(leaf.keys as unknown as Uint32Array) as unknown as Column<K>;
  leaf.keys[at] = key;
}

/** Moves the entries from `start` on to the end of another leaf. */
function moveEntries<K>(from: Leaf<K>, start: number, to: Leaf<K>): void {
  for (let at = start; at < from.length; at++) setEntry(to, to.length++, from.ranks[at] as number, from.keys[at] as K);
  from.length = start;
  if (Array.isArray(from.keys)) from.keys.length = start;
}
