/** Workers that poll or use push, behind a load balancer that carries no bidirectional stream and spreads calls over two brokers. */
import { once } from 'node:events';
import { connect as connectHttp2, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, createClient, type Interceptor } from '@millrace/client';
import { ExchangeWorkRequest } from '@millrace/proto/v1/job_session';
import { silentLogger, type WorkerOptions, worker } from '@millrace/worker';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startCluster } from './cluster.ts';
import { inProcess } from './in-process.ts';
import { until } from './until.ts';

const start = () => startCluster(inProcess(), { brokers: 2, flags: { partitions: '2' } });
let cluster: Awaited<ReturnType<typeof start>>;
let addresses: string[];
let client: Client;
beforeAll(async () => {
  cluster = await start();
  addresses = [0, 1].map((id) => cluster.broker(id).gatewayAddress);
  client = createClient({ addresses });
  // A new cluster refuses jobs until its partitions have reached their feature level.
  await until(async () => (await enqueue('first', 8)).every((result) => !(result instanceof Error)), 50_000);
}, 60_000);
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

/** Chooses the broker for a call of a session. Undefined refuses the call. */
type Route = (request: ExchangeWorkRequest) => number | undefined | Promise<number>;

/** It passes a request on when it is complete. Other calls than those of sessions go to the first broker. */
async function balancer(route: Route): Promise<string> {
  const upstreams = addresses.map((address) => connectHttp2(`http://${address}`).on('error', () => {}));
  const pass = async (stream: ServerHttp2Stream, headers: IncomingHttpHeaders): Promise<void> => {
    const path = headers[':path'] ?? '';
    if (path.endsWith('/Work') || path.endsWith('/StreamCommands')) return stream.respond({ ':status': 404 }, { endStream: true });
    const body = await buffer(stream.iterator({ destroyOnReturn: false }));
    const upstream = upstreams[(path.endsWith('/ExchangeWork') ? await route(ExchangeWorkRequest.decode(body.subarray(5))) : 0) ?? -1];
    if (upstream === undefined) return stream.respond({ ':status': 502 }, { endStream: true });
    const call = upstream.request(headers).on('error', () => {});
    stream.on('close', () => call.destroy());
    call.on('trailers', (trailers) => stream.on('wantTrailers', () => stream.sendTrailers(trailers)));
    const [response] = await once(call.end(body), 'response');
    if ('grpc-status' in response) return stream.respond(response, { endStream: true });
    stream.respond(response, { waitForTrailers: true });
    call.pipe(stream);
  };
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    pass(stream, headers).catch(() => stream.destroy());
  });
  onTestFinished(() => {
    server.close();
    for (const upstream of upstreams) upstream.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function run(options: WorkerOptions, types: readonly string[], handler: (type: string) => void | Promise<void>) {
  let builder = worker({ lease: '10m', log: silentLogger, ...options });
  for (const type of types) builder = builder.task(type, () => handler(type));
  const running = builder.run();
  onTestFinished(async () => void (await running.drain({ deadline: 0 })));
  return running;
}

const enqueue = (job: string, count: number) => client.enqueueAll(Array.from({ length: count }, () => ({ job })));

/** Waits until another worker has got so many jobs. Leased ones would take ten minutes. */
async function expectAvailable(type: string, count: number): Promise<void> {
  let done = 0;
  run({ client }, [type], () => void done++);
  await expect.poll(() => done, { timeout: 20_000 }).toBe(count);
}

describe.each(['poll', 'push', 'auto'] as const)('%s', (source) => {
  test('one busy type of 30 gets all slots and no more, and an idle type is served afterwards', async () => {
    let calls = 0;
    const types = Array.from({ length: 30 }, (_, index) => `${source}-${index}`);
    const [started, finish] = [[] as string[], new AbortController()];
    const finished = once(finish.signal, 'abort');
    await enqueue(`${source}-0`, 40);
    run({ source, max: 32, address: await balancer(() => (calls++ % 3) % 2) }, types, async (type) => {
      started.push(type);
      await finished;
    });
    await until(() => started.length === 32);
    await expectAvailable(`${source}-0`, 8);
    finish.abort();
    await enqueue(`${source}-29`, 1);
    await until(() => started.includes(`${source}-29`));
  });
});

test.each([
  ['poll', 'drain'],
  ['push', 'drain'],
  ['poll', 'pause'],
] as const)('%s: a %s that reaches the broker late strands no job', async (source, stop) => {
  const type = `${source}-${stop}`;
  const address = await balancer(async ({ messages }) => {
    if (messages.some(({ unsubscribe }) => unsubscribe !== undefined)) await sleep(600).then(() => enqueue(type, 3));
    return 0;
  });
  let done = 0;
  const running = run({ source, address }, [type], () => void done++);
  await enqueue(type, 1);
  await until(() => done === 1);
  await running[stop]();
  await expectAvailable(type, 3);
});

test.each<[string, Route]>([
  ['refuses sessions', () => undefined],
  ['never sends to the gateway that receives', ({ messages }) => Math.min(messages.length, 1)],
])("behind a balancer that %s, a worker uses Zeebe's polls", async (type, route) => {
  let done = 0;
  run({ source: 'poll', address: await balancer(route) }, [type], () => void done++);
  await enqueue(type, 2);
  await expect.poll(() => done, { timeout: 20_000 }).toBe(2);
});

test("the client's interceptors see the outcomes of a polling worker", async () => {
  const methods: string[] = [];
  const record: Interceptor = (call, next) => {
    methods.push(call.method);
    return next(call);
  };
  run({ source: 'poll', addresses, connect: { interceptors: [record] } }, ['intercepted'], () => {});
  await enqueue('intercepted', 1);
  await expect.poll(() => methods, { timeout: 20_000 }).toContain('CompleteJob');
});
