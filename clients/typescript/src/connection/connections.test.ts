/**
 * Commands beside many long calls, and a gateway that moves: with real connections on the loopback.
 */
import { promises as dns } from 'node:dns';
import { createServer, type Socket } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type StubGateway, startStubGateway } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';
import { Connections } from './connections.ts';
import { GatewayList } from './gateway-list.ts';

const topology = { brokers: [], clusterSize: 1, partitionsCount: 1, replicationFactor: 1, gatewayVersion: '8.6.0', clusterId: '' };
const opened: { stop(): unknown }[] = [];

async function stub(...settings: Parameters<typeof startStubGateway>): Promise<StubGateway> {
  const started = await startStubGateway(...settings);
  opened.push(started);
  return started;
}

function client(address: string, options: Parameters<typeof createClient>[0] = {}): Client {
  const made = createClient({ address, env: {}, ...options });
  opened.unshift({ stop: () => made.close() });
  return made;
}

afterEach(async () => {
  for (const each of opened.splice(0)) await each.stop();
  vi.restoreAllMocks();
});

describe('long calls', () => {
  it('leave room for commands, and for each other, where a connection carries 100 calls', async () => {
    let streams = 0;
    const unary = { topology: () => topology };
    const gateway = await stub({ unary, streams: { streamActivatedJobs: () => (streams += 1) } }, { streamsMax: 100 });
    const one = client(gateway.address);
    const ends = Array.from({ length: 230 }, (_, index) =>
      one
        .streamActivatedJobs({ type: `t${index}`, lease: '1m' })
        .batches()
        .next(),
    );
    await vi.waitFor(() => expect(streams).toBe(230), { timeout: 5_000 });
    await expect(one.topology({ deadline: '1s', retry: false })).resolves.toMatchObject({ clusterSize: 1 });
    await one.close();
    await Promise.allSettled(ends);
  });

  it('share connections as far as they go, and take room again that others left', () => {
    const lists: GatewayList[] = [];
    const connections = new Connections(new GatewayList([]), () => {
      const made = new GatewayList([]);
      lists.push(made);
      return made;
    });
    const slots = Array.from({ length: 100 }, () => connections.reserve());
    expect(lists).toHaveLength(1);
    expect(connections.reserve().gateways).toBe(lists[1]);
    slots[0]?.release();
    expect(connections.reserve().gateways).toBe(lists[0]);
    for (let call = 0; call < 6_000; call += 1) connections.reserve();
    expect(lists).toHaveLength(50);
  });
});

describe('a gateway with a new address behind the same name', () => {
  async function moved(leaveBehind: (port: number) => Promise<void>): Promise<number> {
    let host = '127.0.0.2';
    vi.spyOn(dns, 'lookup').mockImplementation((async () => [{ address: host, family: 4 }]) as never);
    const before = await stub({ unary: { topology: () => topology } }, { host });
    const one = client(`gateway.test:${before.port}`, { deadline: '20s' });
    await one.topology();
    before.stop();
    await leaveBehind(before.port);
    await stub({ unary: { topology: () => topology } }, { host: '127.0.0.1', port: before.port });
    host = '127.0.0.1';
    const movedAtMs = Date.now();
    await one.topology();
    return Date.now() - movedAtMs;
  }

  it('is found within 4 s when the old address refuses', async () => {
    expect(await moved(async () => {})).toBeLessThan(4_000);
  }, 30_000);

  it('is found within 4 s when the old address does not answer', async () => {
    const sockets: Socket[] = [];
    const silent = createServer((socket) => sockets.push(socket.on('error', () => {})));
    opened.push({
      stop() {
        for (const socket of sockets) socket.destroy();
        silent.close();
      },
    });
    expect(await moved((port) => new Promise((resolve) => silent.listen(port, '127.0.0.2', resolve)))).toBeLessThan(4_000);
  }, 30_000);
});
