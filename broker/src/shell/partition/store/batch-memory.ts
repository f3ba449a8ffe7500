/**
 * An arena for the encoded rows of one write batch of the state store. The next batch uses it again. With new buffers for each batch, V8
 * would collect garbage in the whole heap every few seconds while many rows come.
 */

/** Bytes that are allocated together. A longer piece has memory of its own, which is not used again. */
const CHUNK_BYTES = 1024 * 1024;

/** Gives out pieces of memory until {@link BatchMemory.reset} takes all of them back. */
export class BatchMemory {
  #chunks: Buffer[] = [];
  /** The number of chunks that the current batch uses. Only the last of them has space left. */
  #begun = 0;
  #used = CHUNK_BYTES;

  /** Returns a piece with any content. */
  take(bytes: number): Buffer {
    if (bytes > CHUNK_BYTES) return Buffer.allocUnsafeSlow(bytes);
    if (this.#used + bytes > CHUNK_BYTES) {
      if (this.#begun === this.#chunks.length) this.#chunks.push(Buffer.allocUnsafeSlow(CHUNK_BYTES));
      this.#begun++;
      this.#used = 0;
    }
    const start = this.#used;
    this.#used += bytes;
    return (this.#chunks[this.#begun - 1] as Buffer).subarray(start, this.#used);
  }

  /** Nobody needs the pieces any more. Keeps as much memory as the last batch has needed. */
  reset(): void {
    this.#chunks = this.#chunks.slice(0, this.#begun);
    this.#begun = 0;
    this.#used = CHUNK_BYTES;
  }
}
