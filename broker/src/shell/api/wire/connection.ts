/** One HTTP/2 connection of a client (RFC 9113). */
import type { Socket } from 'node:net';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { type Cancel, scheduleAnswerTimeout, type Timers } from '../../platform/timers.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import { ByteBudget } from './byte-budget.ts';
import { type CallConnection, CallStream, type Method, NO_METHOD } from './call-stream.ts';
import type { Deadlines } from './deadlines.ts';
import { type FrameHandler, FrameReader } from './frame-reader.ts';
import { ConnectionFault, DEFAULT_WINDOW_BYTES, ERROR, FLAG, FRAME, PAYLOAD_BYTES_MAX, SETTING, WINDOW_BYTES_MAX } from './frame-types.ts';
import { FrameWriter, type ScheduleWrite } from './frame-writer.ts';
import { HEADER_LIST_BYTES_MAX, HeaderDecoder } from './header-decoder.ts';
import { Keepalive } from './keepalive.ts';
import {
  ABANDONED_MAX,
  CLOSE_TIMEOUT_MS,
  CONNECTION_WINDOW_BYTES,
  FloodGuard,
  HEADER_BLOCK_BYTES_MAX,
  HEADERS_TIMEOUT_MS,
  LATE_BYTES_MAX,
  STREAM_WINDOW_BYTES,
  STREAMS_MAX,
  UNSENT_BYTES_MAX,
  WAITING_BYTES_MAX,
} from './limits.ts';
import { certificateNameOf } from './listener.ts';
import type { ReadScheduler } from './read-scheduler.ts';
import { Receipts } from './receipts.ts';
import { readRequestHead } from './request-head.ts';
import { ResponseSender } from './response-sender.ts';
import { SendQueue } from './send-queue.ts';

/** What the connections of a server share. */
export interface ConnectionContext {
  readonly methods: ReadonlyMap<string, Method>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly deadlines: Deadlines;
  readonly reads: ReadScheduler;
  readonly scheduleWrite?: ScheduleWrite | undefined;
  /** Memory of all connections for requests that cannot be handled yet, and for unsent responses. */
  readonly requestBudget: ByteBudget;
  readonly responseBudget: ByteBudget;
  readonly log: Logger | undefined;
}

/** A header block of which the rest comes in CONTINUATION frames. */
interface OpenBlock {
  readonly stream: number;
  readonly flags: number;
  readonly pieces: Buffer[];
  bytes: number;
}

/** Content of the pings, so that their answers can be told apart. */
const KEEPALIVE_PING = 1;
const LEAVE_PING = 2;
const PING_BYTES = 8;
const SETTING_BYTES = 6;
const PRIORITY_BYTES = 5;
const HTTP1 = /^[A-Z]+ \S+ HTTP\/1/;
const HTTP1_TEXT = 'this port speaks gRPC over HTTP/2\n';

/** Reads the frames of a client, and opens and ends its calls. */
export class Connection implements CallConnection, FrameHandler {
  readonly requestBudget: ByteBudget;
  readonly responses: ResponseSender;
  readonly receipts: Receipts;
  readonly certificateName: string | undefined;
  readonly #socket: Socket;
  readonly #context: ConnectionContext;
  readonly #reader = new FrameReader(this);
  readonly #writer: FrameWriter;
  readonly #queue: SendQueue;
  readonly #decoder = new HeaderDecoder(readRequestHead);
  readonly #flood: FloodGuard;
  readonly #keepalive: Keepalive;
  readonly #streams = new TransientMap<number, CallStream>();
  /**
   * Streams that the server has ended before the client, and how many bytes of each are still read
   * and ignored.
   */
  readonly #abandoned = new Map<number, number>();
  #lastStream = 0;
  #windowBytes = CONNECTION_WINDOW_BYTES;
  #block: OpenBlock | undefined;
  /** Waits for the preface, for the rest of a header block, or for the end of the connection. */
  #cancelTimeout: Cancel;
  /** Streams above this number are refused, because the server is shutting down. */
  #lastAccepted = Number.POSITIVE_INFINITY;
  #isLeaving = false;
  #hasEnded = false;

