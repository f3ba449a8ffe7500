/** Limits the sum of the large query answers that are being read or sent. A page has a limit, but callers can ask for many at once. */
import { memoryLimits } from '../../platform/memory-limits.ts';
import type { QueryProblem } from './queries.ts';

/** Smaller answers do not count, so that look-ups go on beside large exports. In bytes. */
const LARGE_BYTES_MIN = 256 * 1024;
/** The share of the heap or the container that answers may use. It is small, because each is in memory as rows, as text and as bytes. */
const MEMORY_SHARE = 1 / 16;

const REFUSAL: QueryProblem = {
  kind: 'unavailable',
  problem: 'too many large answers are under way: retry later, send fewer queries at once, or use a smaller page.limit',
};

export class AnswerBudget {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the function that gives the bytes back. The last answer may exceed the limit, so one of any size can pass. */
  reserve(bytes: number): (() => void) | QueryProblem {
    if (bytes < LARGE_BYTES_MIN) return () => {};
    if (this.#bytes >= this.#bytesMax) return REFUSAL;
    this.#bytes += bytes;
    return () => {
      this.#bytes -= bytes;
    };
  }
}

const { heapBytes, containerBytes } = memoryLimits();

/** That of this process. */
export const answerBudget: AnswerBudget = new AnswerBudget(MEMORY_SHARE * Math.min(heapBytes, containerBytes));
