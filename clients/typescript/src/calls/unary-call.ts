/** Makes one unary call directly on a grpc-js channel. Going through the `Client` of grpc-js takes about 50 % longer. */
import { type Client, type Metadata, status } from '@grpc/grpc-js';

/** A failed call, as grpc-js reports it. */
export interface CallFailure extends Error {
  readonly code: number;
  readonly details: string;
}

/** What is sent. */
export interface UnaryCall {
  /** '/service/Method'. */
  readonly path: string;
  readonly message: Buffer;
  readonly metadata: Metadata;
  /** The call ends with DEADLINE_EXCEEDED at this moment, ms since the epoch. */
  readonly deadlineMs: number;
}

/** The trailing metadata of a response. */
export type Trailer = Pick<Metadata, 'get'>;

export type UnaryDone = (failure: CallFailure | undefined, answer: Buffer, trailer: Trailer) => void;

/**
 * Starts a call. `done` is called exactly once. Returns a function that cancels the call. Throws
 * when the channel is closed.
 */
export function startUnaryCall(client: Client, call: UnaryCall, done: UnaryDone): () => void {
  const wire = client.getChannel().createCall(call.path, call.deadlineMs, undefined, null, undefined);
  let answer: Buffer | undefined;
  wire.start(call.metadata, {
    onReceiveMetadata() {},
    onReceiveMessage(message: Buffer) {
      answer = message;
    },
    onReceiveStatus(end) {
      if (end.code !== status.OK) done(failureOf(end.code, end.details, end.metadata), NO_BYTES, end.metadata);
      else if (answer === undefined)
        done(failureOf(status.INTERNAL, 'Expected an answer with content, but there was none'), NO_BYTES, end.metadata);
      else done(undefined, answer, end.metadata);
    },
  });
  wire.startRead();
  wire.sendMessageWithContext({ callback() {} }, call.message);
  wire.halfClose();
  return () => wire.cancelWithStatus(status.CANCELLED, 'cancelled by the client');
}

export const NO_BYTES = Buffer.alloc(0);
export const NO_TRAILER: Trailer = { get: () => [] };

export function failureOf(code: number, details: string, metadata?: Trailer): CallFailure {
  return Object.assign(new Error(`${code} ${status[code]}: ${details}`), { code, details, metadata });
}
