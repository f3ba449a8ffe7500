/** The one way to call another cluster, for proxies and for brokers. It has a real and a simulated implementation. */
import { status } from '../../../core/protocol/status.ts';
import type { Caller } from '../service/authorization/caller.ts';
import type { Refusal } from '../service/requests/refusal.ts';

/** A method of a generated service definition, such as `CommandsService.publishMessage`. */
export interface ChannelMethod<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Uint8Array;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

/** Why a call has failed. `isUnwritten` is true if the request certainly did not reach a handler. */
export interface CallFailure extends Refusal {
  readonly isUnwritten: boolean;
  /** Whether the cluster has sent this status. Otherwise the connection has failed, or the time is over. */
  readonly isAnswer: boolean;
}

export interface CallOptions {
  /**
   * The call is made on behalf of this caller. The cluster accepts that only if the channel's own credentials have the permission
   * `forward`.
   */
  readonly caller?: Caller | undefined;
  /** After this time the call ends with DEADLINE_EXCEEDED, ms. Default: never for a stream, {@link CALL_TIMEOUT_MS} otherwise. */
  readonly timeoutMs?: number | undefined;
}

/** Default time-out of a call with one response, ms. */
export const CALL_TIMEOUT_MS = 15_000;

/** Gets what a stream receives. No method is called before `stream` has returned, or after `cancel`. */
export interface StreamListener<Response> {
  message(response: Response): void;
  /** Called once. Undefined: the cluster has ended the call with OK. */
  ended(failure: CallFailure | undefined): void;
}

/** The sending side of a call. For a method with one request, write it and call `end`. */
export interface ChannelStream<Request> {
  /** Bytes that were written and have not left this process. The writer must limit them. */
  readonly waitingBytes: number;
  /** Requests wait until the connection is made. After the end of the call they are dropped. */
  write(request: Request): void;
  /** Says that no more requests follow. */
  end(): void;
  /** Stops reading responses, so that flow control slows the cluster down. Some that were already read may still come. */
  pause(): void;
  resume(): void;
  /** Gives the call up. */
  cancel(): void;
}

/**
 * A connection to one cluster, at any of its addresses. It connects when it is first used. A call fails at once if no
 * address takes a connection, and is never repeated.
 */
export interface Channel {
  /** Makes a call with one request and one response. It never rejects. */
  call<Request, Response>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response | CallFailure>;
  /** Begins a call of any kind. */
  stream<Request, Response>(
    method: ChannelMethod<Request, Response>,
    listener: StreamListener<Response>,
    options?: CallOptions,
  ): ChannelStream<Request>;
  /** Ends all open calls with UNAVAILABLE and this reason. The next call connects anew, to the next address first. */
  reset(reason: string): void;
  /** Ends all open calls with UNAVAILABLE, and refuses further ones. */
  close(): void;
}

/** Returns a channel to the cluster that has these gateway addresses, each `host:port`. */
export type OpenChannel = (addresses: readonly string[]) => Channel;

/** Makes a call with one response on top of {@link Channel.stream}. */
export function unaryCall<Request, Response>(
  channel: Pick<Channel, 'stream'>,
  method: ChannelMethod<Request, Response>,
  request: Request,
  { caller, timeoutMs = CALL_TIMEOUT_MS }: CallOptions = {},
): Promise<Response | CallFailure> {
  return new Promise((resolve) => {
    let result: Response | CallFailure = NO_RESPONSE;
    const listener: StreamListener<Response> = {
      message: (response) => {
        result = response;
      },
      ended: (failure) => resolve(failure ?? result),
    };
    const stream = channel.stream(method, listener, { caller, timeoutMs });
    stream.write(request);
    stream.end();
  });
}

const NO_RESPONSE: CallFailure = {
  code: status.INTERNAL,
  problem: 'the call ended without a response',
  isUnwritten: false,
  isAnswer: true,
};
