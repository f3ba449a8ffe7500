/** The {@link Channel} on real sockets: gRPC over Node's HTTP/2 client. */
import type { ClientHttp2Session } from 'node:http2';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { type Cancel, scheduleAnswerTimeout, type Timers } from '../../platform/timers.ts';
import {
  type CallFailure,
  type CallOptions,
  type Channel,
  type ChannelMethod,
  type ChannelStream,
  type OpenChannel,
  type StreamListener,
  unaryCall,
} from './channel.ts';
import { GrpcCall } from './grpc-call.ts';
import { type ChannelSecurity, type Dialed, dial } from './grpc-dial.ts';

/** A connection with open calls is tested this often, and given up if the test has no answer in that time, ms. */
const PING_MS = 5000;

/** Returns the function that opens channels with these credentials. */
export function grpcChannels(timers: Timers, security: ChannelSecurity = {}): OpenChannel {
  return (addresses) => new GrpcChannel(addresses, timers, security);
}

class GrpcChannel implements Channel {
  readonly #addresses: readonly string[];
  readonly #timers: Timers;
  readonly #security: ChannelSecurity;
  readonly #calls = new Set<GrpcCall>();
  /** All open sessions, including those that take no new calls and only finish their open ones. */
  readonly #sessions = new Set<ClientHttp2Session>();
  #current: Dialed | undefined;
  #cancelDial: Cancel | undefined;
  /** Index of the address that is tried first. */
  #first = 0;
  #isClosed = false;

  constructor(addresses: readonly string[], timers: Timers, security: ChannelSecurity) {
    this.#addresses = addresses;
    this.#timers = timers;
    this.#security = security;
  }

  call<Request, Response>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response | CallFailure> {
    return unaryCall(this, method, request, options);
  }

  stream<Request, Response>(
    method: ChannelMethod<Request, Response>,
    listener: StreamListener<Response>,
    options: CallOptions = {},
  ): ChannelStream<Request> {
    const call = new GrpcCall(method as ChannelMethod<unknown, unknown>, listener, options, this.#timers, () => this.#calls.delete(call));
    this.#calls.add(call);
    queueMicrotask(() => this.#begin(call));
    return call;
  }

  reset(reason: string): void {
    this.#cancelDial?.();
    this.#cancelDial = undefined;
    this.#retire(this.#current?.session);
    const [calls, sessions] = [[...this.#calls], [...this.#sessions]];
    for (const call of calls) call.fail(status.UNAVAILABLE, reason);
    // Destroying a session resets its streams. During a read of the connection, that makes Node write to freed memory, so it is deferred.
    for (const session of sessions) atEndOfRound(() => session.destroy());
  }

  close(): void {
    this.#isClosed = true;
    this.reset('the connection to the cluster was closed');
  }

  #begin(call: GrpcCall): void {
    if (!this.#calls.has(call)) return;
    if (this.#isClosed) return call.fail(status.UNAVAILABLE, 'the connection to the cluster was closed');
    if (this.#current?.session.closed === true || this.#current?.session.destroyed === true) this.#retire(this.#current.session);
    if (this.#current !== undefined) return call.begin(this.#current);
    const addresses = [...this.#addresses.slice(this.#first), ...this.#addresses.slice(0, this.#first)];
    this.#cancelDial ??= dial(addresses, this.#security, this.#timers, (dialed) => {
      this.#cancelDial = undefined;
      const waiting = [...this.#calls].filter(({ hasBegun }) => !hasBegun);
      if (isProblem(dialed)) for (const one of waiting) one.fail(status.UNAVAILABLE, dialed.problem);
      else {
        this.#use(dialed);
        for (const one of waiting) one.begin(dialed);
      }
    });
  }

  #use(dialed: Dialed): void {
    const { session, address } = dialed;
    this.#current = dialed;
    this.#first = this.#addresses.indexOf(address);
    this.#sessions.add(session);
    let isAnswered = true;
    const test = (): void => {
      if (!isAnswered) {
        session.destroy(new Error(`no answer for ${PING_MS} ms`));
        return;
      }
      if (this.#calls.size > 0 && !session.destroyed && !session.closed) {
        isAnswered = false;
        session.ping(() => {
          isAnswered = true;
        });
      }
      cancelTest = scheduleAnswerTimeout(this.#timers, PING_MS, test);
    };
    let cancelTest = this.#timers.schedule(PING_MS, test);
    session.on('goaway', () => this.#retire(session));
    session.on('close', () => {
      cancelTest();
      this.#sessions.delete(session);
      this.#retire(session);
    });
  }

  /** New calls get another connection, to the next address if it takes one. */
  #retire(session: ClientHttp2Session | undefined): void {
    if (session === undefined || this.#current?.session !== session) return;
    this.#current = undefined;
    this.#first = (this.#first + 1) % this.#addresses.length;
  }
}
