/**
 * Speaks gRPC with frames of HTTP/2 that it writes itself. It is the client of benchmarks: one on Node's http2 needs more
 * processor time than the broker, and its time would be most of each measured duration.
 */
import { connect, type Socket } from 'node:net';
import { FrameReader } from '../../../broker/src/shell/api/wire/frame-reader.ts';
import { DEFAULT_WINDOW_BYTES, FLAG, FRAME, PAYLOAD_BYTES_MAX, PREFACE, SETTING } from '../../../broker/src/shell/api/wire/frame-types.ts';
import { FrameWriter } from '../../../broker/src/shell/api/wire/frame-writer.ts';
import { HeaderDecoder } from '../../../broker/src/shell/api/wire/header-decoder.ts';
import { TransientMap } from '../../../broker/src/shell/platform/transient-map.ts';
import { framed, messageReader } from './grpc-frames.ts';

/** Bytes that the server may send ahead, on each stream and on all together. */
const WINDOW_BYTES = 16 * 1024 * 1024;
const SETTING_BYTES = 6;
/** The status of a call that ends without one. */
const UNKNOWN = 2;
const NO_BYTES = Buffer.alloc(0);
/** HPACK (RFC 7541): `:method: POST` and `:scheme: http` of the static table, and the first index of the dynamic one. */
const STATIC_FIELDS = [0x83, 0x86];
const DYNAMIC_INDEX = 62;

/** A connection to one server. */
export interface BareConnection {
  /**
   * One request, one answer; rejects nothing: `code` is the gRPC status, `answer` empty unless it
   * is 0. The message is copied.
   */
  unary(path: string, message: Uint8Array, done: (code: number, answer: Buffer) => void): void;
  /** A stream that stays open; `received` gets every message. */
  stream(path: string, received: (message: Buffer) => void): BareStream;
  close(): void;
}

/** An open stream. */
export interface BareStream {
  send(message: Uint8Array): void;
  /** No more messages from here; answers still come. */
  end(): void;
}

interface Call {
  readonly path: string;
  /** 0 while the call waits until the server allows a further stream. */
  id: number;
  /** What does not fit into the windows yet. */
  readonly unsent: Buffer[];
  isComplete: boolean;
  windowBytes: number;
  receivedBytes: number;
  readonly read: (chunk: Buffer) => void;
  readonly ended: (code: number) => void;
}

/** Connects to host:port. */
export function connectBare(address: string): BareConnection {
  const { hostname, port } = new URL(`http://${address}`);
  return new Connection(connect({ host: hostname, port: Number(port), noDelay: true }), address);
}

class Connection implements BareConnection {
  readonly #socket: Socket;
  readonly #address: string;
  readonly #writer: FrameWriter;
  readonly #statuses = new HeaderDecoder((fields) => Number(fields?.find(({ name }) => name === 'grpc-status')?.value ?? UNKNOWN));
  readonly #open = new TransientMap<number, Call>();
  readonly #unopened: Call[] = [];
  /** Open calls that have something to send. */
  readonly #sending = new Set<Call>();
  /** The fields that the server has in its table, the newest first. A benchmark has too few to fill it. */
  readonly #table: string[] = [];
  readonly #blocks = new Map<string, Buffer>();
  #lastId = -1;
  /** None until the server has sent its settings. */
  #streamsMax = 0;
  #streamWindowBytes = DEFAULT_WINDOW_BYTES;
  #windowBytes = DEFAULT_WINDOW_BYTES;
  #receivedBytes = 0;