  constructor(socket: Socket, context: ConnectionContext) {
    this.#socket = socket;
    this.#context = context;
    this.certificateName = certificateNameOf(socket);
    this.requestBudget = new ByteBudget(WAITING_BYTES_MAX, context.requestBudget);
    this.#writer = new FrameWriter(socket, () => this.#written(), context.scheduleWrite);
    const responseBudget = new ByteBudget(WAITING_BYTES_MAX, context.responseBudget);
    this.#queue = new SendQueue(this.#writer, responseBudget, () =>
      this.#fail(ERROR.enhanceYourCalm, 'too many responses wait to be read'),
    );
    this.responses = new ResponseSender(this.#writer, this.#queue);
    this.receipts = new Receipts(this.#writer);
    this.#flood = new FloodGuard(context.clock);
    this.#keepalive = new Keepalive(
      context.timers,
      () => this.#ping(KEEPALIVE_PING),
      () => socket.destroy(),
    );
    this.#cancelTimeout = this.#expectWithin(HEADERS_TIMEOUT_MS);
    context.reads.read(socket, (chunk) => this.#receive(chunk));
    socket.on('error', () => undefined);
    socket.on('close', () => this.#closed());
  }

  /**
   * Ends the connection when its calls have ended. The client is told to open no more; those that
   * are on their way are still served.
   */
  leave(): void {
    if (this.#isLeaving || this.#hasEnded) return;
    this.#isLeaving = true;
    if (!this.#reader.hasBegun) return this.destroy();
    this.#goAway(WINDOW_BYTES_MAX, ERROR.none, 'the server is shutting down');
    // The answer to this ping comes behind all streams that were opened before the GOAWAY arrived.
    this.#ping(LEAVE_PING);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  frame(type: number, flags: number, stream: number, bytes: Buffer, from: number, to: number): void {
    if (this.#hasEnded) return;
    if (this.#block !== undefined && (type !== FRAME.continuation || stream !== this.#block.stream))
      throw new ConnectionFault(ERROR.protocol, 'a header block was interrupted by another frame');
    switch (type) {
      case FRAME.data:
        return this.#data(flags, stream, bytes, from, to);
      case FRAME.headers:
        return this.#headers(flags, stream, bytes, from, to);
      case FRAME.continuation:
        return this.#continuation(flags, bytes, from, to);
      case FRAME.windowUpdate:
        return this.#windowUpdate(stream, bytes, from, to);
      case FRAME.resetStream:
        return this.#resetByClient(stream, to - from);
      default:
        if (type === FRAME.ping && stream === 0 && this.receipts.take(flags, bytes.subarray(from, to))) return;
        this.#flood.countIdleFrame();
        return this.#control(type, flags, stream, bytes.subarray(from, to));
    }
  }

  ended(stream: CallStream): void {
    this.#remove(stream);
    if (stream.isHalfClosed) return;
    // Node's clients hang if a stream is reset while they send, so the client may go on sending, and its data is discarded.
    this.#abandon(stream.output.id, LATE_BYTES_MAX);
    if (stream.windowBytes < STREAM_WINDOW_BYTES) this.#grant(stream.output.id, STREAM_WINDOW_BYTES - stream.windowBytes);
  }

  sendWindow(stream: CallStream): void {
    if (stream.isHalfClosed || stream.isPaused || stream.windowBytes > STREAM_WINDOW_BYTES / 2) return;
    this.#grant(stream.output.id, STREAM_WINDOW_BYTES - stream.windowBytes);
    stream.windowBytes = STREAM_WINDOW_BYTES;
  }

  report(error: unknown): void {
    this.#context.log?.error({ error: error instanceof Error ? error.stack : String(error) }, 'a call has failed with an internal error');
  }

  #receive(chunk: Buffer): void {
    if (this.#hasEnded) return;
    try {
      this.#reader.read(chunk);
    } catch (error) {
      if (!this.#reader.hasBegun && HTTP1.test(chunk.toString('latin1', 0, 1024))) return this.#refuseHttp1();
      if (error instanceof ConnectionFault) return this.#fail(error.code, error.message);
      this.report(error);
      return this.#fail(ERROR.internal, 'internal error');
    }
    if (this.#writer.unsentBytes > UNSENT_BYTES_MAX) this.#fail(ERROR.enhanceYourCalm, 'too many answers wait to be read');
  }

  /** The client has sent the preface, so it speaks HTTP/2. */
  begin(): void {
    this.#cancelTimeout();
    const settings = [
      [SETTING.maxConcurrentStreams, STREAMS_MAX],
      [SETTING.initialWindowSize, STREAM_WINDOW_BYTES],
      [SETTING.maxHeaderListSize, HEADER_LIST_BYTES_MAX],
    ] as const;
    this.#writer.head(FRAME.settings, 0, 0, settings.length * SETTING_BYTES);
    for (const [id, value] of settings) {
      this.#writer.byte(0);
      this.#writer.byte(id);
      this.#writer.u32(value);
    }
    this.#grant(0, CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
  }

  #data(flags: number, id: number, bytes: Buffer, from: number, to: number): void {
    const length = to - from;
    this.#windowBytes -= length;
    if (this.#windowBytes < 0) throw new ConnectionFault(ERROR.flowControl, 'more data was sent than the window of the connection allows');
    if (this.#windowBytes < CONNECTION_WINDOW_BYTES / 2) {
      this.#grant(0, CONNECTION_WINDOW_BYTES - this.#windowBytes);
      this.#windowBytes = CONNECTION_WINDOW_BYTES;
    }
    const end = (flags & FLAG.padded) === 0 ? to : to - (bytes[from++] ?? 0);
    if (end < from) throw new ConnectionFault(ERROR.protocol, 'a frame has more padding than payload');
    const isLast = (flags & FLAG.endStream) !== 0;
    if (length === 0 && !isLast) this.#flood.countIdleFrame();
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isHalfClosed) return this.#late(id, length, isLast, stream);
    stream.windowBytes -= length;
    if (stream.windowBytes < 0) return this.#refuse(stream, ERROR.flowControl);
    stream.receivedBytes += end - from;
    stream.isHalfClosed = isLast;
    if (end > from) stream.receive(bytes, from, end);
    if (isLast) this.#endRequests(stream);
    else this.sendWindow(stream);
  }

  /** Handles a frame for a stream that cannot get any more. */
  #late(id: number, length: number, isLast: boolean, stream: CallStream | undefined): void {
    if (id > this.#lastStream || id % 2 === 0) throw new ConnectionFault(ERROR.protocol, `stream ${id} is not open`);
    const ignoredBytes = this.#abandoned.get(id);
    if (ignoredBytes !== undefined) {
      if (isLast) this.#abandoned.delete(id);
      else if (length > 0 && ignoredBytes > 0) this.#ignore(id, length, ignoredBytes - length);
      return;
    }
    if (stream !== undefined) return this.#refuse(stream, ERROR.streamClosed);
    this.#flood.countReset();
    this.#reset(id, true, ERROR.streamClosed);
  }

  /** Lets the client go on with a request that nobody reads, but not for ever. */
  #ignore(id: number, length: number, leftBytes: number): void {
    this.#abandoned.set(id, Math.max(0, leftBytes));
    if (leftBytes > 0) this.#grant(id, length);
    else this.#reset(id, false, ERROR.none);
  }

  #headers(flags: number, id: number, bytes: Buffer, from: number, to: number): void {
    if (id % 2 === 0) throw new ConnectionFault(ERROR.protocol, `a client cannot open the stream ${id}`);
    if ((flags & FLAG.padded) !== 0) to -= bytes[from++] ?? 0;
    if ((flags & FLAG.priority) !== 0) from += PRIORITY_BYTES;
    if (to < from) throw new ConnectionFault(ERROR.protocol, 'a frame has more padding than payload');
    const dependsOnItself = (flags & FLAG.priority) !== 0 && (bytes.readUInt32BE(from - PRIORITY_BYTES) & WINDOW_BYTES_MAX) === id;
    if (dependsOnItself) throw new ConnectionFault(ERROR.protocol, `stream ${id} depends on itself`);
    if ((flags & FLAG.endHeaders) !== 0) return this.#request(id, flags, bytes, from, to);
    this.#block = { stream: id, flags, pieces: [Buffer.from(bytes.subarray(from, to))], bytes: to - from };
    this.#cancelTimeout = this.#expectWithin(HEADERS_TIMEOUT_MS);
  }

  #continuation(flags: number, bytes: Buffer, from: number, to: number): void {
    const block = this.#block;
    if (block === undefined) throw new ConnectionFault(ERROR.protocol, 'a header block has no beginning');
    this.#flood.countIdleFrame();
    block.bytes += to - from;
    if (block.bytes > HEADER_BLOCK_BYTES_MAX)
      throw new ConnectionFault(ERROR.enhanceYourCalm, `a header block is larger than ${HEADER_BLOCK_BYTES_MAX} bytes`);
    block.pieces.push(Buffer.from(bytes.subarray(from, to)));
    if ((flags & FLAG.endHeaders) === 0) return;
    this.#block = undefined;
    this.#cancelTimeout();
    this.#request(block.stream, block.flags, Buffer.concat(block.pieces), 0, block.bytes);
  }

  /** Opens a stream, or ends it when the headers are trailers. The block is decoded in any case. */
  #request(id: number, flags: number, bytes: Buffer, from: number, to: number): void {
    const head = this.#decoder.decode(bytes, from, to);
    const isLast = (flags & FLAG.endStream) !== 0;
    if (id <= this.#lastStream) {
      const open = this.#streams.get(id);
      if (open === undefined && !this.#abandoned.has(id)) throw new ConnectionFault(ERROR.streamClosed, `stream ${id} is closed`);
      if (open === undefined || open.isHalfClosed) return this.#late(id, 0, isLast, open);
      if (!isLast || !head.isTrailer) return this.#refuse(open, ERROR.protocol);
      return this.#endRequests(open);
    }
    this.#lastStream = id;
    if (id > this.#lastAccepted || this.#streams.size >= STREAMS_MAX) return this.#reset(id, isLast, ERROR.refusedStream);
    if (head.fault !== undefined) {
      this.#flood.countReset();
      return this.#reset(id, isLast, ERROR.protocol);
    }
    const stream = new CallStream(this, this.#queue, id, this.#context.methods.get(head.path) ?? NO_METHOD, head);
    stream.isHalfClosed = isLast;
    this.#streams.set(id, stream);
    if (head.timeoutMs < Number.POSITIVE_INFINITY) this.#context.deadlines.add(stream, head.timeoutMs);
    stream.open();
    if (isLast) this.#endRequests(stream);
  }

  #endRequests(stream: CallStream): void {
    if (stream.contentLength >= 0 && stream.contentLength !== stream.receivedBytes) this.#refuse(stream, ERROR.protocol);
    else stream.endRequests();
  }

  #windowUpdate(id: number, bytes: Buffer, from: number, to: number): void {
    expectBytes(to - from, 4);
    const increment = bytes.readUInt32BE(from) & WINDOW_BYTES_MAX;
    const stream = this.#streams.get(id);
    if (stream === undefined && id > this.#lastStream) throw new ConnectionFault(ERROR.protocol, `stream ${id} is not open`);
    if (stream === undefined && id > 0) return;
    const code = increment === 0 ? ERROR.protocol : this.#queue.addWindow(stream?.output, increment) ? undefined : ERROR.flowControl;
    if (code === undefined) return;
    if (stream === undefined) throw new ConnectionFault(code, `the window cannot grow by ${increment} bytes`);
    this.#refuse(stream, code);
  }

  /** The client has given up a call. */
  #resetByClient(id: number, length: number): void {
    expectBytes(length, 4);
    if (id === 0 || id > this.#lastStream) throw new ConnectionFault(ERROR.protocol, `stream ${id} is not open`);
    this.#flood.countReset();
    this.#abandoned.delete(id);
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#remove(stream);
    stream.cancel();
  }

  /** Handles frames that are no part of a call. */
  #control(type: number, flags: number, id: number, payload: Buffer): void {
    if (type === FRAME.priority) {
      expectBytes(payload.length, PRIORITY_BYTES);
      if (id === 0 || (payload.readUInt32BE(0) & WINDOW_BYTES_MAX) === id)
        throw new ConnectionFault(ERROR.protocol, `wrong priority of stream ${id}`);
    } else if (type === FRAME.settings || type === FRAME.ping || type === FRAME.goAway) {
      if (id !== 0) throw new ConnectionFault(ERROR.protocol, `a frame for the whole connection came on stream ${id}`);
      if (type === FRAME.settings) this.#settings(flags, payload);
      if (type === FRAME.ping) this.#pinged(flags, payload);
    } else if (type === FRAME.pushPromise) throw new ConnectionFault(ERROR.protocol, 'clients cannot push');
  }

  #settings(flags: number, payload: Buffer): void {
    if ((flags & FLAG.ack) !== 0) return expectBytes(payload.length, 0);
    expectBytes(payload.length % SETTING_BYTES, 0);
    for (let at = 0; at < payload.length; at += SETTING_BYTES) this.#setting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    this.#writer.head(FRAME.settings, FLAG.ack, 0, 0);
    this.#queue.send();
  }

  #setting(id: number, value: number): void {
    if (id === SETTING.headerTableSize) this.responses.headers.resizeTable(value);
    else if (id === SETTING.enablePush && value > 1) throw new ConnectionFault(ERROR.protocol, `the setting ENABLE_PUSH is ${value}`);
    else if (id === SETTING.maxFrameSize && (value < PAYLOAD_BYTES_MAX || value >= 2 ** 24))
      throw new ConnectionFault(ERROR.protocol, `the setting MAX_FRAME_SIZE is ${value}`);
    else if (id === SETTING.initialWindowSize) {
      if (value > WINDOW_BYTES_MAX) throw new ConnectionFault(ERROR.flowControl, `the setting INITIAL_WINDOW_SIZE is ${value}`);
      this.#queue.setStreamWindow(value, this.#streams.entries());
    }
  }

  #pinged(flags: number, payload: Buffer): void {
    expectBytes(payload.length, PING_BYTES);
    if ((flags & FLAG.ack) === 0) {
      this.#writer.head(FRAME.ping, FLAG.ack, 0, PING_BYTES);
      this.#writer.copy(payload);
    } else if (payload.readUInt32BE(4) === LEAVE_PING && this.#isLeaving) this.#refuseFurther();
    else this.#keepalive.answered();
  }

  #ping(content: number): void {
    this.#writer.head(FRAME.ping, 0, 0, PING_BYTES);
    this.#writer.u32(0);
    this.#writer.u32(content);
  }

  /** All streams that the client has opened before it knew of the shutdown have arrived. */
  #refuseFurther(): void {
    this.#lastAccepted = this.#lastStream;
    this.#goAway(this.#lastStream, ERROR.none, 'the server is shutting down');
    this.#endWhenIdle();
  }

