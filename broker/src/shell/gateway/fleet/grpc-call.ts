/** One gRPC call on an HTTP/2 stream, from the side of the client. */
import type { ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { type Status, status } from '../../../core/protocol/status.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { STATUS_DETAILS_HEADER } from '../../platform/rpc-status.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import { ON_BEHALF_OF_HEADER, onBehalfOfText } from '../service/authorization/on-behalf-of.ts';
import { receivedRefusal } from '../service/requests/status-details.ts';
import type { CallFailure, CallOptions, ChannelMethod, ChannelStream, StreamListener } from './channel.ts';
import type { Dialed } from './grpc-dial.ts';

/** Bytes in front of each message: whether it is compressed, and its length. */
const PREFIX_BYTES = 5;
/** Largest response, bytes. */
const RESPONSE_BYTES_MAX = 128 * 1024 * 1024;
/** Largest value of `grpc-timeout`. */
const TIMEOUT_MS_MAX = 99_999_999;
/** Error codes of HTTP/2 (RFC 9113, section 7). A refused stream was not processed. */
const NO_ERROR = 0;
const REFUSED_STREAM = 7;
const CANCEL = 8;

export class GrpcCall implements ChannelStream<unknown> {
  readonly #method: ChannelMethod<unknown, unknown>;
  readonly #listener: StreamListener<unknown>;
  readonly #options: CallOptions;
  readonly #forget: () => void;
  readonly #cancelTimeout: Cancel | undefined;
  #stream: ClientHttp2Stream | undefined;
  /** Requests that wait for the connection. */
  #unsent: Buffer[] = [];
  #unsentBytes = 0;
  /** The received start of the next response, and how many bytes are needed to complete it, or to complete its length prefix. */
  #chunks: Buffer[] = [];
  #chunkBytes = 0;
  #neededBytes = PREFIX_BYTES;
  #isSent = false;
  #isPaused = false;
  #isOver = false;

  /** `forget` is called when the call is over. */
  constructor(
    method: ChannelMethod<unknown, unknown>,
    listener: StreamListener<unknown>,
    options: CallOptions,
    timers: Timers,
    forget: () => void,
  ) {
    this.#method = method;
    this.#listener = listener;
    this.#options = options;
    this.#forget = forget;
    const { timeoutMs } = options;
    if (timeoutMs !== undefined)
      this.#cancelTimeout = timers.schedule(timeoutMs, () => this.fail(status.DEADLINE_EXCEEDED, `no answer within ${timeoutMs} ms`));
  }

  get hasBegun(): boolean {
    return this.#stream !== undefined;
  }

  get waitingBytes(): number {
    return this.#stream?.writableLength ?? this.#unsentBytes;
  }

  begin({ session, authorization, address }: Dialed): void {
    if (this.#isOver || this.hasBegun) return;
    const { caller, timeoutMs } = this.#options;
    let stream: ClientHttp2Stream;
    try {
      stream = session.request({
        ':method': 'POST',
        ':path': this.#method.path,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...(authorization === undefined ? {} : { authorization }),
        ...(caller === undefined ? {} : { [ON_BEHALF_OF_HEADER]: onBehalfOfText(caller) }),
        ...(timeoutMs === undefined || timeoutMs > TIMEOUT_MS_MAX ? {} : { 'grpc-timeout': `${Math.ceil(timeoutMs)}m` }),
      });
    } catch (error) {
      return this.fail(status.UNAVAILABLE, `the connection to ${address} takes no call: ${String(error)}`);
    }
    this.#stream = stream;
    this.#listen(stream, address);
    if (this.#isPaused) stream.pause();
    for (const frame of this.#unsent) stream.write(frame);
    this.#unsent = [];
    if (this.#isSent) stream.end();
  }

  write(request: unknown): void {
    if (this.#isOver || this.#isSent) return;
    const bytes = this.#method.requestSerialize(request);
    const frame = Buffer.allocUnsafe(PREFIX_BYTES + bytes.length);
    frame[0] = 0;
    frame.writeUInt32BE(bytes.length, 1);
    frame.set(bytes, PREFIX_BYTES);
    if (this.#stream !== undefined) return void this.#stream.write(frame);
    this.#unsent.push(frame);
    this.#unsentBytes += frame.length;
  }

  end(): void {
    this.#isSent = true;
    if (!this.#isOver) this.#stream?.end();
  }

  pause(): void {
    this.#isPaused = true;
    this.#stream?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#stream?.resume();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimeout?.();
    this.#forget();
    if (this.#stream !== undefined) release(this.#stream, CANCEL);
  }

  /** Ends the call from this side. */
  fail(code: Status, problem: string): void {
    this.#finish({ code, problem, isUnwritten: !this.hasBegun, isAnswer: false });
  }

  #finish(failure: CallFailure | undefined): void {
    if (this.#isOver) return;
    this.cancel();
    this.#listener.ended(failure);
  }

  #listen(stream: ClientHttp2Stream, address: string): void {
    let last: IncomingHttpHeaders = {};
    let cause = '';
    const ended = (): void => {
      const code = Number(last['grpc-status']) as Status;
      if (code === status.OK) return this.#finish(undefined);
      if (!Number.isNaN(code))
        return this.#finish({ ...receivedRefusal(code, messageOf(last), detailsOf(last)), isUnwritten: false, isAnswer: true });
      const httpStatus = String(last[':status'] ?? 200);
      const problem =
        httpStatus === '200' ? `the connection to ${address} was lost${cause}` : `${address} answered with HTTP ${httpStatus}`;
      this.#finish({ code: status.UNAVAILABLE, problem, isUnwritten: stream.rstCode === REFUSED_STREAM, isAnswer: false });
    };
    const note = (headers: IncomingHttpHeaders): void => {
      last = headers;
    };
    stream.on('response', note).on('trailers', note);
    stream.on('data', (chunk: Buffer) => this.#read(chunk));
    stream.on('error', ({ message }: Error) => {
      cause = `: ${message}`;
    });
    // The server may end a call whose requests go on. Then the stream does not close by itself.
    stream.on('end', () => (last['grpc-status'] === undefined ? release(stream, NO_ERROR) : ended()));
    stream.on('close', ended);
  }

  #read(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
    if (this.#chunkBytes < this.#neededBytes) return;
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    let at = 0;
    for (;;) {
      this.#neededBytes = PREFIX_BYTES + (bytes.length - at < PREFIX_BYTES ? 0 : bytes.readUInt32BE(at + 1));
      if (this.#neededBytes > RESPONSE_BYTES_MAX)
        return this.fail(status.INTERNAL, `a response of ${this.#neededBytes} bytes is too large (limit ${RESPONSE_BYTES_MAX})`);
      if (this.#isOver || bytes.length - at < this.#neededBytes) break;
      this.#deliver(bytes.subarray(at + PREFIX_BYTES, at + this.#neededBytes));
      at += this.#neededBytes;
    }
    this.#chunks = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#chunkBytes = bytes.length - at;
  }

  #deliver(bytes: Buffer): void {
    let response: unknown;
    try {
      response = this.#method.responseDeserialize(bytes);
    } catch (error) {
      return this.fail(status.INTERNAL, `a response of ${this.#method.path} cannot be read: ${String(error)}`);
    }
    this.#listener.message(response);
  }
}

/**
 * Resets the stream, unless it closes by itself in this round. Node frees a stream that is reset while it reads the connection, and
 * then writes to that memory (nodejs/node#64113). Any caller may run within such a read, as the continuation of another call.
 */
function release(stream: ClientHttp2Stream, code: number): void {
  atEndOfRound(() => stream.close(code));
  // A stream is released only when all that it has received is read.
  stream.resume();
}

function detailsOf(headers: IncomingHttpHeaders): Buffer | undefined {
  const encoded = headers[STATUS_DETAILS_HEADER];
  return typeof encoded === 'string' ? Buffer.from(encoded, 'base64') : undefined;
}

function messageOf(headers: IncomingHttpHeaders): string {
  const text = String(headers['grpc-message'] ?? '');
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
