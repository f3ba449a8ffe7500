/**
 * Sends the data of all streams of a connection, as far as the peer and the socket take it
 * (RFC 9113, section 5.2).
 */
import type { ByteBudget } from './byte-budget.ts';
import { ConnectionFault, DEFAULT_WINDOW_BYTES, ERROR, FRAME, PAYLOAD_BYTES_MAX, WINDOW_BYTES_MAX } from './frame-types.ts';
import type { FrameWriter, Sent } from './frame-writer.ts';

/**
 * Above this many bytes in the socket, data waits in its stream. So a small answer never waits
 * behind more than this.
 */
const SOCKET_BYTES_MAX = 256 * 1024;

/** Bytes that wait for their turn. */
interface Part {
  readonly bytes: Uint8Array;
  readonly sent: Sent | undefined;
}

/** The outgoing data of one stream. */
export class SendStream {
  readonly id: number;
  /** Whether the response headers were sent. */
  hasHead = false;
  /** Bytes that the peer accepts now. Negative after it has made its windows smaller. */
  windowBytes: number;
  readonly parts: Part[] = [];
  /** Bytes of the first part that are sent already. */
  offset = 0;
  waitingBytes = 0;
  /** Whether the stream is in the list of those that can send. */
  isReady = false;
  /** Told when nothing waits any more. */
  readonly owner: SendOwner;

  constructor(id: number, windowBytes: number, owner: SendOwner) {
    this.id = id;
    this.windowBytes = windowBytes;
    this.owner = owner;
  }
}

/** The call whose responses are sent. */
export interface SendOwner {
  /** Everything that waited is sent. */
  drained(): void;
}

/** The data of one connection that waits to be sent. */
export class SendQueue {
  readonly #writer: FrameWriter;
  readonly #budget: ByteBudget;
  readonly #onOverflow: () => void;
  /** Streams that have data and a window, in the order of their turns. */
  #ready: SendStream[] = [];
  #windowBytes = DEFAULT_WINDOW_BYTES;
  #streamWindowBytes = DEFAULT_WINDOW_BYTES;
  #hasOverflowed = false;

  /** `onOverflow` is called when the peer reads so slowly that the budget is used up. */
  constructor(writer: FrameWriter, budget: ByteBudget, onOverflow: () => void) {
    this.#writer = writer;
    this.#budget = budget;
    this.#onOverflow = onOverflow;
  }

  open(id: number, owner: SendOwner): SendStream {
    return new SendStream(id, this.#streamWindowBytes, owner);
  }

  /** Whether this many bytes can be sent now, in one frame. */
  hasRoom(stream: SendStream, bytes: number): boolean {
    return (
      stream.waitingBytes === 0 &&
      bytes <= stream.windowBytes &&
      bytes <= this.#windowBytes &&
      bytes <= PAYLOAD_BYTES_MAX &&
      this.#writer.unsentBytes <= SOCKET_BYTES_MAX
    );
  }

  /** Writes the head of a frame for which there is {@link hasRoom}. */
  head(stream: SendStream, bytes: number): void {
    stream.windowBytes -= bytes;
    this.#windowBytes -= bytes;
    this.#writer.head(FRAME.data, 0, stream.id, bytes);
  }

  /** Adds data that waits for its turn. The bytes must not change any more. */
  add(stream: SendStream, bytes: Uint8Array, sent?: Sent): void {
    // An overflow ends all streams, so nothing is queued after it: that memory would never be returned to the budget.
    this.#hasOverflowed ||= !this.#budget.take(bytes.length);
    if (this.#hasOverflowed) return this.#onOverflow();
    stream.parts.push({ bytes, sent });
    stream.waitingBytes += bytes.length;
    this.#enter(stream);
  }

  /** Sends what can be sent: one frame of each stream in turn. */
  send(): void {
    while (this.#ready.length > 0 && this.#windowBytes > 0 && this.#writer.unsentBytes <= SOCKET_BYTES_MAX) {
      const turn = this.#ready;
      this.#ready = [];
      for (const stream of turn) {
        stream.isReady = false;
        if (this.#windowBytes > 0 && this.#writer.unsentBytes <= SOCKET_BYTES_MAX) this.#frame(stream);
        this.#enter(stream);
      }
    }
  }

  /** Forgets the data of a stream that has ended. Its callbacks are not called. */
  drop(stream: SendStream): void {
    this.#budget.give(stream.waitingBytes);
    stream.waitingBytes = 0;
    stream.parts.length = 0;
  }

  /** The peer accepts more bytes of a stream, or of all streams together. */
  addWindow(stream: SendStream | undefined, bytes: number): boolean {
    const sum = bytes + (stream === undefined ? this.#windowBytes : stream.windowBytes);
    if (sum > WINDOW_BYTES_MAX) return false;
    if (stream === undefined) this.#windowBytes = sum;
    else {
      stream.windowBytes = sum;
      this.#enter(stream);
    }
    this.send();
    return true;
  }

  /** The peer has changed the window that every stream begins with. {@link send} must follow. */
  setStreamWindow(bytes: number, streams: readonly (readonly [id: number, call: { readonly output: SendStream }])[]): void {
    const change = bytes - this.#streamWindowBytes;
    this.#streamWindowBytes = bytes;
    for (const [, { output: stream }] of streams) {
      if (stream.windowBytes + change > WINDOW_BYTES_MAX)
        throw new ConnectionFault(ERROR.flowControl, `the window of stream ${stream.id} would be too large`);
      stream.windowBytes += change;
      this.#enter(stream);
    }
  }

  #enter(stream: SendStream): void {
    if (stream.isReady || stream.waitingBytes === 0 || stream.windowBytes <= 0) return;
    stream.isReady = true;
    this.#ready.push(stream);
  }

  #frame(stream: SendStream): void {
    let left = Math.min(stream.waitingBytes, stream.windowBytes, this.#windowBytes, PAYLOAD_BYTES_MAX);
    if (left <= 0) return;
    this.head(stream, left);
    this.#budget.give(left);
    stream.waitingBytes -= left;
    let done = 0;
    while (left > 0) {
      const { bytes, sent } = stream.parts[done] as Part;
      const count = Math.min(left, bytes.length - stream.offset);
      this.#writer.copy(bytes.subarray(stream.offset, stream.offset + count));
      left -= count;
      stream.offset += count;
      if (stream.offset < bytes.length) break;
      stream.offset = 0;
      done++;
      if (sent !== undefined) this.#writer.whenSent(sent);
    }
    stream.parts.splice(0, done);
    if (stream.waitingBytes === 0) stream.owner.drained();
  }
}
