/** Cuts the bytes of a connection into frames. */
import { ConnectionFault, ERROR, HEAD_BYTES, PAYLOAD_BYTES_MAX, PREFACE } from './frame-types.ts';

/** Takes what the client sends. */
export interface FrameHandler {
  /** The preface has arrived. */
  begin(): void;
  /**
   * One frame has arrived. The payload is in `bytes`, from `from` to `to`. It is valid only during
   * the call: whoever keeps a part of it must copy it.
   */
  frame(type: number, flags: number, stream: number, bytes: Buffer, from: number, to: number): void;
}

/**
 * Reads frames where they lie. Only a frame that comes in several pieces is copied, into a buffer
 * of its own size.
 */
export class FrameReader {
  readonly #handler: FrameHandler;
  /** Bytes of the preface that have arrived. */
  #prefaceBytes = 0;
  /** Beginning of a frame that has not arrived completely. */
  #partial: Buffer = Buffer.allocUnsafeSlow(HEAD_BYTES);
  #partialBytes = 0;

  constructor(handler: FrameHandler) {
    this.#handler = handler;
  }

  /** Whether the client has sent the preface. */
  get hasBegun(): boolean {
    return this.#prefaceBytes === PREFACE.length;
  }

  /** Reads what has arrived. Throws {@link ConnectionFault} when it cannot be read. */
  read(chunk: Buffer): void {
    let at = this.hasBegun ? 0 : this.#preface(chunk);
    if (this.#partialBytes > 0) at = this.#complete(chunk, at);
    while (chunk.length - at >= HEAD_BYTES) {
      const end = at + HEAD_BYTES + payloadBytes(chunk, at);
      if (end > chunk.length) break;
      this.#take(chunk, at, end);
      at = end;
    }
    if (at < chunk.length) this.#complete(chunk, at);
  }

  #preface(chunk: Buffer): number {
    const length = Math.min(chunk.length, PREFACE.length - this.#prefaceBytes);
    if (chunk.compare(PREFACE, this.#prefaceBytes, this.#prefaceBytes + length, 0, length) !== 0)
      throw new ConnectionFault(ERROR.protocol, 'the connection does not begin with the preface of HTTP/2');
    this.#prefaceBytes += length;
    if (this.hasBegun) this.#handler.begin();
    return length;
  }

  /**
   * Adds to the partial frame, and takes it when it is complete. Returns the position behind it.
   */
  #complete(chunk: Buffer, from: number): number {
    let at = from;
    while (at < chunk.length) {
      const size = this.#partialBytes < HEAD_BYTES ? HEAD_BYTES : HEAD_BYTES + payloadBytes(this.#partial, 0);
      if (size > this.#partial.length) this.#grow(size);
      const count = Math.min(chunk.length - at, size - this.#partialBytes);
      chunk.copy(this.#partial, this.#partialBytes, at, at + count);
      this.#partialBytes += count;
      at += count;
      if (this.#partialBytes >= HEAD_BYTES && this.#partialBytes === HEAD_BYTES + payloadBytes(this.#partial, 0)) {
        const whole = this.#partial;
        const end = this.#partialBytes;
        this.#partialBytes = 0;
        this.#partial = Buffer.allocUnsafeSlow(HEAD_BYTES);
        this.#take(whole, 0, end);
        return at;
      }
    }
    return at;
  }

  #grow(size: number): void {
    const larger = Buffer.allocUnsafeSlow(size);
    this.#partial.copy(larger, 0, 0, this.#partialBytes);
    this.#partial = larger;
  }

  #take(bytes: Buffer, at: number, end: number): void {
    this.#handler.frame(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, bytes.readUInt32BE(at + 5) & 0x7fff_ffff, bytes, at + HEAD_BYTES, end);
  }
}

/** Returns the length that a frame announces. Checks it before anything is allocated. */
function payloadBytes(bytes: Buffer, at: number): number {
  const length = ((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
  if (length > PAYLOAD_BYTES_MAX) throw new ConnectionFault(ERROR.frameSize, `a frame has ${length} bytes (limit ${PAYLOAD_BYTES_MAX})`);
  return length;
}
