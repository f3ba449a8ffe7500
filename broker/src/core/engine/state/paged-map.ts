/**
 * A map that grows in pieces: no rehash of a million entries at once, no limit of 16.7 million.
 */
import { CounterMap } from './counter-map.ts';

/**
 * Pieces; a power of two. At ten million entries each holds about ten thousand, which rehashes in
 * well under a millisecond.
 */
export const PIECES = 1024;
/**
 * So many counters in a row lie in the same piece, as a power of two. What runs now has the newest counters, so
 * it lies in one or two small pieces, which stay in the caches of the processor.
 */
const PIECE_BITS = 14;

/** Map from counters or text to rows, split over many small maps. */
export class PagedMap<K extends number | string, V> {
  readonly #counters: (CounterMap<V> | undefined)[] = [];
  readonly #texts: (Map<string, V> | undefined)[] = [];
  /** The piece that became empty last. The others are dropped, because they would take a megabyte for each map. */
  #spare: CounterMap<V> | undefined;
  /**
   * The first counter beyond the newest piece. It begins as no small integer: when V8 has to widen the field later, it discards
   * the optimized code of the whole engine.
   */
  #end = Number.NEGATIVE_INFINITY;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    // Most kinds of rows are rare, but each step looks for them.
    if (this.#size === 0) return undefined;
    if (typeof key === 'number') return this.#counters[pieceOfCounter(key)]?.get(key);
    return this.#texts[pieceOfText(key)]?.get(key);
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

  /** All entries, piece by piece, in no order that means anything. */
  *entries(): IterableIterator<[K, V]> {
    for (const piece of this.#counters) if (piece !== undefined) yield* piece.entries() as Iterable<[K, V]>;
    for (const piece of this.#texts) if (piece !== undefined) yield* piece.entries() as Iterable<[K, V]>;
  }

  /** All entries with counters. Those with the highest counters come first, but for the order within a piece. `last` is the highest. */
  *newestEntries(last: number): IterableIterator<[number, V]> {
    const first = pieceOfCounter(last) + PIECES;
    for (let index = first; index > first - PIECES; index--) yield* this.#counters[index & (PIECES - 1)]?.entries() ?? [];
  }

  /** The counters of one piece, from 0 to {@link PIECES}, in ascending order. */
  countersOf(piece: number): readonly number[] {
    return [...(this.#counters[piece]?.entries() ?? [])].map(([key]) => key).sort((one, other) => one - other);
  }

  #setCounter(key: number, value: V): V | undefined {
    return (this.#counters[pieceOfCounter(key)] ?? this.#begin(key)).set(key, value);
  }

  #begin(key: number): CounterMap<V> {
    if (key >= this.#end && this.#size > 0) {
      this.#end = key - (key % 2 ** PIECE_BITS) + 2 ** PIECE_BITS;
      // The older pieces have lost most of their entries by now.
      for (const piece of this.#counters) piece?.fit();
    }
    const piece = this.#spare ?? new CounterMap<V>();
    this.#spare = undefined;
    this.#counters[pieceOfCounter(key)] = piece;
    return piece;
  }

  #deleteCounter(key: number): V | undefined {
    const index = pieceOfCounter(key);
    const piece = this.#counters[index];
    const before = piece?.delete(key);
    if (piece?.size === 0) {
      this.#spare = piece;
      this.#counters[index] = undefined;
    }
    return before;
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

function pieceOfCounter(key: number): number {
  return (key >>> PIECE_BITS) & (PIECES - 1);
}

function pieceOfText(key: string): number {
  let hash = key.length;
  for (let index = Math.max(0, key.length - 8); index < key.length; index++) hash = (hash * 31 + key.charCodeAt(index)) | 0;
  return hash & (PIECES - 1);
}
