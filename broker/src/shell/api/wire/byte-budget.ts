/** Limits the memory that peers can make the server use. */

/** Bytes that may be in use at the same time. A budget can be a part of a larger one. */
export class ByteBudget {
  readonly #bytesMax: number;
  readonly #whole: ByteBudget | undefined;
  #used = 0;

  constructor(bytesMax: number, whole?: ByteBudget) {
    this.#bytesMax = bytesMax;
    this.#whole = whole;
  }

  /** Takes bytes. Returns false and takes nothing when that would exceed a limit. */
  take(bytes: number): boolean {
    if (this.#used + bytes > this.#bytesMax) return false;
    if (this.#whole !== undefined && !this.#whole.take(bytes)) return false;
    this.#used += bytes;
    return true;
  }

  give(bytes: number): void {
    this.#used -= bytes;
    this.#whole?.give(bytes);
  }
}
