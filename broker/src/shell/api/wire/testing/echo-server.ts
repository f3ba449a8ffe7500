/** A server with one service of each kind of method, for the tests of the transport. */
import { createServer } from 'node:net';
import { systemClock } from '../../../platform/clock.ts';
import { listen } from '../../../platform/listen.ts';
import { systemTimers, type Timers } from '../../../platform/timers.ts';
import type { DuplexCall, Failure, ServerStreamingCall, UnaryCall } from '../calls.ts';
import { GrpcServer } from '../grpc-server.ts';

const asIs = (bytes: Buffer): Buffer => bytes;
const method = { requestSerialize: asIs, requestDeserialize: asIs, responseSerialize: asIs, responseDeserialize: asIs };

/** Messages of all methods are bytes. */
const echoService = {
  unary: { ...method, path: '/test.Echo/Unary', requestStream: false, responseStream: false },
  watch: { ...method, path: '/test.Echo/Watch', requestStream: false, responseStream: true },
  duplex: { ...method, path: '/test.Echo/Duplex', requestStream: true, responseStream: true },
} as const;

/** What the handlers do. The default answers each request with itself. */
export interface EchoHandlers {
  unary?(call: UnaryCall<Buffer>, respond: (failure: Failure | null, response?: Buffer) => void): void;
  watch?(call: ServerStreamingCall<Buffer, Buffer>): void;
  duplex?(call: DuplexCall<Buffer, Buffer>): void;
  /** Says why a call with one request is refused now. */
  refusal?(): Failure | undefined;
}

/** A running server. */
export interface EchoServer {
  readonly address: string;
  readonly server: GrpcServer;
  /** Messages of internal errors. */
  readonly errors: string[];
  close(): Promise<void>;
}

/** Starts a server on a free port. */
export async function openEchoServer(handlers: EchoHandlers = {}, timers: Timers = systemTimers): Promise<EchoServer> {
  const errors: string[] = [];
  const ignore = (): void => undefined;
  const log = { info: ignore, warn: ignore, error: (facts: object) => errors.push(JSON.stringify(facts)) };
  const server = new GrpcServer({ clock: systemClock, timers, log, refusalOf: () => () => handlers.refusal?.() });
  server.addService(echoService, {
    unary: handlers.unary ?? ((call, respond) => respond(null, call.request)),
    watch:
      handlers.watch ??
      ((call) => {
        call.write(call.request);
        call.end();
      }),
    duplex:
      handlers.duplex ??
      ((call) => {
        call.on('data', (request: Buffer) => call.write(request));
        call.on('end', () => call.end());
      }),
  });
  const listener = createServer({ noDelay: true }, (socket) => server.accept(socket));
  const { address } = await listen(listener, '127.0.0.1', 0);
  return {
    address,
    server,
    errors,
    async close() {
      listener.close();
      await server.close(0);
    },
  };
}
