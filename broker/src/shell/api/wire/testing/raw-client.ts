/** Speaks HTTP/2 frame by frame, so that tests can break every rule. */
import { connect, type Socket } from 'node:net';
import { FLAG, FRAME, HEAD_BYTES, PREFACE } from '../frame-types.ts';
import { HeaderDecoder } from '../header-decoder.ts';
import { HeaderEncoder } from '../header-encoder.ts';

/** A frame from the server. */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Buffer;
}

const HEADERS = {
  ':method': 'POST',
  ':scheme': 'http',
  ':path': '/test.Echo/Unary',
  'content-type': 'application/grpc',
  te: 'trailers',
};

/** Makes the bytes of a frame. */
export function frame(type: number, flags: number, stream: number, payload: Uint8Array = new Uint8Array()): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

/** Makes a 32 bit number, as in many payloads. */
export function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Puts the prefix of gRPC in front of a message. */
export function message(content: Uint8Array | string, flag = 0): Buffer {
  const bytes = Buffer.from(content);
  return Buffer.concat([Buffer.from([flag]), u32(bytes.length), bytes]);
}

/** A connection whose frames are written by the test. */
export class RawClient {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  /** Response headers and trailers of each stream, joined. */
  readonly headers = new Map<number, Record<string, string>>();
  isClosed = false;
  readonly #encoder = new HeaderEncoder();
  readonly #decoder = new HeaderDecoder((fields) => fields ?? []);
  #rest: Buffer = Buffer.alloc(0);
  #lastStream = -1;

  /** Connects to `host:port`. Sends the preface and empty settings, unless `isSilent` is set. */
  constructor(address: string, isSilent = false) {
    const [host, port] = address.split(':');
    this.socket = connect(Number(port), host);
    this.socket.on('data', (chunk: Buffer) => this.#read(chunk));
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => {
      this.isClosed = true;
    });
    if (!isSilent) this.socket.write(Buffer.concat([PREFACE, frame(FRAME.settings, 0, 0)]));
  }

  send(...frames: readonly Uint8Array[]): void {
    this.socket.write(Buffer.concat(frames));
  }

  /** Makes the header block of a request. Headers that are undefined are left out. */
  block(headers: Readonly<Record<string, string | undefined>> = {}): Buffer {
    const fields = Object.entries({ ...HEADERS, ...headers }).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
    return this.#encoder.encode(fields);
  }

  /** Returns the number of the next stream. */
  next(): number {
    this.#lastStream += 2;
    return this.#lastStream;
  }

  /** Makes a request and returns its stream. */
  call(body: Uint8Array, headers: Readonly<Record<string, string | undefined>> = {}): number {
    const stream = this.next();
    this.send(frame(FRAME.headers, FLAG.endHeaders, stream, this.block(headers)), frame(FRAME.data, FLAG.endStream, stream, body));
    return stream;
  }

  /** Returns the messages of a stream, with their prefixes. */
  body(stream: number): Buffer {
    return Buffer.concat(this.frames.filter((one) => one.type === FRAME.data && one.stream === stream).map(({ payload }) => payload));
  }

  /** Returns the error code of the GOAWAY or RST_STREAM frame, if there is one. */
  errorOf(stream: number): number | undefined {
    const type = stream === 0 ? FRAME.goAway : FRAME.resetStream;
    const found = this.frames.find((one) => one.type === type && one.stream === stream);
    return found?.payload.readUInt32BE(stream === 0 ? 4 : 0);
  }

  close(): void {
    this.socket.destroy();
  }

  #read(chunk: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, chunk]);
    while (this.#rest.length >= HEAD_BYTES && this.#rest.length >= HEAD_BYTES + this.#rest.readUIntBE(0, 3)) {
      const end = HEAD_BYTES + this.#rest.readUIntBE(0, 3);
      const found = {
        type: this.#rest[3] ?? 0,
        flags: this.#rest[4] ?? 0,
        stream: this.#rest.readUInt32BE(5),
        payload: this.#rest.subarray(HEAD_BYTES, end),
      };
      this.#rest = this.#rest.subarray(end);
      this.frames.push(found);
      if (found.type !== FRAME.headers) continue;
      const fields = this.#decoder.decode(found.payload, 0, found.payload.length);
      this.headers.set(found.stream, {
        ...this.headers.get(found.stream),
        ...Object.fromEntries(fields.map(({ name, value }) => [name, value])),
      });
    }
  }
}
