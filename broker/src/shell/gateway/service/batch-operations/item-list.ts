/** The items of a batch operation between their search and their records. Each takes a few bytes, so millions fit into a small heap. */

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { turn } from '../../../platform/event-loop.ts';
import type { BatchItem, ChosenItems } from '../context/batch-types.ts';

/** Items that are compressed together, which takes about a millisecond. */
const ITEMS_PER_CHUNK = 1_000;

export class ItemList implements ChosenItems {
  /** The chunks are kept as strings, because a buffer from zlib would keep its whole block of 16 KiB alive. */
  readonly #chunks: string[] = [];
  #last: BatchItem[] = [];

  get length(): number {
    return this.#chunks.length * ITEMS_PER_CHUNK + this.#last.length;
  }

  push(item: BatchItem): void {
    if (this.#last.push(item) < ITEMS_PER_CHUNK) return;
    this.#chunks.push(deflateRawSync(JSON.stringify(this.#last), { level: 1 }).toString('latin1'));
    this.#last = [];
  }

  *[Symbol.iterator](): Iterator<BatchItem> {
    for (const chunk of this.#chunks) yield* JSON.parse(inflateRawSync(Buffer.from(chunk, 'latin1')).toString()) as BatchItem[];
    yield* this.#last;
  }
}

/** Cuts items into lists of at most `max`. */
export function* piecesOf<T>(items: Iterable<T>, max: number): Iterable<readonly T[]> {
  let piece: T[] = [];
  for (const item of items) {
    if (piece.push(item) < max) continue;
    yield piece;
    piece = [];
  }
  if (piece.length > 0) yield piece;
}

/** Visits all items, and gives other work a turn after each chunk. */
export async function visitItems(items: ChosenItems, visit: (item: BatchItem) => void): Promise<void> {
  let seen = 0;
  for (const item of items) {
    visit(item);
    if (++seen % ITEMS_PER_CHUNK === 0) await turn();
  }
}
