/** Tests the channel against our gRPC server, and against sockets that fail. */
import { executionAsyncResource } from 'node:async_hooks';
import http2 from 'node:http2';
import { createServer, type Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { status } from '../../../core/protocol/status.ts';
import type { DuplexCall } from '../../api/wire/calls.ts';
import { GrpcServer } from '../../api/wire/grpc-server.ts';
import { systemClock } from '../../platform/clock.ts';
import { freePorts } from '../../platform/free-ports.ts';
import { listen } from '../../platform/listen.ts';
import { systemTimers } from '../../platform/timers.ts';
import type { Channel } from './channel.ts';
import { grpcChannels } from './grpc-channel.ts';

const [write, read] = [(text: string): Buffer => Buffer.from(text), (bytes: Buffer): string => bytes.toString()];
const coding = { requestSerialize: write, responseSerialize: write, requestDeserialize: read, responseDeserialize: read };
const echo = { path: '/test/Echo', requestStream: true, responseStream: true, ...coding } as const;
const cleanUps: (() => unknown)[] = [];

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp();
});

/** `accept` undefined: a server that takes connections and says nothing. */
async function serve(accept?: (socket: Socket) => void): Promise<{ address: string; sockets: Socket[] }> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    accept?.(socket);
  });
  cleanUps.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { address: (await listen(server, '127.0.0.1', 0)).address, sockets };
}

async function echoServer(
  name: string,
  held: () => void = () => undefined,
): Promise<{ address: string; sockets: Socket[]; server: GrpcServer }> {
  const server = new GrpcServer({ clock: systemClock, timers: systemTimers });
  const handler = (call: DuplexCall<string, string>): void => {
    let isHeld = false;
    call.on('end', () => isHeld || call.end());
    call.on('data', (text: string) => {
      isHeld = text === 'hold';
      if (isHeld) held();
      else if (text === 'refuse') call.emit('error', { code: status.NOT_FOUND, details: 'größe 100 %' });
      else call.write(name + text);
    });
  };
  server.addService({ echo }, { echo: handler });
  cleanUps.push(() => server.close(0));
  return { ...(await serve((socket) => server.accept(socket))), server };
}

function open(...addresses: string[]): Channel {
  const channel = grpcChannels(systemTimers)(addresses);
  cleanUps.push(() => channel.close());
  return channel;
}

test('messages of all sizes arrive whole and in order, and a status keeps its text', async () => {
  const channel = open((await echoServer('')).address);
  const sent = ['', 'a', 'b'.repeat(3_000_000), 'ü'.repeat(9000), 'c'];
  const received: string[] = [];
  await new Promise((ended) => {
    const stream = channel.stream(echo, { message: (text) => received.push(text), ended });
    for (const text of sent) stream.write(text);
    stream.end();
  });
  expect(received.join() === sent.join()).toBe(true);
  expect(await channel.call(echo, 'refuse')).toEqual({
    code: status.NOT_FOUND,
    problem: 'größe 100 %',
    isAnswer: true,
    isUnwritten: false,
  });
});

test('an address that refuses and one that is silent are passed over', async () => {
  const [closed] = await freePorts(1);
  expect(await open(`127.0.0.1:${closed}`, (await serve()).address, (await echoServer('c')).address).call(echo, '!')).toBe('c!');
  expect(await open(`127.0.0.1:${closed}`).call(echo, '')).toMatchObject({
    problem: expect.stringContaining('refused'),
    isUnwritten: true,
  });
});

test('a server that never speaks gets no request', async () => {
  const failure = await open((await serve()).address).call(echo, 'secret', { timeoutMs: 50 });
  expect(failure).toMatchObject({ code: status.DEADLINE_EXCEEDED, isUnwritten: true });
});

test.each(['a lost connection', 'a reset'])(
  'after %s, a call may have taken effect, and the next address gets the next one',
  async (cause) => {
    const first = await echoServer('a', () => (cause === 'a reset' ? channel.reset('silence') : void first.server.close(0)));
    const channel = open(first.address, (await echoServer('b')).address);
    expect(await channel.call(echo, 'hold')).toMatchObject({ code: status.UNAVAILABLE, isUnwritten: false, isAnswer: false });
    expect(await channel.call(echo, '!')).toBe('b!');
  },
);

test('no stream is reset while Node reads the connection, which would corrupt its heap', async () => {
  const resets = new Set<string>();
  const note = <Name extends string>(target: Record<Name, (...all: never[]) => void>, name: Name): void => {
    const original = target[name];
    target[name] = (...all) => {
      resets.add(`${name} in ${executionAsyncResource().constructor.name}`);
      original.apply(target, all);
    };
  };
  const { connect } = http2;
  const connects = vi.spyOn(http2, 'connect').mockImplementation((...all) => {
    const session = connect(...all);
    const request = session.request.bind(session);
    session.request = (headers) => {
      const stream = request(headers);
      note(stream, 'close');
      return stream;
    };
    note(session, 'destroy');
    return session;
  });
  cleanUps.push(() => connects.mockRestore());
  const { address, sockets } = await echoServer('');
  const channel = open(address);
  const hold = () => channel.stream(echo, { message: () => undefined, ended: () => undefined });
  const held = [hold(), hold()];
  for (const stream of held) stream.write('hold');
  // What follows an answer runs within the read that brought it.
  await channel.call(echo, 'refuse');
  held[0]?.cancel();
  await channel.call(echo, '!');
  channel.close();
  await expect.poll(() => sockets[0]?.destroyed).toBe(true);
  expect(resets).toEqual(new Set(['close in Immediate', 'destroy in Immediate']));
});
