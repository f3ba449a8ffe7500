/** Cuts the bytes of a connection between brokers into messages. */
import { MESSAGE_BYTES_MAX } from './network.ts';

/** Each message begins with its length, an unsigned number of 32 bits, little-endian. */
export const LENGTH_BYTES = 4;

/** Copies each byte once, into the memory of its message. So the caller may overwrite a chunk, and a message keeps none alive. */
export class MessageAssembler {
  readonly #deliver: (message: Uint8Array) => void;
  readonly #length = Buffer.alloc(LENGTH_BYTES);
  /** What the next bytes belong to: a length or a message. */
  #target = this.#length;
  #filledBytes = 0;

  constructor(deliver: (message: Uint8Array) => void) {
    this.#deliver = deliver;
  }

  /** Delivers the messages that a chunk completes. Returns false for a length above {@link MESSAGE_BYTES_MAX}: end the connection. */
  add(chunk: Buffer): boolean {
    for (let at = 0; ;) {
      const target = this.#target;
      const copiedBytes = Math.min(target.length - this.#filledBytes, chunk.length - at);
      // A call of `copy` costs more than some bytes by hand.
      if (copiedBytes > LENGTH_BYTES) chunk.copy(target, this.#filledBytes, at);
      else for (let index = 0; index < copiedBytes; index++) target[this.#filledBytes + index] = chunk[at + index] as number;
      at += copiedBytes;
      this.#filledBytes += copiedBytes;
      if (this.#filledBytes < target.length) return true;
      if (target === this.#length) {
        const length = target.readUInt32LE(0);
        if (length > MESSAGE_BYTES_MAX) return false;
        this.#begin(Buffer.allocUnsafe(length));
      } else {
        this.#begin(this.#length);
        this.#deliver(target);
      }
    }
  }

  #begin(target: Buffer<ArrayBuffer>): void {
    this.#target = target;
    this.#filledBytes = 0;
  }
}
