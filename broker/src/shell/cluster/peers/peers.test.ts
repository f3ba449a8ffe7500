/** Members find each other, deliver in order, and survive faults, strangers and large payloads. */
import net from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Logger } from '../../platform/logger.ts';
import { MESSAGE_BYTES_MAX, type NetworkAddress } from '../../platform/network.ts';
import { type Platform, systemPlatform } from '../../platform/platform.ts';
import { createSeededRandom, type Random } from '../../platform/random.ts';
import { createSimNetwork, type SimNetwork } from '../../platform/simulated/sim-network.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler, type SimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { RECEIPT_TIMEOUT_MS } from '../routing/job-server.ts';
import { type ConnectedPeers, openPeers } from './connected-peers.ts';
import { decodeFrame, plainFrame } from './frame.ts';
import { PAYLOAD_BYTES_MAX } from './peers.ts';

interface OpenOptions {
  readonly platform: Platform;
  readonly host: string;
  readonly port?: number;
  readonly mustMatch?: Record<string, string>;
  readonly secret?: string;
  readonly log?: string[];
  readonly timeoutFactor?: number;
}

function open(
  id: string,
  { platform, host, port = 0, mustMatch = {}, secret, log = [], timeoutFactor = 1 }: OpenOptions,
): Promise<ConnectedPeers> {
  const write = (_facts: object, text: string): void => void log.push(text);
  const logger: Logger = { info: () => undefined, warn: write, error: write };
  return openPeers({ platform, id, listen: { host, port }, advertiseHost: host, mustMatch, secret, log: logger, timeoutFactor });
}

interface World {
  readonly random: Random;
  readonly scheduler: SimScheduler;
  readonly network: SimNetwork;
  open(id: string, options?: Partial<OpenOptions>): Promise<ConnectedPeers>;
}

/** Members on simulated machines with the names m0, m1 ... and the port 1. */
function createWorld(seed: number): World {
  const random = createSeededRandom(seed);
  const scheduler = createSimScheduler(random);
  const network = createSimNetwork(scheduler, random);
  let processes = 0;
  return {
    random,
    scheduler,
    network,
    open(id, options = {}) {
      const host = `m${id}`;
      const platform = createSimPlatform(scheduler, createSeededRandom(seed * 1000 + processes++), { network: network.machine(host) });
      return open(id, { platform, host, port: 1, ...options });
    },
  };
}

function platformOf({ scheduler, network }: World, host: string): Platform {
  return createSimPlatform(scheduler, createSeededRandom(7), { network: network.machine(host) });
}

function one<Value>(random: Random, values: readonly Value[]): Value {
  const found = values[random.integer(values.length)];
  if (found === undefined) throw new Error('there are no values');
  return found;
}

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (payload: unknown): string => (payload instanceof Uint8Array ? Buffer.from(payload).toString() : JSON.stringify(payload));

