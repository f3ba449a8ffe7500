/** Which of Kafka's addresses the exporter tries. The servers here accept connections and never answer, as frozen ones do. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { KafkaConnections } from './kafka-client.ts';
import { readKafkaSettings } from './kafka-settings.ts';

async function frozenServer(): Promise<Server> {
  const server = createServer((socket) => socket.on('error', () => undefined).resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server;
}

/** Returns the connections, and a function that ends their waits for answers. */
function connect(brokers: string, options: Readonly<Record<string, string>> = {}): readonly [KafkaConnections, () => void] {
  const waits = new Set<() => void>();
  const schedule = (_delayMs: number, run: () => void): (() => void) => {
    waits.add(run);
    return () => void waits.delete(run);
  };
  const connections = new KafkaConnections(readKafkaSettings('test', { brokers, ...options }), { info() {}, warn() {} }, { schedule });
  onTestFinished(() => connections.close());
  return [connections, () => waits.forEach((run) => run())];
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

test('after an address has not answered, the next one is tried, round and round', async () => {
  const servers = [await frozenServer(), await frozenServer()];
  const [connections, timeOut] = connect(servers.map((server) => `127.0.0.1:${portOf(server)}`).join());
  for (const expected of [0, 1, 0]) {
    const called = Promise.race(servers.map((server, index) => once(server, 'connection').then(() => index)));
    const opening = connections.open();
    expect(await called).toBe(expected);
    timeOut();
    await expect(opening).rejects.toThrow('no answer within 20 s');
  }
});

test('an IPv6 address keeps its colons', async () => {
  const server = await frozenServer();
  const [connections, timeOut] = connect(`[::ffff:127.0.0.1]:${portOf(server)}`);
  const opening = connections.open();
  await Promise.race([once(server, 'connection'), opening]);
  timeOut();
  await expect(opening).rejects.toThrow('no answer within 20 s');
});

test('each connection with TLS sends its host as the server name, unless that is an IP address', async () => {
  const names: string[] = [];
  const SNICallback = (name: string, done: (error: Error) => void): void => done(new Error(String(names.push(name))));
  const server = createTlsServer({ SNICallback }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  let connectionCount = 0;
  server.on('connection', () => (connectionCount += 1));
  const [connections] = connect(`localhost:${portOf(server)},127.0.0.1:${portOf(server)}`, { tls: 'true' });
  await expect(connections.open()).rejects.toThrow('Cannot connect');
  expect({ connectionCount, names }).toEqual({ connectionCount: 2, names: ['localhost'] });
});

test.each([
  [{}, ['SCRAM-SHA-512', 'SCRAM-SHA-256']],
  [{ tls: 'true' }, ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']],
  [{ mechanism: 'plain' }, ['PLAIN']],
])('the password itself is sent only with TLS, or on request: %j', (options, mechanisms) => {
  expect(readKafkaSettings('test', { brokers: 'kafka:9092', user: 'ada', password: 'secret', ...options })).toMatchObject({ mechanisms });
});
