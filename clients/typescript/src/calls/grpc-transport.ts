/**
 * Sends calls over gRPC. A unary call passes the interceptors once; then each attempt takes a
 * connection, adds metadata and sends the message, until it succeeds or may not be retried. Streams
 * are opened once.
 */

import { type Client, type ClientDuplexStream, type ClientReadableStream, type Metadata, status } from '@grpc/grpc-js';
import type { Authenticator } from '../auth/authenticator.ts';
import type { Connections } from '../connection/connections.ts';
import type { Endpoint } from '../connection/endpoint.ts';
import type { GatewayList } from '../connection/gateway-list.ts';
import { closedError, type ErrorDetails, invalidArgument, MillraceError } from '../errors/errors.ts';
import type { CallOptions, Headers } from '../options.ts';
import { parseDuration } from '../values/duration.ts';
import { CallMetadata, type PreparedMetadata } from './call-metadata.ts';
import { anySignal, pauseCall, timerMs, withDeadline } from './cancellation.ts';
import type { Call, Interceptor } from './interceptor.ts';
import { callWithRetries, type RetryPolicy, retryPolicy } from './retry.ts';
import { RunningCalls } from './running-calls.ts';
import type { AnsweredBy, CallTraits, Method, OpenStream, PinnedGateway, Transport } from './transport.ts';
import { failureOf, NO_BYTES, NO_TRAILER, startUnaryCall, type UnaryDone } from './unary-call.ts';

/** What a transport works with. */
export interface GrpcTransportOptions {
  readonly connections: Connections;
  readonly authenticator: Authenticator;
  /** Metadata of every call. */
  readonly headers: Headers | undefined;
  readonly interceptor: Interceptor | undefined;
  readonly retry: RetryPolicy;
  /** How long one attempt may take, ms. */
  readonly deadlineMs: number;
  readonly tenantId: string;
}

/** What one attempt sends beside its message. */
interface Attempt extends PreparedMetadata {
  /** When the attempt is over, ms since the epoch. */
  readonly untilMs: number;
  /**
   * Whether the gateway may wait before it answers: such calls end at once when the client closes.
   */
  readonly isLong: boolean;
}

/** An answer, and where it came from. */
interface Answered<A> extends AnsweredBy {
  readonly answer: A;
}

/** Opens a stream on a channel. */
type StreamOpener<S> = (client: Client, metadata: Metadata, deadline: { deadline?: number }) => S;

/** The transport of a client. It owns the connections and everything that runs on them. */
export class GrpcTransport implements Transport {
  readonly tenantId: string;
  readonly deadline = undefined;
  readonly hasInterceptors: boolean;
  readonly #options: GrpcTransportOptions;
  readonly #metadata: CallMetadata;
  readonly #running = new RunningCalls();
  /** Aborted when the client begins to close. */
  readonly #closing = new AbortController();
  #closed: Promise<void> | undefined;

  constructor(options: GrpcTransportOptions) {
    this.tenantId = options.tenantId;
    this.hasInterceptors = options.interceptor !== undefined;
    this.#options = options;
    this.#metadata = new CallMetadata(options.headers, options.authenticator, options.deadlineMs);
  }

