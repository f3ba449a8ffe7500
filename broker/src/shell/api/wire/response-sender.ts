/** Writes responses: their headers, messages and status. */
import type { Failure, Trailer } from './calls.ts';
import { FLAG, FRAME, PAYLOAD_BYTES_MAX } from './frame-types.ts';
import type { FrameWriter, Sent } from './frame-writer.ts';
import { PREFIX_BYTES } from './message-reader.ts';
import type { HttpRefusal } from './request-head.ts';
import { ResponseHeaders } from './response-headers.ts';
import type { SendQueue, SendStream } from './send-queue.ts';

/** Bytes of a literal header field besides its name and its value: its kind, and two lengths. */
const LITERAL_BYTES = 3;

/** The responses of one connection. */
export class ResponseSender {
  readonly headers = new ResponseHeaders();
  readonly #writer: FrameWriter;
  readonly #queue: SendQueue;

  constructor(writer: FrameWriter, queue: SendQueue) {
    this.#writer = writer;
    this.#queue = queue;
  }

  /** Sends the headers, unless they were sent. */
  head(stream: SendStream): void {
    if (stream.hasHead) return;
    stream.hasHead = true;
    this.#block(stream.id, 0, this.headers.head());
  }

  /**
   * Sends a message, or puts it into the queue. Returns false when it has to wait. The bytes must
   * not change any more.
   */
  message(stream: SendStream, bytes: Uint8Array, sent?: Sent): boolean {
    this.head(stream);
    const { length } = bytes;
    if (this.#queue.hasRoom(stream, PREFIX_BYTES + length)) {
      this.#queue.head(stream, PREFIX_BYTES + length);
      this.#writer.byte(0);
      this.#writer.u32(length);
      this.#writer.copy(bytes);
      if (sent !== undefined) this.#writer.whenSent(sent);
      return true;
    }
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(length, 1);
    this.#queue.add(stream, prefix, length === 0 ? sent : undefined);
    if (length > 0) this.#queue.add(stream, bytes, sent);
    this.#queue.send();
    return stream.waitingBytes === 0;
  }

  /** Ends a call. Nothing of it may wait any more. */
  end(stream: SendStream, failure: Failure | undefined, trailer: Trailer | undefined): void {
    const block = this.headers.end(failure, !stream.hasHead);
    if (trailer === undefined) return this.#block(stream.id, FLAG.endStream, block);
    // The trailer's value differs each time, so HPACK's table and Huffman code would cost more time than they save. It is sent as a literal
    // field without indexing (RFC 7541, section 6.2.2).
    const { name, value } = trailer;
    this.#writer.head(
      FRAME.headers,
      FLAG.endStream | FLAG.endHeaders,
      stream.id,
      block.length + LITERAL_BYTES + name.length + value.length,
    );
    this.#writer.copy(block);
    this.#writer.byte(0);
    this.#writer.shortText(name);
    this.#writer.shortText(value);
  }

  /** Answers a request that is no gRPC call. */
  refuse(stream: SendStream, refusal: HttpRefusal): void {
    this.#block(stream.id, refusal.text === '' ? FLAG.endStream : 0, this.headers.refusal(refusal));
    if (refusal.text === '') return;
    this.#queue.add(stream, Buffer.from(refusal.text));
    this.#queue.send();
  }

  /** Ends a stream whose last data was sent. */
  endData(stream: SendStream): void {
    this.#writer.head(FRAME.data, FLAG.endStream, stream.id, 0);
  }

  /** Forgets the messages that wait for their turn. Their callbacks are not called. */
  drop(stream: SendStream): void {
    this.#queue.drop(stream);
  }

  /** Calls back when everything so far has left the process. */
  whenSent(sent: Sent): void {
    this.#writer.whenSent(sent);
  }

  /** Writes a header block. What does not fit into one frame follows in others. */
  #block(stream: number, flags: number, block: Buffer): void {
    let at = Math.min(block.length, PAYLOAD_BYTES_MAX);
    this.#writer.head(FRAME.headers, flags | (at === block.length ? FLAG.endHeaders : 0), stream, at);
    this.#writer.copy(at === block.length ? block : block.subarray(0, at));
    while (at < block.length) {
      const end = Math.min(block.length, at + PAYLOAD_BYTES_MAX);
      this.#writer.head(FRAME.continuation, end === block.length ? FLAG.endHeaders : 0, stream, end - at);
      this.#writer.copy(block.subarray(at, end));
      at = end;
    }
  }
}
