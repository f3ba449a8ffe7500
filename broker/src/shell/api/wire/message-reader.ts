/** Puts the messages of a request together that come in several pieces. */
import type { ByteBudget } from './byte-budget.ts';

/** Bytes in front of each message: whether it is compressed, and its length. */
export const PREFIX_BYTES = 5;
/** Largest request, bytes. It holds before and after unpacking. */
export const REQUEST_BYTES_MAX = 4 * 1024 * 1024;
const FIRST_BYTES = 1024;
/**
 * Buffers that a message has outgrown, by size: one for each power of two, so less than twice {@link REQUEST_BYTES_MAX} in all.
 * Without them, a large message would leave up to twice its size as further garbage.
 */
const outgrown = new Map<number, Buffer>();

/** Why a request cannot be read. */
export interface ReadFault {
  readonly kind: 'tooLarge' | 'budget';
  readonly bytes: number;
}

/** Reads the length-prefixed messages of one request (gRPC over HTTP/2, "Requests"). */
export class MessageReader {
  readonly #budget: ByteBudget;
  readonly #take: (message: Buffer, flag: number) => void;
  /** Beginning of a message, with its prefix. Grows with what arrives, not with what is announced. */
  #partial: Buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  #bytes = 0;
  #isClosed = false;

  /** `take` gets each whole message and its first byte, the flag. It may keep the bytes. */
  constructor(budget: ByteBudget, take: (message: Buffer, flag: number) => void) {
    this.#budget = budget;
    this.#take = take;
  }

  /** Whether the last message has not arrived completely. */
  get isWithinMessage(): boolean {
    return this.#bytes > 0;
  }

  read(chunk: Buffer, from: number, to: number): ReadFault | undefined {
    let at = from;
    // Stop if a message has ended the call, because memory reserved after that would never be returned to the budget.
    while (at < to && !this.#isClosed) {
      const size = this.#bytes < PREFIX_BYTES ? PREFIX_BYTES : PREFIX_BYTES + this.#partial.readUInt32BE(1);
      const count = Math.min(to - at, size - this.#bytes);
      const fault = this.#reserve(this.#bytes + count, size);
      if (fault !== undefined) return fault;
      chunk.copy(this.#partial, this.#bytes, at, at + count);
      this.#bytes += count;
      at += count;
      if (this.#bytes < PREFIX_BYTES) return undefined;
      const length = this.#partial.readUInt32BE(1);
      if (length > REQUEST_BYTES_MAX) return { kind: 'tooLarge', bytes: length };
      if (this.#bytes === PREFIX_BYTES + length) this.#finish();
    }
    return undefined;
  }

  /** Forgets what has arrived, and reads nothing more. */
  close(): void {
    this.#isClosed = true;
    this.#drop();
  }

  #drop(): void {
    this.#budget.give(this.#held);
    this.#partial = Buffer.allocUnsafeSlow(FIRST_BYTES);
    this.#bytes = 0;
  }

  /** Bytes that count in the budget. The first buffer does not. */
  get #held(): number {
    return this.#partial.length - FIRST_BYTES;
  }

  #reserve(needed: number, whole: number): ReadFault | undefined {
    if (needed <= this.#partial.length) return undefined;
    const size = Math.min(2 ** (32 - Math.clz32(needed - 1)), whole);
    if (!this.#budget.take(size - this.#partial.length)) return { kind: 'budget', bytes: size };
    const larger = outgrown.get(size) ?? Buffer.allocUnsafeSlow(size);
    outgrown.delete(size);
    outgrown.set(this.#partial.length, this.#partial);
    this.#partial.copy(larger, 0, 0, this.#bytes);
    this.#partial = larger;
    return undefined;
  }

  #finish(): void {
    const message = this.#partial.subarray(PREFIX_BYTES, this.#bytes);
    const flag = this.#partial[0] ?? 0;
    this.#drop();
    this.#take(message, flag);
  }
}
