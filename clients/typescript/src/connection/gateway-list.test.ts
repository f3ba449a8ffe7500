/** Which gateway a client chooses while another one is dead or silent. Time is moved, not waited for. */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { fault, type StubGateway, startStubGateway, wireJob } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';
import { key } from '../values/keys.ts';

const created = { processDefinitionKey: 1n, bpmnProcessId: 'p', version: 1, processInstanceKey: 2n, tenantId: '', tags: [] };
const opened: { stop(): unknown }[] = [];

/** A proxy whose other cluster is down: it creates instances, and refuses the key of a job. */
async function proxy(): Promise<StubGateway> {
  const unary = { createProcessInstance: () => created, completeJob: () => Promise.reject(fault('UNAVAILABLE')) };
  const started = await startStubGateway({ unary, streams: { streamActivatedJobs: (call) => call.write(wireJob()) } });
  opened.push(started);
  return started;
}

/** A line to a gateway. While it is cut, connections stay open and nothing passes. */
async function lineTo({ port }: StubGateway): Promise<{ address: string; cut(): void; mend(): void }> {
  const sockets: Socket[] = [];
  let held: (() => void)[] | undefined;
  const pass = (from: Socket, to: Socket): void => {
    sockets.push(from.on('error', () => undefined));
    from.on('data', (bytes) => (held === undefined ? to.write(bytes) : held.push(() => to.write(bytes))));
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true });
    pass(near, far);
    pass(far, near);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push({ stop: () => (server.close(), sockets.map((socket) => socket.destroy())) });
  const mend = (): void => {
    for (const write of held ?? []) write();
    held = undefined;
  };
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, cut: () => void (held = []), mend };
}

function client(...addresses: string[]): Client {
  const made = createClient({ addresses, env: {}, retry: false, deadline: '1h', connectTimeout: '1h' });
  opened.unshift({ stop: () => made.close({ grace: 0 }) });
  return made;
}

const creates = (gateway: StubGateway): number => gateway.calls.get('createProcessInstance') ?? 0;
const create = (by: Client, signal?: AbortSignal): Promise<unknown> => by.createInstance({ processId: 'p' }, { signal });
const refusedJob = (by: Client): Promise<void> =>
  expect(by.completeJob({ jobKey: key('1') })).rejects.toMatchObject({ code: 'UNAVAILABLE' });

const never = (): Promise<never> => new Promise(() => undefined);
const passTime = (spanMs: number): unknown => vi.setSystemTime(Date.now() + spanMs);

/** The line to `lost` is cut, and a command has waited there for over a second. `giveUp` ends that command. */
async function afterCut() {
  const [lost, survivor] = [await proxy(), await proxy()];
  const line = await lineTo(lost);
  const made = client(line.address, survivor.address);
  while (creates(lost) === 0 || creates(survivor) === 0) await create(made);
  line.cut();
  const abort = new AbortController();
  // One goes to each gateway.
  const both = [abort.signal, abort.signal].map((signal) => create(made, signal).catch(() => undefined));
  await Promise.race(both);
  passTime(1_100);
  return { made, line, lost, survivor, giveUp: () => (abort.abort(), Promise.all(both)) };
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }));

afterEach(async () => {
  vi.useRealTimers();
  for (const each of opened.splice(0)) await each.stop();
});

describe('a gateway that has just refused a call', () => {
  it('comes before one that is silent', async () => {
    const { made, survivor } = await afterCut();
    const before = creates(survivor);
    for (let round = 0; round < 4; round++) await refusedJob(made).then(() => create(made));
    expect(creates(survivor) - before).toBe(4);
  });

  it('comes before one that is dead, also after the backoff of that one', async () => {
    const [dead, survivor] = [await proxy(), await proxy()];
    dead.stop();
    const made = client(dead.address, survivor.address);
    for (let round = 0; round < 4; round++) {
      passTime(1_100);
      await refusedJob(made).then(() => create(made));
    }
    expect(creates(survivor)).toBe(4);
  });
});

describe('a silent gateway', () => {
  it('gets no command after its last one was given up, until it answers a probe', async () => {
    const { made, line, lost, survivor, giveUp } = await afterCut();
    await giveUp();
    const before = creates(survivor);
    for (let round = 0; round < 4; round++) await create(made);
    expect(creates(survivor) - before).toBe(4);
    line.mend();
    // The command that was given up may still arrive.
    const atMend = creates(lost);
    while (creates(lost) < atMend + 2) await create(made).then(() => passTime(1_100));
  });

  it('gets no new stream', async () => {
    const { made, survivor } = await afterCut();
    for (let round = 0; round < 4; round++) for await (const _ of made.streamActivatedJobs({ type: 't', lease: '1m' })) break;
    expect(survivor.calls.get('streamActivatedJobs')).toBe(4);
  });

  it('delays no first connection', async () => {
    const line = await lineTo(await proxy());
    line.cut();
    const survivor = await proxy();
    // Each client begins with a random gateway.
    await Promise.all(Array.from({ length: 8 }, () => create(client(line.address, survivor.address))));
    expect(creates(survivor)).toBe(8);
  });

  it.each([
    ['a command that is unsafe to repeat', (by: Client) => create(by), false],
    ['a call that waits', (by: Client) => by.createInstance({ processId: 'p', awaitResult: true }), false],
    ['a call that is safe to repeat', (by: Client) => by.topology(), true],
  ])('loses %s', async (_name, call, retryable) => {
    vi.useRealTimers().useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
    const unary = { createProcessInstance: never, createProcessInstanceWithResult: never, topology: never };
    const gateways = [await startStubGateway({ unary }), await startStubGateway({ unary })];
    opened.push(...gateways);
    const lines = await Promise.all(gateways.map(lineTo));
    let failure: unknown;
    call(client(...lines.map(({ address }) => address))).catch((error: unknown) => (failure = error));
    const called = () => gateways.findIndex(({ calls }) => Object.keys(unary).some((name) => calls.has(name)));
    while (called() < 0) await pause(2);
    lines[called()]?.cut();
    while (failure === undefined) await vi.advanceTimersByTimeAsync(100).then(() => pause(2));
    expect(failure).toMatchObject({ code: 'UNAVAILABLE', retryable, message: expect.stringContaining('it has fallen silent') });
  });

  it('loses its streams, which end with UNAVAILABLE', async () => {
    vi.useRealTimers().useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
    const gateways = [await proxy(), await proxy()];
    const lines = await Promise.all(gateways.map(lineTo));
    const made = client(...lines.map(({ address }) => address));
    const jobs = made.streamActivatedJobs({ type: 't', lease: '1m' })[Symbol.asyncIterator]();
    await jobs.next();
    lines[gateways.findIndex(({ calls }) => calls.has('streamActivatedJobs'))]?.cut();
    let failure: unknown;
    jobs.next().catch((error: unknown) => (failure = error));
    while (failure === undefined) await vi.advanceTimersByTimeAsync(100).then(() => pause(2));
    expect(failure).toMatchObject({ code: 'UNAVAILABLE', message: expect.stringContaining('it has fallen silent') });
  });
});
