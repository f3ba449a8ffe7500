/** The write buffer of a log: it collects appended frames (encoded batches), so that one sync needs one write for all of them. */

/** Frames are written before the next sync when the buffer holds more bytes than this. */
export const STAGED_BYTES_MAX = 1 << 20;

const BUFFER_BYTES_MIN = 64 * 1024;

/** Frames that were appended and not yet written to the file. */
export class Staging {
  readonly #tailBytes: number;
  #buffer = Buffer.alloc(BUFFER_BYTES_MIN);
  #bytes = 0;

  /** `tailBytes`: how many zero bytes can follow the last frame. They mark the end of the log in the file. */
  constructor(tailBytes: number) {
    this.#tailBytes = tailBytes;
  }

  /** Number of staged bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  get buffer(): Buffer {
    return this.#buffer;
  }

  /**
   * Reserves space for a frame and returns its offset in {@link buffer}. The call may replace the
   * buffer by a larger one.
   */
  reserve(frameBytes: number): number {
    const start = this.#bytes;
    const needed = start + frameBytes + this.#tailBytes;
    if (needed > this.#buffer.length) {
      const larger = Buffer.alloc(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(larger, 0, 0, start);
      this.#buffer = larger;
    }
    this.#bytes += frameBytes;
    return start;
  }

  /**
   * Returns the staged bytes and `zeroBytes` zeros after them. The view is valid until the
   * next {@link reserve}.
   */
  withZeros(zeroBytes: number): Buffer {
    if (zeroBytes > this.#tailBytes) throw new Error(`Expected at most ${this.#tailBytes} zeros behind the frames, but got ${zeroBytes}`);
    const end = this.#bytes + zeroBytes;
    this.#buffer.fill(0, this.#bytes, end);
    return this.#buffer.subarray(0, end);
  }

  clear(): void {
    this.#bytes = 0;
    // One very large batch must not keep its memory.
    if (this.#buffer.length > STAGED_BYTES_MAX * 2) this.#buffer = Buffer.alloc(STAGED_BYTES_MAX);
  }
}