  async unary<Q, A>(method: Method<Q, A>, request: Q, traits: CallTraits, options?: CallOptions): Promise<A> {
    const name = nameOf(method.path);
    const signal = options?.signal;
    if (this.#closed !== undefined) throw closedError(name);
    if (signal?.aborted) throw abortedError(name);
    const { deadlineMs, headers, interceptor, retry } = this.#options;
    const ownDeadlineMs = options?.deadline === undefined ? undefined : parseDuration(options.deadline);
    const call: Call<Q> = {
      service: serviceOf(method.path),
      method: name,
      request,
      headers: headers === undefined ? (options?.headers ?? {}) : await this.#metadata.headersOf(name, options?.headers),
      deadlineMs: ownDeadlineMs ?? deadlineMs + Math.max(traits.waitMs ?? 0, 0),
      signal,
    };
    const policy = options?.retry === undefined ? retry : retryPolicy(options.retry);
    if (interceptor === undefined) return this.#unaryWithRetries(method, call, traits, policy);
    try {
      return await interceptor(call, (passed) => this.#unaryWithRetries(method, { ...call, ...passed }, traits, policy));
    } catch (error) {
      throw MillraceError.from(error, { method: name });
    }
  }

  async serverStream<Q, A>(
    method: Method<Q, A>,
    request: Q,
    deadlineMs: number | undefined,
    options?: CallOptions,
    pinned?: PinnedGateway,
  ): Promise<OpenStream<ClientReadableStream<A>>> {
    const { path, requestSerialize, responseDeserialize } = method;
    const limitMs = options?.deadline === undefined ? deadlineMs : parseDuration(options.deadline);
    return this.#openStream(path, limitMs, options, pinned, (client, metadata, deadline) =>
      client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata, deadline),
    );
  }

