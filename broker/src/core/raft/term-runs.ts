/**
 * The Raft term of each log index, run-length encoded: only the indexes where the term changes are stored, a few numbers for a log of any
 * length.
 */
import type { TermStart } from './types.ts';

/** Stands for the term of an index that the log does not have (any more). */
export const NO_TERM = -1;

/** Terms from the last index that was compacted to the last one there is. */
export class TermRuns {
  readonly #indexes: number[];
  readonly #terms: number[];
  #first: number;
  #last: number;

  /** `first` is the lowest index whose term is known; `starts` begins with it. */
  constructor(first: number, last: number, starts: readonly TermStart[]) {
    this.#first = first;
    this.#last = last;
    this.#indexes = starts.length === 0 ? [first] : starts.map(({ index }) => index);
    this.#terms = starts.length === 0 ? [0] : starts.map(({ term }) => term);
  }

  /** Term at an index, or NO_TERM. */
  at(index: number): number {
    if (index < this.#first || index > this.#last) return NO_TERM;
    return this.#terms[this.#runOf(index)] as number;
  }

  /**
   * Highest index, not above the given one, whose term is at most the given one. Below the first
   * known index nothing is known: term 0.
   */
  lastUpTo(index: number, term: number): { readonly index: number; readonly term: number } {
    if (index > this.#last) return { index, term: 0 };
    if (index < this.#first) return { index, term: 0 };
    for (let run = this.#runOf(index), end = index; run >= 0; run--) {
      const found = this.#terms[run] as number;
      if (found <= term) return { index: end, term: found };
      end = (this.#indexes[run] as number) - 1;
    }
    return { index: Math.max(0, this.#first - 1), term: 0 };
  }

  /** Notes an entry behind the last one, or in place of all from its first index on. */
  append(first: number, last: number, term: number): void {
    if (first <= this.#last) this.#cutFrom(first);
    if (this.#terms.at(-1) !== term) {
      this.#indexes.push(first);
      this.#terms.push(term);
    }
    this.#last = last;
  }

  /** Forgets what lies below an index; its own term stays known. */
  compact(index: number): void {
    const run = this.#runOf(index);
    this.#indexes.splice(0, run);
    this.#terms.splice(0, run);
    this.#indexes[0] = index;
    this.#first = index;
  }

  /** Begins anew behind a snapshot. */
  reset(index: number, term: number): void {
    this.#indexes.splice(0, this.#indexes.length, index);
    this.#terms.splice(0, this.#terms.length, term);
    this.#first = index;
    this.#last = index;
  }

  #cutFrom(index: number): void {
    while (this.#indexes.length > 1 && (this.#indexes.at(-1) as number) >= index) {
      this.#indexes.pop();
      this.#terms.pop();
    }
  }

  #runOf(index: number): number {
    let run = this.#indexes.length - 1;
    while (run > 0 && (this.#indexes[run] as number) > index) run--;
    return run;
  }
}