describe('two members', () => {
  it.each([1, 6, 20])(
    'tell a standstill from a slow answer within the wait for a receipt, at the timeout factor %i',
    async (timeoutFactor) => {
      const world = createWorld(1);
      const [first, second] = [await world.open('1', { timeoutFactor }), await world.open('2', { timeoutFactor })];
      first.setAddress('2', 'm2:1');
      second.onRequest('jobs', () => new Promise(() => undefined));
      const isSilent = async (): Promise<boolean> => {
        const answer = first.request('2', 'jobs', bytes('x'), { timeoutMs: RECEIPT_TIMEOUT_MS });
        await world.scheduler.runFor(RECEIPT_TIMEOUT_MS + 100);
        return 'isSilent' in (await answer);
      };
      expect(await isSilent()).toBe(false);
      world.network.cut('m2', 'm1');
      expect(await isSilent()).toBe(true);
    },
  );

  it('use one connection when both connect at the same time, and lose nothing', async () => {
    for (let seed = 1; seed <= 50; seed++) {
      const world = createWorld(seed);
      world.network.faults.delayMs = () => world.random.integer(20);
      const members = [await world.open('0'), await world.open('1')];
      const opened: string[] = [];
      for (const [index, member] of members.entries()) {
        member.setAddress(String(1 - index), `m${1 - index}:1`);
        member.onRequest('submit', async (from, payload) => bytes(`${text(payload)} from ${from}`));
        member.onConnection((to, { isOpen }) => opened.push(`${member.id}-${to} ${isOpen}`));
      }
      const answers = Promise.all(
        members.map((member, index) => member.request(String(1 - index), 'submit', bytes('x'), { timeoutMs: 5000 })),
      );
      await world.scheduler.runFor(5000);
      expect((await answers).map(text)).toEqual(['x from 0', 'x from 1']);
      expect(opened.sort()).toEqual(['0-1 true', '1-0 true']);
    }
  });

  it('deliver each topic in order, and a heartbeat before a large payload', async () => {
    const world = createWorld(1);
    const [one, two] = [await world.open('1'), await world.open('2')];
    one.setAddress('2', 'm2:1');
    const arrived: string[] = [];
    for (const topic of ['raft', 'snapshot', 'heartbeat'] as const)
      two.onPacket(topic, (_from, { length }) => arrived.push(`${topic} ${length}`));
    one.send('2', 'raft', bytes('first'));
    await world.scheduler.runFor(100);
    one.send('2', 'snapshot', new Uint8Array(PAYLOAD_BYTES_MAX));
    one.send('2', 'raft', new Uint8Array(200_000));
    one.send('2', 'raft', new Uint8Array(7));
    one.send('2', 'heartbeat', new Uint8Array(3));
    await world.scheduler.runFor(1000);
    expect(arrived).toEqual(['raft 5', 'heartbeat 3', 'raft 200000', 'raft 7', `snapshot ${PAYLOAD_BYTES_MAX}`]);
  });

  it('keep answers that are much larger than what may wait of requests', async () => {
    const world = createWorld(1);
    const [one, two] = [await world.open('1'), await world.open('2')];
    one.setAddress('2', 'm2:1');
    two.onRequest('submit', () => Promise.resolve(new Uint8Array(3_000_000)));
    const answers = Array.from({ length: 8 }, () => one.request('2', 'submit', bytes('small'), { timeoutMs: 5_000 }));
    await world.scheduler.runFor(5_000);
    expect((await Promise.all(answers)).filter((answer) => !(answer instanceof Uint8Array))).toEqual([]);
  });

  it('say why a request has no answer', async () => {
    const world = createWorld(1);
    const [one, two] = [await world.open('1'), await world.open('2')];
    const ask = async (topic: 'submit' | 'jobs' | 'records', payload = bytes('')): Promise<unknown> => {
      const answer = one.request('2', topic, payload, { timeoutMs: 1000 });
      await world.scheduler.runFor(3500);
      return answer;
    };
    expect(await ask('submit')).toMatchObject({ kind: 'notSent', problem: 'member 2 is not known' });
    one.setAddress('2', 'm2:1');
    expect(await ask('submit')).toMatchObject({ kind: 'refused' });
    two.onRequest('submit', async () => ({ problem: 'the inbox is full' }));
    expect(await ask('submit')).toEqual({ kind: 'refused', problem: 'the inbox is full' });
    two.onRequest('records', () => Promise.reject(new Error('a fault')));
    expect(await ask('records')).toMatchObject({ kind: 'unknown', problem: expect.stringContaining('a fault') });
    const aborted: boolean[] = [];
    two.onRequest('jobs', (_from, _payload, { signal }) => {
      signal.addEventListener('abort', () => aborted.push(true));
      return new Promise(() => undefined);
    });
    expect(await ask('jobs')).toEqual({ kind: 'unknown', problem: 'member 2 did not answer within 1000 ms' });
    expect(aborted).toEqual([true]);
    expect(await ask('submit', new Uint8Array(PAYLOAD_BYTES_MAX + 1))).toMatchObject({ kind: 'notSent' });
    world.network.kill('m2');
    expect(await ask('submit')).toMatchObject({ kind: 'unknown' });
    expect(await ask('submit')).toMatchObject({ kind: 'notSent', problem: expect.stringContaining('nobody listens on m2:1') });
  });

  it('learn at once that the process of the other has ended, and find it again', async () => {
    const world = createWorld(1);
    const one = await world.open('1');
    await world.open('2');
    one.setAddress('2', 'm2:1');
    const states: string[] = [];
    one.onConnection((member, { isOpen, isRefused }) => states.push(`${member} ${isOpen} ${isRefused} at ${world.scheduler.elapsedMs()}`));
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    world.network.kill('m2');
    await world.scheduler.runFor(900);
    expect(states.map((state) => state.split(' at ')[0])).toEqual(['2 true false', '2 false false', '2 false true']);
    expect(Number(states[2]?.split(' at ')[1])).toBeLessThan(110);
    await world.open('2');
    await world.scheduler.runFor(1000);
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    expect(states).toHaveLength(4);
  });

  it('learn it, too, when the machine resets connections until it has cleared the process away', async () => {
    const world = createWorld(1);
    const one = await world.open('1');
    await world.open('2');
    one.setAddress('2', 'm2:1');
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    const states: string[] = [];
    one.onConnection((member, { isOpen, isRefused }) => states.push(`${member} ${isOpen} ${isRefused}`));
    world.network.kill('m2');
    const dying = await world.network.machine('m2').listen({ host: 'm2', port: 1 }, (connection) => connection.close());
    await world.scheduler.runFor(50);
    await dying.close();
    expect(states).toEqual(['2 false false']);
    await world.scheduler.runFor(300);
    expect(states).toEqual(['2 false false', '2 false true']);
  });

  it('replace a connection that is silent', async () => {
    const world = createWorld(1);
    const [one, two] = [await world.open('1'), await world.open('2')];
    one.setAddress('2', 'm2:1');
    two.onRequest('submit', async () => bytes('yes'));
    const ask = async (ms: number): Promise<string> => {
      const answer = one.request('2', 'submit', bytes(''), { timeoutMs: 500 });
      await world.scheduler.runFor(ms);
      return text(await answer);
    };
    expect(await ask(600)).toBe('yes');
    world.network.cut('m1', 'm2');
    world.network.cut('m2', 'm1');
    expect(await ask(10_000)).toContain('did not answer');
    world.network.heal();
    await ask(2000);
    expect(await ask(600)).toBe('yes');
  });

  it('learn that a silent connection has ended when a new process of the other takes its place', async () => {
    const world = createWorld(1);
    const [one] = [await world.open('1'), await world.open('2')];
    const states: string[] = [];
    one.onConnection((member, { isOpen }) => states.push(`${member} ${isOpen}`));
    one.setAddress('2', 'm2:1');
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    world.network.cut('m1', 'm2');
    world.network.cut('m2', 'm1');
    await world.scheduler.runFor(2000);
    const again = await world.open('2', { platform: platformOf(world, 'm7'), host: 'm7' });
    again.setAddress('1', 'm1:1');
    again.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    expect(states).toEqual(['2 true', '2 false', '2 true']);
  });

  it('refuse each other by name when they do not fit', async () => {
    const world = createWorld(1);
    const log: string[] = [];
    const one = await world.open('1', { mustMatch: { 'cluster name': 'a', other: '1' }, log });
    await world.open('2', { mustMatch: { 'cluster name': 'b' }, log });
    one.setAddress('2', 'm2:1');
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(1000);
    const reason = "member 2 (m2:1) has the cluster name 'b', and member 1 (m1:1) has 'a': they must be equal";
    expect(log).toEqual([`a connection was refused: ${reason}`, `no connection to m2:1: ${reason}`]);
    expect(one.refusal).toBe(reason);
    const three = await world.open('3', { mustMatch: { 'cluster name': 'a' } });
    three.setAddress('1', 'm1:1');
    three.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(1000);
    expect(one.refusal).toBeUndefined();
  });

  it.each([
    ['another secret', 'b'.repeat(32)],
    ['no secret', undefined],
  ])('refuse a member with %s, and accept one with theirs', async (_, secret) => {
    const world = createWorld(1);
    const log: string[] = [];
    const ours = { secret: 'a'.repeat(32) };
    const [one, two] = [await world.open('1', { ...ours, log }), await world.open('2', ours)];
    const stranger = await world.open('3', secret === undefined ? { log } : { secret, log });
    stranger.setAddress('1', 'm1:1');
    stranger.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(1000);
    const reason = 'member 3 (m3:1) has another secret than member 1 (m1:1), or one has none: give all the same --cluster-secret-file';
    expect(log).toEqual([`a connection was refused: ${reason}`, `no connection to m1:1: ${reason}`]);
    expect([stranger.isConnected, stranger.refusal]).toEqual([false, reason]);
    for (const [from, to] of [
      [one, two],
      [two, one],
    ] as const) {
      from.setAddress(to.id, to.address);
      to.onRequest('submit', async () => bytes('yes'));
      const answer = from.request(to.id, 'submit', bytes(''), { timeoutMs: 1000 });
      await world.scheduler.runFor(1000);
      expect(text(await answer)).toBe('yes');
    }
  });

  it('are not deceived by a stranger who sends their own proof back', async () => {
    const world = createWorld(1);
    const one = await world.open('1', { secret: 'a'.repeat(32) });
    const received: string[] = [];
    await world.network.machine('m2').listen({ host: 'm2', port: 1 }, (connection) =>
      connection.onMessage((message) => {
        const { kind = 'hello', payload = message } = decodeFrame(message) ?? {};
        received.push(kind);
        const said = text(payload);
        connection.send(plainFrame(kind, said.replace('"member":"1"', '"member":"2"').replace(/"process":"[^"]*"/, '"process":"p"')));
      }),
    );
    one.setAddress('2', 'm2:1');
    one.send('2', 'raft', bytes('x'));
    await world.scheduler.runFor(40);
    expect(received).toEqual(['hello', 'proof', 'refused']);
    expect(one.isConnected).toBe(false);
  });

  it('refuse a second process with the same id', async () => {
    const world = createWorld(1);
    const log: string[] = [];
    const [one, two, again] = [await world.open('1'), await world.open('2'), await world.open('2', { host: 'm2', port: 7, log })];
    two.setAddress('1', 'm1:1');
    again.setAddress('1', 'm1:1');
    two.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    again.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    expect(log[0]).toContain('two processes have the id 2, at m2:1 and m2:7: give each broker a --node-id of its own');
    expect(one.send('2', 'raft', bytes('x'))).toBe(true);
  });

  it.each([
    { port: 1, isAccepted: true },
    { port: 7, isAccepted: false },
  ])('accept a process during the announced silence of another only at its address: port $port', async ({ port, isAccepted }) => {
    const world = createWorld(1);
    const [one, two] = [await world.open('1'), await world.open('2')];
    two.setAddress('1', 'm1:1');
    two.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    two.announceSilence(4_000);
    await world.scheduler.runFor(10);
    world.network.cut('m2', 'm1');
    world.network.kill('m2');
    world.network.heal();
    await world.scheduler.runFor(1_500);
    const again = await world.open('2', { port });
    again.setAddress('1', 'm1:1');
    again.send('1', 'raft', bytes('x'));
    await world.scheduler.runFor(100);
    expect([again.isConnected, one.isConnected]).toEqual([isAccepted, true]);
  });
});

describe('members under faults', () => {
  it('answer each request at most once, in the order of the topic, and work when the faults end', async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const world = createWorld(seed);
      const members = [await world.open('0'), await world.open('1'), await world.open('2')];
      const handled = new Map<string, number>();
      const lastPacket = new Map<string, number>();
      for (const member of members) {
        for (const other of members) member.setAddress(other.id, other.address);
        member.onRequest('submit', async (_from, payload) => {
          handled.set(text(payload.subarray(0, 20)), (handled.get(text(payload.subarray(0, 20))) ?? 0) + 1);
          return payload;
        });
        member.onPacket('raft', (from, payload) => {
          const number = Number(text(payload));
          expect(number).toBeGreaterThan(lastPacket.get(`${from}-${member.id}`) ?? 0);
          lastPacket.set(`${from}-${member.id}`, number);
        });
      }
      world.network.faults.breakShare = 0.02;
      world.network.faults.delayMs = () => world.random.integer(30);
      const results: Promise<string>[] = [];
      for (let number = 1; number <= 300; number++) {
        const from = one(world.random, members);
        const to = one(world.random, members);
        if (number % 50 === 0) world.network.cut(`m${from.id}`, `m${to.id}`);
        if (number % 50 === 25) world.network.heal();
        from.send(to.id, 'raft', bytes(String(number)));
        const name = String(number).padEnd(20);
        const payload = Buffer.alloc(20 + world.random.integer(300_000), name);
        const asked = from.request(to.id, 'submit', payload, { timeoutMs: 2000 });
        results.push(
          asked.then((answer) => {
            const times = handled.get(name) ?? 0;
            if (answer instanceof Uint8Array) expect([answer.length, times]).toEqual([payload.length, 1]);
            else if (answer.kind === 'notSent') expect(times).toBe(0);
            else expect(times).toBeLessThanOrEqual(1);
            return answer instanceof Uint8Array ? 'answer' : answer.kind;
          }),
        );
        await world.scheduler.runFor(world.random.integer(40));
      }
      await world.scheduler.runFor(5000);
      const kinds = new Set(await Promise.all(results));
      expect(kinds.has('answer') && kinds.has('unknown') && kinds.has('notSent')).toBe(true);
      world.network.heal();
      world.network.faults.breakShare = 0;
      await world.scheduler.runFor(10_000);
      const last = one(world.random, members.slice(1)).request('0', 'submit', bytes('the end'), { timeoutMs: 1000 });
      await world.scheduler.runFor(1000);
      expect(text(await last)).toBe('the end');
    }
  });
});

