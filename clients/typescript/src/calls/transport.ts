/**
 * What the commands of the client need from the layer below: unary calls and streams. Types only.
 */

import type { ClientDuplexStream, ClientReadableStream } from '@grpc/grpc-js';
import type { Endpoint } from '../connection/endpoint.ts';
import type { GatewayList } from '../connection/gateway-list.ts';
import type { MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import type { Duration } from '../values/duration.ts';
import type { Trailer } from './unary-call.ts';

/** One RPC of the contract, as the generated services describe it. */
export interface Method<Q, A> {
  /** '/service/Method'. */
  readonly path: string;
  readonly requestSerialize: (value: Q) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => A;
}

/** Properties of a call that decide about its retries, its deadline and its connection. */
export interface CallTraits {
  /**
   * Whether the call can run twice without harm. If so, it is retried although an earlier attempt
   * may have been written.
   */
  readonly idempotent: boolean;
  /**
   * How long the gateway waits on purpose before it answers, ms. It is added to the deadline.
   * Default: 0.
   */
  readonly waitMs?: number;
  /** Called when an attempt has failed. It may change the request for the next one. */
  readonly failed?: ((error: MillraceError) => void) | undefined;
  /** Called when a gateway has answered. */
  readonly answered?: ((by: AnsweredBy) => void) | undefined;
}

/** What an answer says beside its message. */
export interface AnsweredBy {
  /** The gateway, host:port. */
  readonly address: string;
  readonly trailer: Trailer;
}

/** Streams that are opened with the same object use one connection to one gateway. The first of them chooses it. */
export interface PinnedGateway {
  chosen?: { readonly gateways: GatewayList; readonly endpoint: Endpoint };
}

/** Sends calls to the gateways of one cluster. Every promise rejects with MillraceError only. */
export interface Transport {
  /** Sends a request and resolves with the answer. Interceptors and retries apply. */
  unary<Q, A>(method: Method<Q, A>, request: Q, traits: CallTraits, options?: CallOptions): Promise<A>;
  /**
   * Opens a stream of answers to one request. Interceptors and retries do not apply. The stream has
   * no deadline when `deadlineMs` is undefined.
   */
  serverStream<Q, A>(
    method: Method<Q, A>,
    request: Q,
    deadlineMs: number | undefined,
    options?: CallOptions,
    pinned?: PinnedGateway,
  ): Promise<OpenStream<ClientReadableStream<A>>>;
  /** Opens a stream in both directions. Interceptors, retries and deadlines do not apply. */
  bidiStream<Q, A>(method: Method<Q, A>, options?: CallOptions): Promise<OpenStream<ClientDuplexStream<Q, A>>>;
  /** Tenant of requests that name none; '' is the default tenant of the cluster. */
  readonly tenantId: string;
  /** Whether interceptors see each call. */
  readonly hasInterceptors: boolean;
  /** Deadline that `client.with` sets for every call; undefined when it sets none. */
  readonly deadline: Duration | undefined;
}

export interface OpenStream<S> {
  readonly stream: S;
  /** The gateway at the other end, host:port. */
  readonly address: string;
  /**
   * Frees the connection for other streams. Must be called once, when the stream has ended for any
   * reason.
   */
  readonly release: () => void;
}
