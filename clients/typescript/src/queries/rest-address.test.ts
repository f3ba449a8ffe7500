/** Queries and batch operations go to the REST API of a gateway that answers. */
import { GetTopologyResponse } from '@millrace/proto/v1/admin';
import { afterEach, expect, test } from 'vitest';
import { fault, type StubGateway, startStubGateway, type UnaryStub } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';

const gateways: StubGateway[] = [];
const clients: Client[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) await client.close();
  for (const gateway of gateways.splice(0)) gateway.stop();
});

const topology = GetTopologyResponse.fromPartial({ clusterSize: 2, partitionCount: 1, replicationFactor: 2 });

/** Starts a gateway that says where its REST API is, as it sees itself. */
async function gateway(host: string, getTopology: UnaryStub): Promise<StubGateway> {
  const started = await startStubGateway({ unary: { getTopology } }, { host });
  gateways.push(started);
  return started;
}

/** The REST APIs that answer, and a client that sends queries there. */
function open(addresses: readonly string[]): { readonly client: Client; readonly alive: Set<string>; readonly asked: string[] } {
  const alive = new Set<string>();
  const asked: string[] = [];
  const client = createClient({
    addresses,
    env: {},
    retry: { backoff: { from: 1, to: 2 } },
    fetch: async (url) => {
      const { origin } = new URL(String(url));
      asked.push(origin);
      if (!alive.has(origin)) throw new TypeError('fetch failed', { cause: Object.assign(new Error(), { code: 'ECONNREFUSED' }) });
      return Response.json({ items: [], page: { totalItems: 0 }, batchOperationKey: '1' });
    },
  });
  clients.push(client);
  return { client, alive, asked };
}

test('the host is that of the gateway that has answered', async () => {
  const gone = await gateway('127.0.0.1', () => topology);
  gone.stop();
  const other = await gateway('127.0.0.2', () => ({ ...topology, restAddress: '0.0.0.0:7001' }));
  const { client, alive, asked } = open([gone.address, other.address]);
  alive.add('http://127.0.0.2:7001');
  await client.incidents.search().pages().next();
  expect(asked).toEqual(['http://127.0.0.2:7001']);
});

test('the gateways are asked again when the REST API does not answer any more', async () => {
  let restAddress = '0.0.0.0:7001';
  const { address } = await gateway('127.0.0.1', () => ({ ...topology, restAddress }));
  const { client, alive, asked } = open([address]);
  alive.add('http://127.0.0.1:7001');
  await client.incidents.search().pages().next();
  alive.clear();

  restAddress = '0.0.0.0:7002';
  alive.add('http://127.0.0.1:7002');
  // A command may be sent again, because nothing listened.
  await client.batchOperations.start({ type: 'RESOLVE_INCIDENT', incidentKeys: ['1'] });
  await client.incidents.search().pages().next();
  expect(asked).toEqual(['http://127.0.0.1:7001', 'http://127.0.0.1:7001', 'http://127.0.0.1:7002', 'http://127.0.0.1:7002']);
});

test('a gateway that does not say it has the usual port', async () => {
  const other = await gateway('127.0.0.2', () => Promise.reject(fault('UNIMPLEMENTED')));
  const { client, alive, asked } = open([other.address]);
  alive.add('http://127.0.0.2:8080');
  await client.incidents.search().pages().next();
  expect(asked).toEqual(['http://127.0.0.2:8080']);
});
