/**
 * A map from integers (the engine's counted keys) to values that is split into many small hash maps, its pieces. So it never rehashes a
 * million entries at once, and is not bound to the 16.7 million entries of a built-in Map.
 */
import { CounterMap } from './counter-map.ts';

/**
 * Pieces; a power of two. At ten million entries each holds about ten thousand, which rehashes in
 * well under a millisecond.
 */
export const PIECES = 1024;
/** 2 ** PIECE_BITS consecutive keys share a piece. So rows of about the same age lie in one or two small pieces. */
const PIECE_BITS = 14;

/** Map from counters to values, split over many small maps. */
export class CounterPieces<V> {
  readonly #pieces: (CounterMap<V> | undefined)[] = [];
  /** The piece that became empty last, for reuse. Other empty ones are dropped, because they would add a megabyte to each map. */
  #spare: CounterMap<V> | undefined;
  /**
   * The first counter beyond the newest piece. Its initial value is a float, because if V8 had to widen the field later, it would discard
   * the optimized code of the whole engine.
   */
  #end = Number.NEGATIVE_INFINITY;

  get(key: number): V | undefined {
    return this.#pieces[pieceOfCounter(key)]?.get(key);
  }

  /** Returns the value that the key had before. */
  set(key: number, value: V): V | undefined {
    return (this.#pieces[pieceOfCounter(key)] ?? this.#begin(key)).set(key, value);
  }

  /** Returns the value that the key had; undefined if there was none. */
  delete(key: number): V | undefined {
    const index = pieceOfCounter(key);
    const piece = this.#pieces[index];
    const before = piece?.delete(key);
    if (piece?.size === 0) {
      this.#spare = piece;
      this.#pieces[index] = undefined;
    }
    return before;
  }

  *entries(): Generator<[number, V]> {
    for (const piece of this.#pieces) if (piece !== undefined) yield* piece.entries();
  }

  entriesOf(piece: number): Iterable<[number, V]> {
    return this.#pieces[piece]?.entries() ?? [];
  }

  #begin(key: number): CounterMap<V> {
    if (key >= this.#end) {
      this.#end = key - (key % 2 ** PIECE_BITS) + 2 ** PIECE_BITS;
      // The older pieces have lost most of their entries by now.
      for (const piece of this.#pieces) piece?.fit();
    }
    const piece = this.#spare ?? new CounterMap<V>();
    this.#spare = undefined;
    this.#pieces[pieceOfCounter(key)] = piece;
    return piece;
  }
}

/** From 0 to {@link PIECES}. */
export function pieceOfCounter(key: number): number {
  return (key >>> PIECE_BITS) & (PIECES - 1);
}
