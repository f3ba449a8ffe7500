/**
 * Shares the event loop. A loop that awaits only finished promises never lets Node handle sockets
 * and timers. Such a loop must work in pieces of some milliseconds, and await {@link turn} before
 * each piece.
 */
import type { Clock } from './clock.ts';

/** Longest piece of a loop that measures its pieces, in milliseconds. One round of it may add to that. */
const PIECE_MS_MAX = 5;

const waiting: (() => void)[] = [];
const afterReads: (() => void)[] = [];

/**
 * Resolves when the caller may begin its next piece. The event loop runs one piece per round, in
 * the order of the calls. So a hundred loops delay other work no longer than one loop.
 */
export function turn(): Promise<void> {
  return new Promise((resolve) => {
    if (waiting.push(resolve) === 1) setImmediate(runNext);
  });
}

/**
 * Calls `run` when this round of the event loop has read from all sockets. What they have caused can then leave in one
 * write. Unlike the pieces of {@link turn}, all such calls run in the same round.
 */
export function atEndOfRound(run: () => void): void {
  if (afterReads.push(run) === 1) setImmediate(endRound);
}

/**
 * Whether anything waits for a round of the event loop. A simulation runs all pieces before its time advances.
 */
export function hasWork(): boolean {
  return waiting.length > 0 || afterReads.length > 0;
}

/** Measures the pieces of a loop whose rounds take from some microseconds to a large part of a second. */
export class Pieces {
  readonly #clock: Clock;
  #startedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The loop begins, or has waited. */
  begin(): void {
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** Whether the loop must await {@link next} before it goes on. */
  get isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs > PIECE_MS_MAX;
  }

  /** Resolves when the next piece may begin. */
  async next(): Promise<void> {
    await turn();
    this.begin();
  }
}

function endRound(): void {
  for (const run of afterReads.splice(0)) run();
}

function runNext(): void {
  waiting.shift()?.();
  if (waiting.length > 0) setImmediate(runNext);
}
