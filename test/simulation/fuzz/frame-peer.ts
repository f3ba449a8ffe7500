/** The client side of random HTTP/2 traffic. It checks every frame that the server sends. */
import { Duplex } from 'node:stream';
import {
  DEFAULT_WINDOW_BYTES,
  FLAG,
  FRAME,
  HEAD_BYTES,
  PAYLOAD_BYTES_MAX,
  SETTING,
} from '../../../broker/src/shell/api/wire/frame-types.ts';
import { HeaderDecoder } from '../../../broker/src/shell/api/wire/header-decoder.ts';
import { frame, u32 } from '../../../broker/src/shell/api/wire/testing/raw-client.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { chance } from './choice.ts';

/** What has come back on one stream. */
export interface Received {
  readonly headers: Record<string, string>;
  readonly body: Buffer[];
  windowBytes: number;
  hasEnded: boolean;
  resetCode: number | undefined;
}

/** Stands for the socket of the server. Its writes take some time or none. */
export class PeerSocket extends Duplex {
  readonly #random: Random;
  readonly #receive: (bytes: Buffer) => void;

  constructor(random: Random, receive: (bytes: Buffer) => void) {
    super({ allowHalfOpen: false });
    this.#random = random;
    this.#receive = receive;
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // The server uses its buffer again after `done`.
    this.#receive(Buffer.from(chunk));
    if (chance(this.#random, 0.5)) done();
    else setImmediate(done);
  }

  override _final(done: () => void): void {
    done();
    setImmediate(() => this.destroy());
  }
}

/** Reads the frames of the server and notes each broken rule. */
export class FramePeer {
  readonly faults: string[] = [];
  readonly streams = new Map<number, Received>();
  goAwayCode: number | undefined;
  pongs = 0;
  readonly #decoder = new HeaderDecoder((fields) => fields ?? []);
  /** Settings that the server has not acknowledged: windows of streams, or undefined for others. */
  readonly #settings: (number | undefined)[] = [];
  #acknowledgedBytes = DEFAULT_WINDOW_BYTES;
  /** The largest window that the server may use for a new stream. */
  #streamWindowBytes = DEFAULT_WINDOW_BYTES;
  #windowBytes = DEFAULT_WINDOW_BYTES;
  #rest: Buffer = Buffer.alloc(0);

  stream(id: number): Received {
    let found = this.streams.get(id);
    if (found === undefined) {
      found = { headers: {}, body: [], windowBytes: this.#streamWindowBytes, hasEnded: false, resetCode: undefined };
      this.streams.set(id, found);
    }
    return found;
  }

  /** Makes a frame that enlarges a window. Stream 0 is the connection. */
  grant(id: number, bytes: number): Buffer {
    if (id === 0) this.#windowBytes += bytes;
    else this.stream(id).windowBytes += bytes;
    return frame(FRAME.windowUpdate, 0, id, u32(bytes));
  }

  /** Makes a frame with a new window for all streams, or with a new size of the header table. */
  settings(setting: number, value: number): Buffer {
    this.#settings.push(setting === SETTING.initialWindowSize ? value : undefined);
    this.#resize();
    return frame(FRAME.settings, 0, 0, Buffer.concat([Buffer.from([0, setting]), u32(value)]));
  }

  receive(bytes: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    while (this.#rest.length >= HEAD_BYTES) {
      const length = this.#rest.readUIntBE(0, 3);
      if (length > PAYLOAD_BYTES_MAX) this.faults.push(`a frame of ${length} bytes`);
      if (this.#rest.length < HEAD_BYTES + length) return;
      const head = this.#rest.subarray(0, HEAD_BYTES);
      const payload = this.#rest.subarray(HEAD_BYTES, HEAD_BYTES + length);
      this.#rest = this.#rest.subarray(HEAD_BYTES + length);
      this.#frame(head[3] ?? 0, head[4] ?? 0, head.readUInt32BE(5), payload);
    }
  }

  #frame(type: number, flags: number, id: number, payload: Buffer): void {
    if (type === FRAME.goAway) this.goAwayCode = payload.readUInt32BE(4);
    if (type === FRAME.ping && (flags & FLAG.ack) !== 0) this.pongs++;
    if (type === FRAME.resetStream) this.stream(id).resetCode = payload.readUInt32BE(0);
    if (type === FRAME.settings && (flags & FLAG.ack) !== 0) {
      this.#acknowledgedBytes = this.#settings.shift() ?? this.#acknowledgedBytes;
      this.#resize();
    }
    if (type !== FRAME.data && type !== FRAME.headers) return;
    const stream = this.stream(id);
    if (stream.hasEnded || stream.resetCode !== undefined) this.faults.push(`a frame of type ${type} behind the end of stream ${id}`);
    stream.hasEnded = (flags & FLAG.endStream) !== 0;
    if (type === FRAME.headers) {
      for (const { name, value } of this.#decoder.decode(payload, 0, payload.length)) stream.headers[name] = value;
      return;
    }
    stream.body.push(Buffer.from(payload));
    stream.windowBytes -= payload.length;
    this.#windowBytes -= payload.length;
    if (payload.length > 0 && (stream.windowBytes < 0 || this.#windowBytes < 0))
      this.faults.push(`more data than the windows of stream ${id} allow`);
  }

  #resize(): void {
    const bytes = Math.max(this.#acknowledgedBytes, ...this.#settings.filter((value) => value !== undefined));
    for (const stream of this.streams.values()) stream.windowBytes += bytes - this.#streamWindowBytes;
    this.#streamWindowBytes = bytes;
  }
}
