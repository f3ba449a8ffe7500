/** A real proxy between client and gateway, found by the rules of grpc-js. */
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type StubGateway, startStubGateway } from '../../test/stub-gateway.ts';
import { createClient } from '../client.ts';
import { createFetch } from './tls-fetch.ts';

const topology = { brokers: [], clusterSize: 1, partitionsCount: 1, replicationFactor: 1, gatewayVersion: '8.6.0', clusterId: '' };
let stub: StubGateway;
let proxy: Server;
let through: string[];
const sockets = new Set<Socket>();

beforeEach(async () => {
  through = [];
  stub = await startStubGateway({ unary: { topology: () => topology } });
  proxy = createServer();
  proxy.on('connect', (request, socket: Socket) => {
    through.push(`${String(request.url)} ${request.headers['proxy-authorization'] ?? ''}`.trim());
    const gateway = connect(stub.port, '127.0.0.1', () => socket.write('HTTP/1.1 200 Connection established\r\n\r\n'));
    for (const each of [socket, gateway]) sockets.add(each.on('error', () => {}));
    gateway.pipe(socket).pipe(gateway);
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  for (const name of ['grpc_proxy', 'https_proxy', 'http_proxy', 'no_grpc_proxy', 'no_proxy']) vi.stubEnv(name, undefined);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  for (const socket of sockets) socket.destroy();
  stub.stop();
  await new Promise((resolve) => proxy.close(resolve));
});

async function ask(): Promise<number> {
  await using client = createClient({ address: stub.address, env: {}, retry: false });
  return (await client.topology()).clusterSize;
}

it('goes through the proxy the environment names, with its password, unless told to leave it out', async () => {
  const port = (proxy.address() as AddressInfo).port;
  vi.stubEnv('http_proxy', `http://127.0.0.1:${port}`);
  await expect(ask()).resolves.toBe(1);
  expect(through).toEqual([stub.address]);
  vi.stubEnv('grpc_proxy', `http://me:secret@127.0.0.1:${port}`);
  await expect(ask()).resolves.toBe(1);
  expect(through[1]).toBe(`${stub.address} Basic ${Buffer.from('me:secret').toString('base64')}`);
  vi.stubEnv('no_grpc_proxy', '127.0.0.1');
  await expect(ask()).resolves.toBe(1);
  expect(through).toHaveLength(2);
});

it('sends token requests through the proxy', async () => {
  proxy.on('request', (request, response) => {
    through.push(`${request.method} ${request.url}`);
    response.setHeader('connection', 'close').end('{"access_token":"t","expires_in":300}');
  });
  vi.stubEnv('http_proxy', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  const tokenUrl = `http://${stub.address}/token`;
  const auth = { kind: 'oauth', url: tokenUrl, clientId: 'a', clientSecret: 'b' } as const;
  await using client = createClient({ address: stub.address, env: {}, retry: false, auth });
  await client.topology();
  expect(through.toSorted()).toEqual([stub.address, `POST ${tokenUrl}`]);
});

it.each([true, {}])('tunnels an HTTPS request with the TLS settings %j, unless its host is an exception', async (tls) => {
  vi.stubEnv('https_proxy', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  // The stub speaks no TLS, so only the route is of interest.
  const send = () => expect(createFetch({ tls })(`https://${stub.address}/v2/topology`)).rejects.toThrow('fetch failed');
  await send();
  expect(new Set(through.splice(0))).toEqual(new Set([stub.address]));
  vi.stubEnv('no_proxy', '127.0.0.1');
  await send();
  expect(through).toEqual([]);
});