describe('members on real sockets', () => {
  const local = { platform: systemPlatform, host: '127.0.0.1' };

  it('exchange payloads of all sizes', async () => {
    const [one, two] = [await open('1', local), await open('2', local)];
    one.setAddress('2', two.address);
    two.onRequest('records', async (_from, payload) => payload);
    for (const length of [0, 1, 65_536, 65_537, 5_000_000, PAYLOAD_BYTES_MAX]) {
      const payload = new Uint8Array(length).fill(length % 251);
      const answer = await one.request('2', 'records', payload, { timeoutMs: 20_000 });
      expect(answer instanceof Uint8Array && Buffer.compare(answer, payload)).toBe(0);
    }
    await Promise.all([one.close(), two.close()]);
  });

  it('are not harmed by strangers, whatever they send', async () => {
    const [one, two] = [await open('1', local), await open('2', local)];
    const [host = '', port = ''] = two.address.split(':');
    const hello = Buffer.from(`{"member":"9","address":"a:1","process":"p","protocolMin":2,"protocolMax":2,"mustMatch":{}}`);
    const frame = fc.oneof(
      fc.uint8Array({ maxLength: 300 }),
      fc.tuple(fc.nat(255), fc.nat(12), fc.uint8Array({ maxLength: 50 })).map(([kind, topic, rest]) => Buffer.from([kind, topic, ...rest])),
      fc.constant(Buffer.concat([Buffer.from([0, 0, 0, 0, 0, 0]), hello])),
    );
    const lengthOf = fc.oneof({ weight: 9, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: fc.nat(MESSAGE_BYTES_MAX * 2) });
    await fc.assert(
      fc.asyncProperty(fc.array(fc.tuple(frame, lengthOf), { maxLength: 6 }), (messages) =>
        sendAsStranger(
          { host, port: Number(port) },
          messages.map(([message, length]) => {
            const head = Buffer.alloc(4);
            head.writeUInt32LE(length ?? message.length);
            return Buffer.concat([head, message]);
          }),
        ),
      ),
      { numRuns: 300 },
    );
    one.setAddress('2', two.address);
    two.onRequest('submit', async () => bytes('yes'));
    expect(text(await one.request('2', 'submit', bytes(''), { timeoutMs: 2000 }))).toBe('yes');
    await Promise.all([one.close(), two.close()]);
  });

  function sendAsStranger({ host, port }: NetworkAddress, parts: readonly Uint8Array[]): Promise<void> {
    return new Promise((resolve) => {
      const socket = net.connect(port, host, () => {
        for (const part of parts) socket.write(part);
        socket.end();
      });
      socket.on('data', () => undefined);
      socket.on('error', () => undefined);
      socket.on('close', () => resolve());
    });
  }
});
