/** A gRPC server on HTTP/2 connections that others accept. */
import type { Socket } from 'node:net';
import type { ServiceDefinition } from '@grpc/grpc-js';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { withSharedReadBuffer } from '../../platform/shared-read-buffer.ts';
import type { Timers } from '../../platform/timers.ts';
import { ByteBudget } from './byte-budget.ts';
import type { Method } from './call-stream.ts';
import type { Failure, HandlersOf, ServiceHost } from './calls.ts';
import { Connection, type ConnectionContext } from './connection.ts';
import { Deadlines } from './deadlines.ts';
import type { ScheduleWrite } from './frame-writer.ts';
import { SERVER_WAITING_BYTES_MAX } from './limits.ts';
import { ReadScheduler } from './read-scheduler.ts';

/** A server that gets its connections from a listener. */
export interface ConnectionServer extends ServiceHost {
  /** Takes over a connection, with or without TLS. */
  accept(socket: Socket): void;
  /**
   * Ends all connections when their calls have ended, and closes those that are still open after
   * `graceMs`.
   */
  close(graceMs: number): Promise<void>;
}

/** What a server needs of its surroundings. */
export interface GrpcServerOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log?: Logger | undefined;
  /**
   * Returns the overload check for a method with one request. The check returns a failure if calls are refused now. It runs when a call
   * begins and again before the request is decoded, because copying and decoding cost more than the refusal.
   */
  readonly refusalOf?: (path: string) => (() => Failure | undefined) | undefined;
  /** When responses are written to their socket. Default: after the task that has made them. */
  readonly scheduleWrite?: ScheduleWrite | undefined;
}

export class GrpcServer implements ConnectionServer {
  readonly #methods = new Map<string, Method>();
  readonly #connections = new Set<Connection>();
  readonly #context: ConnectionContext;
  readonly #refusalOf: GrpcServerOptions['refusalOf'];
  #whenEmpty: (() => void) | undefined;

  constructor({ clock, timers, log, refusalOf, scheduleWrite }: GrpcServerOptions) {
    this.#refusalOf = refusalOf;
    this.#context = {
      methods: this.#methods,
      clock,
      timers,
      log,
      deadlines: new Deadlines(clock, timers),
      scheduleWrite,
      reads: new ReadScheduler(clock),
      requestBudget: new ByteBudget(SERVER_WAITING_BYTES_MAX),
      responseBudget: new ByteBudget(SERVER_WAITING_BYTES_MAX),
    };
  }

  addService<Service extends ServiceDefinition>(service: Service, handlers: HandlersOf<Service>): void {
    for (const [name, definition] of Object.entries(service)) {
      this.#methods.set(definition.path, {
        hasManyRequests: definition.requestStream,
        hasManyResponses: definition.responseStream,
        deserialize: definition.requestDeserialize,
        serialize: definition.responseSerialize,
        handle: handlers[name as keyof Service] as Method['handle'],
        refusal: this.#refusalOf?.(definition.path),
      });
    }
  }

  accept(accepted: Socket): void {
    const socket = withSharedReadBuffer(accepted);
    const connection = new Connection(socket, this.#context);
    this.#connections.add(connection);
    socket.once('close', () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) this.#whenEmpty?.();
    });
  }

  async close(graceMs: number): Promise<void> {
    if (this.#connections.size === 0) return;
    const empty = new Promise<void>((resolve) => {
      this.#whenEmpty = resolve;
    });
    const cancel = this.#context.timers.schedule(graceMs, () => {
      for (const connection of this.#connections) connection.destroy();
    });
    for (const connection of this.#connections) connection.leave();
    await empty;
    cancel();
  }
}
