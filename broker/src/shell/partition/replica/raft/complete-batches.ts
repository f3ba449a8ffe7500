/**
 * The records that the engine writes for one command (a "step") can be too large for one batch of the log. Then its records are in several
 * batches, and they count only when all of them are committed.
 */
import { isContinued } from '../../../../core/protocol/record-codec.ts';
import { isRecord } from './raft-entries.ts';

/** What all kinds of batches have. */
interface InTerm {
  readonly term: number;
}

/**
 * Finds the batches that count. A leader that crashes may leave the first ones of a step without the
 * last. They stay in the log, because committed entries never disappear. Every reader of the log
 * ignores them by the same rule: a batch continues the one before only if the same leader wrote both
 * without anything in between.
 */
export class CompleteBatches<Batch extends InTerm> {
  #waiting: Batch[] = [];

  /** Whether no batch waits for its continuation. */
  get isWhole(): boolean {
    return this.#waiting.length === 0;
  }

  /**
   * Adds the next batch of the log and returns the batches that count from now on, in order.
   * `lastRecord`: its last entry; undefined if it is empty.
   */
  add(batch: Batch, lastRecord: Uint8Array | undefined): readonly Batch[] {
    if (this.#waiting.length > 0 && this.#waiting[0]?.term !== batch.term) this.#waiting = [];
    if (lastRecord === undefined || !isRecord(lastRecord)) {
      this.#waiting = [];
      return [];
    }
    if (isContinued(lastRecord)) {
      this.#waiting.push(batch);
      return [];
    }
    if (this.#waiting.length === 0) return [batch];
    const complete = [...this.#waiting, batch];
    this.#waiting = [];
    return complete;
  }
}
