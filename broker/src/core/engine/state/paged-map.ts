/**
 * The in-memory map under all tables and indexes. Numeric keys are counters: running work has the newest ones, and mostly ends soon. So
 * those lie in a window with one slot for each counter, which needs no search, and in which neighbours share a cache line. Older counters
 * and string keys lie in many small hash maps, the pieces.
 */
import { blank } from './counter-map.ts';
import { CounterPieces, PIECES, pieceOfCounter } from './counter-pieces.ts';

/** Slots of the window; powers of two. The largest takes 64 KiB, and has fewer counters than a piece. */
const WINDOW_MIN = 128;
const WINDOW_MAX = 8192;
/** A window with more slots for each of its entries does not grow. */
const SLOTS_PER_ENTRY_MAX = 32;
/** The window moves so many counters further than it must, so that most new entries need no move. */
const WINDOW_LEAD = 32;

const NO_SLOTS = blank<never>(0);

/** Map from counters or text to rows. One map has keys of one kind. */
export class PagedMap<K extends number | string, V> {
  /** A ring with the counters from {@link #first} on. The lowest bits of a counter are its slot. */
  #window: (V | undefined)[] = NO_SLOTS;
  #first: number;
  #inWindow = 0;
  #size = 0;
  /** The counters below {@link #first}. */
  readonly #older = new CounterPieces<V>();
  readonly #texts: (Map<string, V> | undefined)[] = [];

  constructor() {
    // Not in the declaration: V8 would make a field for small integers, and discard the optimized engine when it has to widen it.
    this.#first = 0;
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    // Most kinds of rows are rare, but each step looks for them.
    if (this.#size === 0) return undefined;
    if (typeof key !== 'number' || key < this.#first) return this.#getHashed(key);
    const window = this.#window;
    return key - this.#first < window.length ? window[key & (window.length - 1)] : undefined;
  }

  /** Returns the value that the key had before. */
  set(key: K, value: V): V | undefined {
    const before = typeof key === 'number' ? this.#setCounter(key, value) : this.#setText(key, value);
    if (before === undefined) this.#size++;
    return before;
  }

  /** Returns the value that the key had; undefined if there was none. */
  delete(key: K): V | undefined {
    if (this.#size === 0) return undefined;
    const before = typeof key === 'number' ? this.#deleteCounter(key) : this.#deleteText(key);
    if (before !== undefined) this.#size--;
    return before;
  }

  /** All entries, in no order that means anything. */
  *entries(): IterableIterator<[K, V]> {
    yield* this.#older.entries() as Iterable<[K, V]>;
    yield* this.#windowEntries() as [K, V][];
    for (const piece of this.#texts) if (piece !== undefined) yield* piece.entries() as Iterable<[K, V]>;
  }

  /** All entries with counters. Those with the highest counters come first, but for the order within a piece. `last` is the highest. */
  *newestEntries(last: number): IterableIterator<[number, V]> {
    yield* this.#windowEntries().reverse();
    const first = pieceOfCounter(last) + PIECES;
    for (let index = first; index > first - PIECES; index--) yield* this.#older.entriesOf(index & (PIECES - 1));
  }

  /** The counters of one piece, from 0 to {@link PIECES}, in ascending order. */
  countersOf(piece: number): readonly number[] {
    const keys: number[] = [];
    if (this.#size > this.#inWindow) for (const [key] of this.#older.entriesOf(piece)) keys.push(key);
    if (keys.length > 1) keys.sort((one, other) => one - other);
    if (piece === pieceOfCounter(this.#first) || piece === pieceOfCounter(this.#first + this.#window.length))
      for (const [key] of this.#windowEntries()) if (pieceOfCounter(key) === piece) keys.push(key);
    return keys;
  }

  #getHashed(key: K): V | undefined {
    if (this.#size === this.#inWindow) return undefined;
    return typeof key === 'number' ? this.#older.get(key) : this.#texts[pieceOfText(key)]?.get(key);
  }

  #setCounter(key: number, value: V): V | undefined {
    if (this.#size === 0) this.#beginWindow(key);
    else if (key < this.#first) return this.#older.set(key, value);
    else if (key - this.#first >= this.#window.length) this.#moveWindow(key + WINDOW_LEAD);
    const window = this.#window;
    const slot = key & (window.length - 1);
    const before = window[slot];
    window[slot] = value;
    if (before === undefined) this.#inWindow++;
    return before;
  }

  #deleteCounter(key: number): V | undefined {
    if (key < this.#first) return this.#older.delete(key);
    const window = this.#window;
    const slot = key & (window.length - 1);
    const before = window[slot];
    if (before === undefined || key - this.#first >= window.length) return undefined;
    window[slot] = undefined;
    this.#inWindow--;
    return before;
  }

  /** The window of an empty map can lie anywhere. */
  #beginWindow(key: number): void {
    if (this.#window === NO_SLOTS) this.#window = blank(WINDOW_MIN);
    this.#first = key - (this.#window.length >> 1);
  }

  /** Makes the window reach up to `end`. Where an entry is in the way, a crowded window grows, and another one gives the entry up. */
  #moveWindow(end: number): void {
    while (this.#inWindow > 0 && end - this.#first > this.#window.length) {
      const { length } = this.#window;
      const key = this.#first;
      if (this.#window[key & (length - 1)] === undefined) this.#first++;
      else if (length < WINDOW_MAX && this.#inWindow * SLOTS_PER_ENTRY_MAX >= length) this.#growWindow();
      else this.#older.set(key, this.#deleteCounter(key) as V);
    }
    if (this.#inWindow === 0) this.#first = end - this.#window.length;
  }

  #growWindow(): void {
    const grown = blank<V>(this.#window.length * 2);
    for (const [key, value] of this.#windowEntries()) grown[key & (grown.length - 1)] = value;
    this.#window = grown;
  }

  /** In ascending order. */
  #windowEntries(): [number, V][] {
    const window = this.#window;
    const entries: [number, V][] = [];
    for (let offset = 0; offset < window.length && entries.length < this.#inWindow; offset++) {
      const value = window[(this.#first + offset) & (window.length - 1)];
      if (value !== undefined) entries.push([this.#first + offset, value]);
    }
    return entries;
  }

  #setText(key: string, value: V): V | undefined {
    const index = pieceOfText(key);
    this.#texts[index] ??= new Map();
    const before = this.#texts[index].get(key);
    this.#texts[index].set(key, value);
    return before;
  }

  #deleteText(key: string): V | undefined {
    const index = pieceOfText(key);
    const piece = this.#texts[index];
    const before = piece?.get(key);
    piece?.delete(key);
    if (piece?.size === 0) this.#texts[index] = undefined;
    return before;
  }
}

function pieceOfText(key: string): number {
  let hash = key.length;
  for (let index = Math.max(0, key.length - 8); index < key.length; index++) hash = (hash * 31 + key.charCodeAt(index)) | 0;
  return hash & (PIECES - 1);
}