  #endWhenIdle(): void {
    if (this.#lastAccepted < Number.POSITIVE_INFINITY && this.#streams.size === 0 && !this.#hasEnded) this.#end();
  }

  /** Ends a stream on which the client has broken a rule. */
  #refuse(stream: CallStream, code: number): void {
    this.#flood.countReset();
    this.#reset(stream.output.id, stream.isHalfClosed, code);
    this.#remove(stream);
    stream.cancel();
  }

  #remove(stream: CallStream): void {
    this.#streams.delete(stream.output.id);
    if (stream.timeoutMs < Number.POSITIVE_INFINITY) this.#context.deadlines.remove(stream);
    this.#endWhenIdle();
  }

  /** Resets a stream. `isHalfClosed`: the client has ended it, so no more frames can come. */
  #reset(id: number, isHalfClosed: boolean, code: number): void {
    this.#writer.head(FRAME.resetStream, 0, id, 4);
    this.#writer.u32(code);
    if (!isHalfClosed) this.#abandon(id, 0);
  }

  #abandon(id: number, ignoredBytes: number): void {
    this.#abandoned.set(id, ignoredBytes);
    if (this.#abandoned.size <= ABANDONED_MAX) return;
    for (const [oldest, leftBytes] of this.#abandoned) {
      this.#abandoned.delete(oldest);
      if (leftBytes > 0) this.#reset(oldest, true, ERROR.none);
      return;
    }
  }

  #grant(id: number, bytes: number): void {
    this.#writer.head(FRAME.windowUpdate, 0, id, 4);
    this.#writer.u32(bytes);
  }

  #goAway(lastStream: number, code: number, text: string): void {
    this.#writer.head(FRAME.goAway, 0, 0, 8 + text.length);
    this.#writer.u32(lastStream);
    this.#writer.u32(code);
    this.#writer.copy(Buffer.from(text, 'latin1'));
  }

  /** The client has broken a rule of the connection. */
  #fail(code: number, text: string): void {
    if (this.#hasEnded) return;
    this.#goAway(this.#lastStream, code, text);
    this.#end();
    this.#cancelCalls();
  }

  #refuseHttp1(): void {
    this.#hasEnded = true;
    const head = `HTTP/1.1 505 HTTP Version Not Supported\r\ncontent-type: text/plain\r\ncontent-length: ${HTTP1_TEXT.length}`;
    this.#socket.end(`${head}\r\nconnection: close\r\n\r\n${HTTP1_TEXT}`);
  }

  /** Closes the socket behind everything that was written. */
  #end(): void {
    this.#hasEnded = true;
    this.#writer.flush();
    this.#socket.end();
    this.#cancelTimeout();
    this.#cancelTimeout = this.#expectWithin(CLOSE_TIMEOUT_MS);
  }

  #expectWithin(timeoutMs: number): Cancel {
    return scheduleAnswerTimeout(this.#context.timers, timeoutMs, () => this.#socket.destroy());
  }

  #written(): void {
    this.#queue.send();
  }

  #closed(): void {
    this.#hasEnded = true;
    this.#cancelTimeout();
    this.#keepalive.stop();
    this.#cancelCalls();
  }

  #cancelCalls(): void {
    for (const [, stream] of this.#streams.entries()) {
      this.#remove(stream);
      stream.cancel();
    }
  }
}

function expectBytes(actual: number, expected: number): void {
  if (actual !== expected) throw new ConnectionFault(ERROR.frameSize, 'a frame has a wrong length');
}
