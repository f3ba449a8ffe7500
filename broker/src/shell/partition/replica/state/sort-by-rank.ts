/**
 * Sorts keys by a number, their rank, to build the in-memory index of a large table at a start. It is a radix sort: for a million entries,
 * it takes a tenth of the time of a comparison sort.
 */
import { turn } from '../../../platform/event-loop.ts';
import type { Columns } from './summary.ts';

/** Values of one digit; a power of two. */
const DIGITS = 2 ** 11;

/**
 * Sorts entries whose ranks are whole numbers. Those with equal ranks keep their order. `spare` must have the same size. Both are
 * overwritten, and one of them is returned.
 */
export async function sortByRank(entries: Columns, spare: Columns): Promise<Columns> {
  const { lowest, highest, isSorted } = survey(entries.ranks);
  let [from, to] = [entries, spare];
  for (let unit = 1; !isSorted && unit <= highest - lowest; unit *= DIGITS) {
    await turn();
    sortByDigit(from, to, lowest, 1 / unit);
    [from, to] = [to, from];
  }
  return from;
}

/**
 * Finds the range of the ranks. `lowest` is at most 0, so that subtracting it from a large rank is exact unless there are negative ranks.
 */
function survey(ranks: Float64Array): { readonly lowest: number; readonly highest: number; readonly isSorted: boolean } {
  let lowest = 0;
  let highest = Number.NEGATIVE_INFINITY;
  let isSorted = true;
  for (let at = 0; at < ranks.length; at++) {
    const rank = ranks[at] as number;
    if (rank < lowest) lowest = rank;
    if (rank < highest) isSorted = false;
    else highest = rank;
  }
  return { lowest, highest, isSorted };
}

function sortByDigit({ ranks, keys }: Columns, to: Columns, lowest: number, scale: number): void {
  const places = placesOf(ranks, lowest, scale);
  for (let at = 0; at < ranks.length; at++) {
    const rank = ranks[at] as number;
    const digit = digitOf(rank, lowest, scale);
    const place = places[digit] as number;
    places[digit] = place + 1;
    to.ranks[place] = rank;
    to.keys[place] = keys[at] as number;
  }
}

/** Where the entries of each digit begin. */
function placesOf(ranks: Float64Array, lowest: number, scale: number): Int32Array {
  const places = new Int32Array(DIGITS + 1);
  for (let at = 0; at < ranks.length; at++) (places[digitOf(ranks[at] as number, lowest, scale) + 1] as number)++;
  for (let digit = 1; digit < DIGITS; digit++) (places[digit] as number) += places[digit - 1] as number;
  return places;
}

function digitOf(rank: number, lowest: number, scale: number): number {
  return ((rank - lowest) * scale) & (DIGITS - 1);
}