  constructor(socket: Socket, address: string) {
    this.#socket = socket;
    this.#address = address;
    this.#writer = new FrameWriter(socket, () => {});
    const reader = new FrameReader({ begin: () => {}, frame: (...frame) => this.#frame(...frame) });
    // The reader is that of a server, which waits for the preface.
    reader.read(PREFACE);
    socket.on('data', (chunk: Buffer) => reader.read(chunk));
    socket.on('error', () => {});
    socket.on('close', () => {
      for (const call of [...this.#unopened.splice(0), ...this.#open.entries().map(([, open]) => open)]) this.#end(call, UNKNOWN);
    });
    socket.write(PREFACE);
    this.#writer.head(FRAME.settings, 0, 0, SETTING_BYTES);
    this.#writer.copy(Uint8Array.of(0, SETTING.initialWindowSize));
    this.#writer.u32(WINDOW_BYTES);
    this.#grant(0, WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
  }

  unary(path: string, message: Uint8Array, done: (code: number, answer: Buffer) => void): void {
    let answer: Buffer = NO_BYTES;
    const read = messageReader((received) => {
      answer = received;
    });
    this.#begin(path, [framed(message)], read, (code) => done(code, answer));
  }

  stream(path: string, received: (message: Buffer) => void): BareStream {
    const call = this.#begin(path, [], messageReader(received), () => {});
    const add = (bytes: Buffer): void => {
      call.unsent.push(bytes);
      if (this.#open.get(call.id) !== undefined) this.#send(call);
    };
    return {
      send: (message) => add(framed(message)),
      end: () => {
        call.isComplete = true;
        add(NO_BYTES);
      },
    };
  }

  close(): void {
    this.#socket.destroy();
  }

  #begin(path: string, unsent: Buffer[], read: Call['read'], ended: Call['ended']): Call {
    const call = { path, id: 0, unsent, isComplete: unsent.length > 0, windowBytes: 0, receivedBytes: 0, read, ended };
    if (this.#socket.destroyed) setImmediate(() => ended(UNKNOWN));
    else this.#unopened.push(call);
    this.#openCalls();
    return call;
  }

  #openCalls(): void {
    while (this.#open.size < this.#streamsMax && this.#unopened.length > 0) {
      const call = this.#unopened.shift() as Call;
      call.id = this.#lastId += 2;
      call.windowBytes = this.#streamWindowBytes;
      this.#open.set(call.id, call);
      const block = this.#blocks.get(call.path) ?? this.#headerBlock(call.path);
      this.#writer.head(FRAME.headers, FLAG.endHeaders, call.id, block.length);
      this.#writer.copy(block);
      this.#send(call);
    }
  }

  /** Each field is written out once, and named by its index afterwards. */
  #headerBlock(path: string): Buffer {
    const known = this.#table.length;
    const fields = [`:path ${path}`, `:authority ${this.#address}`, 'content-type application/grpc', 'te trailers'].flatMap((field) => {
      if (this.#table.includes(field)) return [0x80 | (DYNAMIC_INDEX + this.#table.indexOf(field))];
      this.#table.unshift(field);
      return [0x40, ...field.split(' ').flatMap((text) => [text.length, ...Buffer.from(text)])];
    });
    const block = Buffer.from([...STATIC_FIELDS, ...fields]);
    // A new field changes the indexes of the others.
    if (this.#table.length > known) this.#blocks.clear();
    else this.#blocks.set(path, block);
    return block;
  }

  #send(call: Call): void {
    for (let bytes = call.unsent[0]; bytes !== undefined; bytes = call.unsent[0]) {
      const length = Math.min(bytes.length, call.windowBytes, this.#windowBytes, PAYLOAD_BYTES_MAX);
      if (length <= 0 && bytes.length > 0) return void this.#sending.add(call);
      if (length === bytes.length) call.unsent.shift();
      else call.unsent[0] = bytes.subarray(length);
      call.windowBytes -= length;
      this.#windowBytes -= length;
      this.#writer.head(FRAME.data, call.isComplete && call.unsent.length === 0 ? FLAG.endStream : 0, call.id, length);
      this.#writer.copy(length === bytes.length ? bytes : bytes.subarray(0, length));
    }
    this.#sending.delete(call);
  }

  /** No server that is measured pads its frames, or continues a header block. */
  #frame(type: number, flags: number, id: number, bytes: Buffer, from: number, to: number): void {
    const call = this.#open.get(id);
    if (type === FRAME.data) this.#data(call, bytes.subarray(from, to));
    else if (type === FRAME.headers) {
      const code = this.#statuses.decode(bytes, from, to);
      if (call !== undefined && (flags & FLAG.endStream) !== 0) this.#end(call, code);
    } else if (type === FRAME.resetStream && call !== undefined) this.#end(call, UNKNOWN);
    else if (type === FRAME.windowUpdate) this.#windowUpdate(id, bytes.readUInt32BE(from));
    else if ((flags & FLAG.ack) === 0) this.#control(type, bytes.subarray(from, to));
  }

  #data(call: Call | undefined, bytes: Buffer): void {
    if ((this.#receivedBytes += bytes.length) > WINDOW_BYTES / 2) this.#receivedBytes = this.#grant(0, this.#receivedBytes);
    if (call === undefined) return;
    if ((call.receivedBytes += bytes.length) > WINDOW_BYTES / 2) call.receivedBytes = this.#grant(call.id, call.receivedBytes);
    call.read(bytes);
  }

  #windowUpdate(id: number, bytes: number): void {
    const call = this.#open.get(id);
    if (id === 0) this.#windowBytes += bytes;
    else if (call !== undefined) call.windowBytes += bytes;
    for (const waiting of this.#sending) if (this.#windowBytes > 0) this.#send(waiting);
  }

  #control(type: number, payload: Buffer): void {
    if (type === FRAME.ping) {
      this.#writer.head(FRAME.ping, FLAG.ack, 0, payload.length);
      this.#writer.copy(payload);
    }
    if (type !== FRAME.settings) return;
    this.#streamsMax ||= Number.POSITIVE_INFINITY;
    for (let at = 0; at < payload.length; at += SETTING_BYTES) {
      const [setting, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
      if (setting === SETTING.maxConcurrentStreams) this.#streamsMax = value;
      if (setting === SETTING.initialWindowSize) this.#streamWindowBytes = value;
    }
    this.#writer.head(FRAME.settings, FLAG.ack, 0, 0);
    this.#openCalls();
  }

  /** Lets the server send so many more bytes. Returns how many are left to grant: none. */
  #grant(id: number, bytes: number): 0 {
    this.#writer.head(FRAME.windowUpdate, 0, id, 4);
    this.#writer.u32(bytes);
    return 0;
  }

  #end(call: Call, code: number): void {
    this.#open.delete(call.id);
    // The server counts the stream until it has ended on both sides.
    if (this.#sending.delete(call) || !call.isComplete) {
      this.#writer.head(FRAME.resetStream, 0, call.id, 4);
      this.#writer.u32(0);
    }
    call.ended(code);
    this.#openCalls();
  }
}
