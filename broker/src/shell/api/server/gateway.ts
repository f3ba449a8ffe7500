/** The gRPC gateway: starts the server with all its services, and shuts it down gracefully. */

import type { GatewayContext, ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { GatewayMetrics } from '../../gateway/service/context/gateway-metrics.ts';
import { type ContextOptions, createGatewayContext } from '../../gateway/service/create-context.ts';
import { listen } from '../../platform/listen.ts';
import { createSharedAbort } from '../../platform/shared-abort.ts';
import { addCanceledJobFeed } from '../fleet/canceled-job-feed.ts';
import { addForwarding } from '../fleet/forwarding.ts';
import { addJobFeed } from '../fleet/job-feed.ts';
import { addFleetQueries } from '../fleet/queries.ts';
import { type GuardOptions, guardedServices } from '../grpc/guarded-services.ts';
import { refusalsOfWork } from '../grpc/work-refusal.ts';
import type { HistoryContext } from '../rest/operation.ts';
import { CommandStreams } from '../v1/command-stream.ts';
import { addLink } from '../v1/link.ts';
import type { ServiceHost } from '../wire/calls.ts';
import { type ConnectionServer, GrpcServer, type GrpcServerOptions } from '../wire/grpc-server.ts';
import { createListener, type TlsFiles } from '../wire/listener.ts';
import { addClientServices, carriedCommand } from './services.ts';

/**
 * Extra time before the connections are closed by force, ms. Calls that end exactly at the end of
 * the grace period need it.
 */
const FORCE_CLOSE_DELAY_MS = 250;

/** Which code speaks HTTP/2 with the clients. */
export type Transport = 'millrace' | 'grpc-js';

/** Options of {@link openGateway}. */
export interface GatewayOptions extends ContextOptions, PortOptions {}

/** How the gRPC port of a broker or a proxy is opened. */
export interface PortOptions
  extends Pick<ContextOptions, 'clock' | 'timers' | 'log'>,
    Pick<GrpcServerOptions, 'scheduleWrite'>,
    Omit<GuardOptions, 'log'> {
  readonly host: string;
  /** Port to listen on. 0 takes a free one. */
  readonly port: number;

  /** Default `millrace`. */
  readonly transport?: Transport;
  /** Encrypts all connections. Default: none is encrypted. */
  readonly tls?: TlsFiles | undefined;
}

/** A running gateway. */
export interface Gateway<Context extends ServiceContext = GatewayContext> {
  /** `host:port` that the gateway listens on. */
  readonly address: string;
  readonly port: number;
  readonly metrics: GatewayMetrics;
  /** What the REST API needs to make the same commands. */
  readonly context: Context;
  /**
   * Shuts down: accepts no new connection, ends waiting calls with UNAVAILABLE, and answers the
   * commands that are already in process.
   */
  close(): Promise<void>;
}

/**
 * Starts a gateway. Rejects with the system's error when the port cannot be used, for example with
 * the code EADDRINUSE, and when the files for TLS cannot be used.
 */
export function openGateway(options: GatewayOptions & Pick<HistoryContext, 'otherClusters'>): Promise<Gateway> {
  const shuttingDown = createSharedAbort();
  const context = Object.assign(createGatewayContext(options, shuttingDown.signal), { otherClusters: options.otherClusters });
  return serveGrpc(options, context, shuttingDown, addServices);
}

/** Starts a gRPC server for any context, a broker's or a proxy's. `shuttingDown` is the controller of the context's shutdown signal. */
export async function serveGrpc<Context extends ServiceContext>(
  options: PortOptions,
  context: Context,
  shuttingDown: AbortController,
  add: (server: ServiceHost, context: Context) => void,
): Promise<Gateway<Context>> {
  const server = await createServer(options, context);
  const streams = new CommandStreams(server, { shuttingDown: shuttingDown.signal, log: options.log, refusalOf: refusalsOfWork(context) });
  const guarded = guardedServices(streams, options);
  add(guarded, context);
  streams.addTo(guarded);
  const acceptor = await createListener(options, (socket) => server.accept(socket));
  const bound = await listen(acceptor, options.host, options.port, { log: options.log });
  return {
    ...bound,
    metrics: context.metrics,
    context,
    async close() {
      shuttingDown.abort();
      const shut = new Promise<void>((resolve) => acceptor.close(() => resolve()));
      await server.close(context.shutdownGraceMs + FORCE_CLOSE_DELAY_MS);
      await shut;
    },
  };
}

async function createServer(options: PortOptions, context: ServiceContext): Promise<ConnectionServer> {
  if (options.transport !== 'grpc-js') return new GrpcServer({ ...options, refusalOf: refusalsOfWork(context) });
  const { GrpcJsServer } = await import('../grpc/grpc-js-server.ts');
  return new GrpcJsServer(options.timers);
}

/** Adds all services of a broker: those for clients, and those that only proxies and other clusters call. */
export function addServices(server: ServiceHost, context: GatewayContext): void {
  addClientServices(server, context);
  addForwarding(server, context, carriedCommand);
  for (const add of [addJobFeed, addCanceledJobFeed, addFleetQueries, addLink]) add(server, context);
}
