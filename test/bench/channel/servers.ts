/**
 * The child process of the benchmark `channel`: an echo server, and a proxy on each channel in front of the cluster that its
 * argument names. It sends their addresses in this order.
 */
import { createServer } from 'node:net';
import { Assembly } from '../../../broker/src/app/assembly.ts';
import { resolveConfig } from '../../../broker/src/app/config/config.ts';
import { knownClusters, proxyClientPorts, proxyService } from '../../../broker/src/app/parts/proxy.ts';
import type { DuplexCall } from '../../../broker/src/shell/api/wire/calls.ts';
import { GrpcServer } from '../../../broker/src/shell/api/wire/grpc-server.ts';
import { listen } from '../../../broker/src/shell/platform/listen.ts';
import { systemPlatform as platform } from '../../../broker/src/shell/platform/platform.ts';
import { CLIENTS, echoService } from './clients.ts';

const server = new GrpcServer(platform);
server.addService(echoService, {
  call: ({ request }, respond) => respond(null, request),
  stream: (call: DuplexCall<Buffer, Buffer>) => {
    call.on('data', (message: Buffer) => call.write(message));
    call.on('end', () => call.end());
  },
});
const listener = createServer({ noDelay: true }, (socket) => server.accept(socket));
const addresses = [(await listen(listener, '127.0.0.1', 0)).address];

const flags = { port: '0', restPort: '0', silenceTimeoutMs: '10000', clusters: process.argv[2] ?? '' };
const config = resolveConfig({ flags, environment: {} });
const log = { info: () => undefined, warn: console.warn, error: console.error };
const openPartition = (): never => {
  throw new Error('Expected a proxy to open no partition');
};
for (const openChannel of CLIENTS) {
  const assembly = new Assembly({ config, platform, log, controlledClock: undefined, openPartition, openChannel });
  await assembly.start([proxyService, knownClusters, proxyClientPorts]);
  addresses.push(assembly.get('proxyGateway').address);
}
process.on('disconnect', () => process.exit());
process.send?.(addresses);