  bidiStream<Q, A>(method: Method<Q, A>, options?: CallOptions): Promise<OpenStream<ClientDuplexStream<Q, A>>> {
    const { path, requestSerialize, responseDeserialize } = method;
    return this.#openStream(path, undefined, options, undefined, (client, metadata, deadline) =>
      client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata, deadline),
    );
  }

  /**
   * Calls `abandon` when the gateway at `address` has stopped responding and another one answers. Returns a function that stops watching.
   */
  watch(address: string, abandon: (reason: string) => void): (() => void) | undefined {
    return this.#closed === undefined ? this.#options.connections.watch(address, abandon, false) : undefined;
  }

  /**
   * Takes no more calls. Ends streams and long calls at once, gives commands `graceMs` to end, then
   * ends them too; they reject with CLOSED. Always resolves. A second call changes nothing.
   */
  close(graceMs: number): Promise<void> {
    this.#closed ??= this.#close(graceMs);
    return this.#closed;
  }

  async #close(graceMs: number): Promise<void> {
    this.#closing.abort();
    await this.#running.end(graceMs);
    this.#options.connections.close();
  }

  async #unaryWithRetries<Q, A>(method: Method<Q, A>, call: Call<Q>, traits: CallTraits, policy: RetryPolicy): Promise<A> {
    const pause = (spanMs: number) => pauseCall(spanMs, call.signal, this.#closing.signal);
    const limits = { policy, deadlineMs: call.deadlineMs, idempotent: traits.idempotent, isLong: (traits.waitMs ?? 0) !== 0, pause };
    try {
      return await callWithRetries(() => this.#attempt(method, call, traits), limits);
    } catch (error) {
      if (call.signal?.aborted) throw abortedError(call.method);
      const isClosing = this.#closing.signal.aborted && MillraceError.from(error).code === 'CANCELLED';
      throw isClosing ? closedError(call.method) : error;
    }
  }

  /** One attempt, on a connection for commands or on one for long calls. */
  async #attempt<Q, A>(method: Method<Q, A>, call: Call<Q>, { waitMs = 0, answered, failed }: CallTraits): Promise<A> {
    const { connections } = this.#options;
    const isLong = waitMs !== 0;
    const slot = isLong ? connections.reserve() : undefined;
    try {
      const found = await this.#sendTo(slot?.gateways ?? connections.commands, method, call, isLong);
      answered?.(found);
      return found.answer;
    } catch (error) {
      const failure = MillraceError.from(error, { method: call.method });
      failed?.(failure);
      throw failure;
    } finally {
      slot?.release();
    }
  }

  /**
   * Sends to the next gateway. It is chosen only when it is connected: a failure before that means
   * "not written".
   */
  async #sendTo<Q, A>(gateways: GatewayList, method: Method<Q, A>, call: Call<Q>, isLong: boolean): Promise<Answered<A>> {
    const untilMs = Date.now() + timerMs(call.deadlineMs);
    const { metadata, authorization } = await withDeadline(
      this.#metadata.prepare(call.method, call.headers),
      untilMs,
      call.signal,
      'token',
    );
    const endpoint = gateways.nextReady() ?? (await this.#connect(gateways, call.method, untilMs, call.signal));
    const { address } = endpoint;
    this.#checkOpen(call.method, call.signal);
    try {
      return await this.#send(endpoint, method, call, { metadata, authorization, untilMs, isLong });
    } catch (error) {
      const failure = MillraceError.from(error, { method: call.method, address });
      // The gateway did not look at a call whose token it refused. With a new token, one more
      // attempt is always safe.
      if (failure.code !== 'UNAUTHENTICATED' || !this.#options.authenticator.invalidate(authorization)) throw failure;
      const renewed = await withDeadline(this.#metadata.prepare(call.method, call.headers), untilMs, call.signal, 'token');
      return this.#send(endpoint, method, call, { ...renewed, untilMs, isLong });
    }
  }

  #send<Q, A>(endpoint: Endpoint, method: Method<Q, A>, call: Call<Q>, attempt: Attempt): Promise<Answered<A>> {
    return new Promise((resolve, reject) => {
      const { metadata, authorization, untilMs, isLong } = attempt;
      const message = serialized(method, call.request);
      const details = { method: call.method, address: endpoint.address };
      const request = { path: method.path, message, metadata, deadlineMs: untilMs };
      let isAbandoned = false;
      const done = once((failure, answer, trailer) => {
        endWatch?.();
        call.signal?.removeEventListener('abort', cancel);
        remove();
        if (!isLong) endpoint.silence.ended(isAbandoned ? status.CANCELLED : (failure?.code ?? status.OK));
        // A long call normally ends by its deadline, so that does not count against the gateway.
        if (!isLong || failure?.code !== status.DEADLINE_EXCEEDED) endpoint.ended(failure?.code ?? status.OK);
        if (failure !== undefined) return reject(this.#failureOf(failure, call.signal, { ...details, requestBytes: message.length }));
        try {
          resolve({ answer: method.responseDeserialize(answer), address: endpoint.address, trailer });
        } catch (error) {
          reject(MillraceError.from(error, details));
        }
      });
      const cancel = isLong
        ? startUnaryCall(endpoint.client, request, done)
        : endpoint.startCommand(request, `${JSON.stringify(call.headers)}${authorization}`, done);
      if (!isLong) endpoint.silence.asked();
      const abandon = (reason: string): void => {
        isAbandoned = true;
        done(failureOf(status.UNAVAILABLE, reason), NO_BYTES, NO_TRAILER);
        cancel();
      };
      const endWatch = this.#options.connections.watch(endpoint.address, abandon, !isLong);
      const remove = this.#running.add(!isLong, cancel);
      call.signal?.addEventListener('abort', cancel, { once: true });
    });
  }

  /**
   * The error of a failed attempt. CANCELLED that did not come from this side means that the
   * gateway or a proxy ended the call.
   */
  #failureOf(failure: { readonly code: number }, signal: AbortSignal | undefined, details: ErrorDetails & { readonly method: string }) {
    if (this.#running.isGraceOver) return closedError(details.method);
    const isOurs = signal?.aborted === true || this.#closing.signal.aborted;
    return failure.code === status.CANCELLED && !isOurs ? endedByGateway(details) : MillraceError.from(failure, details);
  }

  async #openStream<S extends ClientReadableStream<unknown>>(
    path: string,
    deadlineMs: number | undefined,
    options: CallOptions | undefined,
    pinned: PinnedGateway | undefined,
    openOn: StreamOpener<S>,
  ): Promise<OpenStream<S>> {
    const name = nameOf(path);
    if (this.#closed !== undefined) throw closedError(name);
    const connectUntilMs = Date.now() + Math.min(deadlineMs ?? this.#options.deadlineMs, this.#options.deadlineMs);
    const deadline = deadlineMs === undefined ? {} : { deadline: Date.now() + timerMs(deadlineMs) };
    const signal = options?.signal;
    const headers = await this.#metadata.headersOf(name, options?.headers);
    const { metadata, authorization } = await withDeadline(this.#metadata.prepare(name, headers), connectUntilMs, signal, 'token');
    const slot = this.#options.connections.reserve(name === 'Work' || name === 'ExchangeWork');
    try {
      const { gateways } = pinned?.chosen ?? slot;
      const endpoint = pinned?.chosen?.endpoint ?? gateways.nextReady() ?? (await this.#connect(gateways, name, connectUntilMs, signal));
      if (pinned !== undefined) pinned.chosen = { gateways, endpoint };
      this.#checkOpen(name, signal);
      const stream = openOn(endpoint.client, metadata, deadline);
      const endWatch = gateways.watch(endpoint.address, (reason) => stream.call?.cancelWithStatus(status.UNAVAILABLE, reason));
      stream.on('status', ({ code }) => {
        endWatch?.();
        endpoint.ended(code);
      });
      return { stream, address: endpoint.address, release: this.#track(stream, signal, authorization, slot.release) };
    } catch (error) {
      slot.release();
      throw error;
    }
  }

  /** Cancels the stream when its signal aborts or the client closes. The returned function stops that, and frees the connection. */
  #track(stream: ClientReadableStream<unknown>, signal: AbortSignal | undefined, authorization: string | undefined, free: () => void) {
    // This listener stays for the whole life of the stream: an error that comes after the reader
    // has left must not end the process.
    stream.on('error', (error: Error) => {
      // Whoever opens the stream again then does it with a new token, if there is one.
      if (MillraceError.from(error).code === 'UNAUTHENTICATED') this.#options.authenticator.invalidate(authorization);
    });
    const cancel = () => stream.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    const remove = this.#running.add(false, cancel);
    return () => {
      signal?.removeEventListener('abort', cancel);
      free();
      remove();
    };
  }

  /** Waits for a connection to one of the gateways. */
  async #connect(gateways: GatewayList, method: string, untilMs: number, callSignal: AbortSignal | undefined): Promise<Endpoint> {
    const closing = this.#closing.signal;
    const { signal, release } = anySignal(callSignal, closing);
    try {
      return await withDeadline(gateways.connect(), untilMs, signal);
    } catch (error) {
      throw closing.aborted && !callSignal?.aborted ? closedError(method) : error;
    } finally {
      release();
    }
  }

  /** Throws when the client was closed or the call was aborted while it waited. */
  #checkOpen(method: string, signal: AbortSignal | undefined): void {
    if (this.#closing.signal.aborted) throw closedError(method);
    if (signal?.aborted) throw abortedError(method);
  }
}

function abortedError(method: string): MillraceError {
  const reason = 'Expected to finish the call, but its signal was aborted';
  return new MillraceError('CANCELLED', reason, { details: { method, reason } });
}

/** The error for a call that the other side has cancelled. Whether the command took effect is unknown. */
function endedByGateway(details: ErrorDetails): MillraceError {
  const reason = 'Expected an answer, but the other side ended the call; a gateway or proxy may have stopped';
  return new MillraceError('UNAVAILABLE', `${details.method} UNAVAILABLE: ${reason}`, { retryable: true, details: { ...details, reason } });
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

function serviceOf(path: string): string {
  return path.slice(1, path.lastIndexOf('/'));
}

/**
 * Calls `done` once, and then lets go of it. When a Map or Set is rehashed, V8 keeps its old table until the next full garbage
 * collection. So our maps and `activeCalls` in grpc-js retain ended calls, and through `done` their requests and responses.
 */
function once(done: UnaryDone): UnaryDone {
  let pending: UnaryDone | undefined = done;
  return (failure, answer, trailer) => {
    const first = pending;
    pending = undefined;
    first?.(failure, answer, trailer);
  };
}

/** The encoder throws for a value that does not fit its field, such as a fraction for a whole number. */
function serialized<Q, A>(method: Method<Q, A>, request: Q): Buffer {
  try {
    return method.requestSerialize(request);
  } catch (error) {
    throw invalidArgument(`Expected each value of the request to fit its field, but found: ${(error as Error).message}`, error);
  }
}
