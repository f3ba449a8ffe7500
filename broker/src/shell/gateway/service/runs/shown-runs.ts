/**
 * For a client that watches the runs of a filter: remembers which runs it was sent, so that it is told only of the removal of those. Memory
 * is bounded, so in doubt a removal is sent.
 */

/** Most runs that are remembered. Beyond it, the run that has been quiet longest is forgotten. */
const RUNS_MAX = 10_000;

export class ShownRuns {
  /** False: the reader was told of the removal. */
  readonly #runs = new Map<bigint, { readonly isShown: boolean; readonly enqueuedAtMs: number }>();
  #unknownUntilMs: number;

  /** `unknownUntilMs`: the reader may have any run that was enqueued until then, as after a reconnection. */
  constructor(unknownUntilMs: number) {
    this.#unknownUntilMs = unknownUntilMs;
  }

  add(key: bigint, enqueuedAtMs: number): void {
    this.#note(key, true, enqueuedAtMs);
  }

  /** Returns whether the reader may have had the run. */
  remove(key: bigint, enqueuedAtMs: number): boolean {
    const mayBeUnknown = enqueuedAtMs <= this.#unknownUntilMs;
    const mayBeShown = this.#runs.get(key)?.isShown ?? mayBeUnknown;
    if (mayBeUnknown) this.#note(key, false, enqueuedAtMs);
    else this.#runs.delete(key);
    return mayBeShown;
  }

  #note(key: bigint, isShown: boolean, enqueuedAtMs: number): void {
    this.#runs.delete(key);
    this.#runs.set(key, { isShown, enqueuedAtMs });
    const [oldest] = this.#runs.size > RUNS_MAX ? this.#runs : [];
    if (oldest === undefined) return;
    this.#runs.delete(oldest[0]);
    if (oldest[1].isShown) this.#unknownUntilMs = Math.max(this.#unknownUntilMs, oldest[1].enqueuedAtMs);
  }
}
