/**
 * The {@link Channel} on `grpc-js`, with its cheapest settings. It is complete enough to be measured: it uses the first address
 * only, sends no credentials, and cannot tell whether a failed call was sent.
 */
import { Client, credentials, Metadata, type StatusObject } from '@grpc/grpc-js';
import { type Status, status } from '../../../broker/src/core/protocol/status.ts';
import {
  CALL_TIMEOUT_MS,
  type CallFailure,
  type CallOptions,
  type Channel,
  type ChannelMethod,
  type ChannelStream,
  type StreamListener,
} from '../../../broker/src/shell/gateway/fleet/channel.ts';

const SETTINGS = {
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.use_local_subchannel_pool': 1,
  'grpc-node.flow_control_window': 1024 * 1024,
};

export class GrpcJsChannel implements Channel {
  readonly #client: Client;

  constructor([address = '']: readonly string[]) {
    this.#client = new Client(address, credentials.createInsecure(), SETTINGS);
  }

  call<Request, Response>(
    { path, requestSerialize, responseDeserialize }: ChannelMethod<Request, Response>,
    request: Request,
    { timeoutMs = CALL_TIMEOUT_MS }: CallOptions = {},
  ): Promise<Response | CallFailure> {
    const options = { deadline: Date.now() + timeoutMs };
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(path, asBuffer(requestSerialize), responseDeserialize, request, options, (error, response) =>
        resolve(error === null ? (response as Response) : failureOf(error)),
      );
    });
  }

  stream<Request, Response>(
    { path, requestSerialize, responseDeserialize }: ChannelMethod<Request, Response>,
    listener: StreamListener<Response>,
    { timeoutMs = Number.POSITIVE_INFINITY }: CallOptions = {},
  ): ChannelStream<Request> {
    const options = { deadline: Date.now() + timeoutMs };
    const call = this.#client.makeBidiStreamRequest(path, asBuffer(requestSerialize), responseDeserialize, new Metadata(), options);
    let isCancelled = false;
    call.on('data', (response: Response) => isCancelled || listener.message(response));
    call.on('error', (error: Error & StatusObject) => isCancelled || listener.ended(failureOf(error)));
    call.on('status', ({ code }) => (code as Status) === status.OK && call.once('end', () => isCancelled || listener.ended(undefined)));
    return {
      waitingBytes: 0,
      write: (request) => void call.write(request),
      end: () => void call.end(),
      pause: () => void call.pause(),
      resume: () => void call.resume(),
      cancel: () => {
        isCancelled = true;
        call.cancel();
      },
    };
  }

  reset(): void {
    // No connection fails in a benchmark.
  }

  close(): void {
    this.#client.close();
  }
}

function asBuffer<Request>(serialize: (request: Request) => Uint8Array): (request: Request) => Buffer {
  return (request) => {
    const bytes = serialize(request);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  };
}

function failureOf({ code, details }: StatusObject): CallFailure {
  return { code, problem: details, isUnwritten: false, isAnswer: true };
}
