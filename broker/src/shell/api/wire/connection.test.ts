/** The rules of HTTP/2 and the limits of a connection, tried frame by frame. */
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { afterEach, expect, test } from 'vitest';
import { READ_MS, systemTimers, type Timers } from '../../platform/timers.ts';
import { ERROR, FLAG, FRAME, PAYLOAD_BYTES_MAX, SETTING } from './frame-types.ts';
import { PING_INTERVAL_MS, PING_TIMEOUT_MS } from './keepalive.ts';
import { STREAMS_MAX } from './limits.ts';
import { REQUEST_BYTES_MAX } from './message-reader.ts';
import { type EchoHandlers, type EchoServer, openEchoServer } from './testing/echo-server.ts';
import { frame, message, RawClient, u32 } from './testing/raw-client.ts';

const servers: EchoServer[] = [];
const clients: RawClient[] = [];
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  for (const server of servers.splice(0)) await server.close();
});

async function start(handlers: EchoHandlers = {}, timers?: Timers): Promise<EchoServer> {
  const server = await openEchoServer(handlers, timers);
  servers.push(server);
  return server;
}

async function open(handlers: EchoHandlers = {}, timers?: Timers): Promise<RawClient> {
  return connectTo(await start(handlers, timers));
}

function connectTo({ address }: EchoServer, isSilent = false): RawClient {
  const client = new RawClient(address, isSilent);
  clients.push(client);
  return client;
}

/** Waits for the status of a call. */
async function statusOf(client: RawClient, stream: number): Promise<Record<string, string>> {
  await expect.poll(() => client.headers.get(stream)?.['grpc-status'], { timeout: 10_000 }).toBeDefined();
  return client.headers.get(stream) ?? {};
}

/** Waits for the error that ends a stream, or the connection with stream 0. */
async function endOf(client: RawClient, stream: number): Promise<number | undefined> {
  await expect.poll(() => client.errorOf(stream), { timeout: 10_000 }).toBeDefined();
  return client.errorOf(stream);
}

/** Checks that the connection still serves calls. */
async function expectAlive(client: RawClient): Promise<void> {
  expect(await statusOf(client, client.call(message('alive')))).toMatchObject({ 'grpc-status': '0' });
}

test('requests come through in pieces of any size', async () => {
  const client = await open();
  client.send(frame(FRAME.windowUpdate, 0, 0, u32(1_000_000)));
  const text = 'x'.repeat(40_000);
  for (const size of [1, 3, 5, 7, 1000, PAYLOAD_BYTES_MAX]) {
    const body = message(size < 10 ? 'small' : text);
    const stream = client.next();
    client.send(frame(FRAME.headers, FLAG.endHeaders, stream, client.block()));
    for (let at = 0; at < body.length; at += size) client.send(frame(FRAME.data, 0, stream, body.subarray(at, at + size)));
    client.send(frame(FRAME.data, FLAG.endStream, stream));
    expect((await statusOf(client, stream))['grpc-status']).toBe('0');
    expect(client.body(stream).equals(body)).toBe(true);
  }
  // The same, byte by byte on the wire.
  const stream = client.next();
  const bytes = Buffer.concat([
    frame(FRAME.headers, FLAG.endHeaders, stream, client.block()),
    frame(FRAME.data, FLAG.endStream, stream, message('slow')),
  ]);
  for (const byte of bytes) {
    client.socket.write(Buffer.from([byte]));
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect((await statusOf(client, stream))['grpc-status']).toBe('0');
});

test('a large request needs windows, a large response waits for them', async () => {
  const client = await open({ unary: (call, respond) => respond(null, Buffer.alloc(300_000, call.request[0])) });
  const stream = client.call(message('y'));
  await expect.poll(() => client.body(stream).length).toBe(65_535);
  client.send(frame(FRAME.windowUpdate, 0, stream, u32(1_000_000)), frame(FRAME.windowUpdate, 0, 0, u32(10)));
  await expect.poll(() => client.body(stream).length).toBe(65_545);
  client.send(frame(FRAME.windowUpdate, 0, 0, u32(1_000_000)));
  await statusOf(client, stream);
  expect(client.body(stream).equals(message(Buffer.alloc(300_000, 'y')))).toBe(true);
});

test('a small answer does not wait behind a large one that has no window', async () => {
  const client = await open();
  client.send(frame(FRAME.windowUpdate, 0, 0, u32(1_000_000)));
  const large = client.next();
  client.send(frame(FRAME.headers, FLAG.endHeaders, large, client.block()));
  const body = message('z'.repeat(100_000));
  for (let at = 0; at < body.length; at += PAYLOAD_BYTES_MAX)
    client.send(
      frame(FRAME.data, at + PAYLOAD_BYTES_MAX >= body.length ? FLAG.endStream : 0, large, body.subarray(at, at + PAYLOAD_BYTES_MAX)),
    );
  await expect.poll(() => client.body(large).length).toBe(65_535);
  await expectAlive(client);
});

test('gzip is unpacked up to the limit, other encodings are not supported', async () => {
  const client = await open();
  const call = (bytes: Buffer, encoding: string): Promise<Record<string, string>> =>
    statusOf(client, client.call(message(bytes, 1), { 'grpc-encoding': encoding }));
  expect(await call(gzipSync('packed'), 'gzip')).toMatchObject({ 'grpc-status': '0' });
  expect(await call(gzipSync(Buffer.alloc(REQUEST_BYTES_MAX + 1)), 'gzip')).toMatchObject({
    'grpc-status': String(status.RESOURCE_EXHAUSTED),
  });
  expect(await call(Buffer.from('no gzip'), 'gzip')).toMatchObject({ 'grpc-status': String(status.INTERNAL) });
  expect(await call(gzipSync('packed'), 'br')).toMatchObject({
    'grpc-status': String(status.UNIMPLEMENTED),
    'grpc-accept-encoding': 'identity,gzip',
  });
});

test('compressed and plain messages of a stream keep their order', async () => {
  const client = await open();
  const stream = client.next();
  const texts = ['one', 'two', 'three', 'four', 'five'];
  const body = Buffer.concat(texts.map((text, index) => (index % 2 === 0 ? message(gzipSync(text), 1) : message(text))));
  client.send(frame(FRAME.headers, FLAG.endHeaders, stream, client.block({ ':path': '/test.Echo/Duplex', 'grpc-encoding': 'gzip' })));
  client.send(frame(FRAME.data, FLAG.endStream, stream, body));
  expect((await statusOf(client, stream))['grpc-status']).toBe('0');
  expect(client.body(stream).equals(Buffer.concat(texts.map((text) => message(text))))).toBe(true);
});

test('requests that gRPC does not allow end their own call only', async () => {
  const client = await open();
  const code = async (body: Buffer, headers: Record<string, string | undefined> = {}): Promise<number> =>
    Number((await statusOf(client, client.call(body, headers)))['grpc-status']);
  expect(await code(message('x'), { ':path': '/test.Echo/Nothing' })).toBe(status.UNIMPLEMENTED);
  expect(await code(Buffer.alloc(0))).toBe(status.UNIMPLEMENTED);
  expect(await code(Buffer.concat([message('x'), message('x')]))).toBe(status.UNIMPLEMENTED);
  expect(await code(message('x').subarray(0, 5))).toBe(status.INTERNAL);
  expect(await code(message('x', 7))).toBe(status.INTERNAL);
  expect(await code(message('x'), { 'grpc-timeout': 'soon' })).toBe(status.INTERNAL);
  expect(await code(Buffer.concat([Buffer.from([0]), u32(REQUEST_BYTES_MAX + 1)]))).toBe(status.RESOURCE_EXHAUSTED);
  const other = client.call(message('x'), { 'content-type': 'application/json' });
  await expect.poll(() => client.headers.get(other)?.[':status']).toBe('415');
  await expectAlive(client);
});

test('a call ends at its deadline, and its late answer is dropped', async () => {
  let answer = (): void => undefined;
  const client = await open({ unary: (call, respond) => (answer = () => respond(null, call.request)) });
  const stream = client.call(message('x'), { 'grpc-timeout': '100m' });
  expect((await statusOf(client, stream))['grpc-status']).toBe(String(status.DEADLINE_EXCEEDED));
  answer();
  await sleep(50);
  expect(client.body(stream)).toHaveLength(0);
});

test('exceptions of handlers end their call and are logged', async () => {
  const server = await start({
    unary: () => {
      throw new Error('planted');
    },
    duplex: (call) =>
      call.on('data', () => {
        throw new Error('planted');
      }),
  });
  const client = connectTo(server);
  for (const path of ['/test.Echo/Unary', '/test.Echo/Duplex'])
    expect(await statusOf(client, client.call(message('x'), { ':path': path }))).toMatchObject({ 'grpc-status': String(status.UNKNOWN) });
  expect(server.errors.filter((error) => error.includes('planted'))).toHaveLength(2);
});

test('any text arrives as the message of a status', async () => {
  const texts = ['plain', ' 100 % "größe"\n日本\u0000', `\ud800${'é'.repeat(5000)}`, ''];
  const client = await open({ unary: (call, respond) => respond({ code: status.ABORTED, details: texts[call.request[0] ?? 0] ?? '' }) });
  for (const [index, text] of texts.entries()) {
    if (text.length > 4096) continue;
    const headers = await statusOf(client, client.call(message([index] as unknown as Uint8Array)));
    expect(decodeURIComponent(headers['grpc-message'] ?? '')).toBe(text);
  }
});

test('a handler knows when its messages were sent, and that its call has ended', async () => {
  const seen: string[] = [];
  const client = await open({
    watch(call) {
      call.on('cancelled', () => seen.push('ended'));
      call.write(Buffer.from('a'), (error) => seen.push(error ? 'failed' : 'sent'));
      if (call.request.toString() === 'end') call.end();
    },
  });
  await statusOf(client, client.call(message('end'), { ':path': '/test.Echo/Watch' }));
  await expect.poll(() => seen).toEqual(['sent', 'ended']);
  const stream = client.call(message('stay'), { ':path': '/test.Echo/Watch' });
  await expect.poll(() => seen).toEqual(['sent', 'ended', 'sent']);
  client.send(frame(FRAME.resetStream, 0, stream, u32(ERROR.cancel)));
  await expect.poll(() => seen).toEqual(['sent', 'ended', 'sent', 'ended']);
});

test('a handler that waits for room goes on when the client reads', async () => {
  let written = 0;
  const client = await open({
    watch(call) {
      const more = (): void => {
        while (written < 50) {
          written++;
          if (!call.write(Buffer.alloc(10_000))) return void call.once('drain', more);
        }
        call.end();
      };
      more();
    },
  });
  const stream = client.call(message('x'), { ':path': '/test.Echo/Watch' });
  await expect.poll(() => written).toBeLessThan(10);
  client.send(frame(FRAME.windowUpdate, 0, stream, u32(10_000_000)), frame(FRAME.windowUpdate, 0, 0, u32(10_000_000)));
  expect((await statusOf(client, stream))['grpc-status']).toBe('0');
  expect(client.body(stream)).toHaveLength(50 * 10_005);
});

const settings = frame(FRAME.settings, 0, 0);
const ping = frame(FRAME.ping, 0, 0, Buffer.alloc(8));

test.each<[string, (client: RawClient) => void]>([
  ['pings', (client) => client.send(...Array.from({ length: 12_000 }, () => ping))],
  ['settings', (client) => client.send(...Array.from({ length: 12_000 }, () => settings))],
  [
    'empty data',
    (client) =>
      client.send(
        frame(FRAME.headers, FLAG.endHeaders, 1, client.block()),
        ...Array.from({ length: 12_000 }, () => frame(FRAME.data, 0, 1)),
      ),
  ],
  [
    'continuations',
    (client) =>
      client.send(frame(FRAME.headers, 0, 1, client.block()), ...Array.from({ length: 12_000 }, () => frame(FRAME.continuation, 0, 1))),
  ],
  [
    'large header blocks',
    (client) =>
      client.send(
        frame(FRAME.headers, 0, 1, client.block()),
        ...Array.from({ length: 5 }, () => frame(FRAME.continuation, 0, 1, Buffer.alloc(16_000))),
      ),
  ],
  [
    'calls that are given up',
    (client) => {
      const block = client.block({ ':path': '/test.Echo/Duplex' });
      const cancel = u32(ERROR.cancel);
      for (let index = 0; index < 11_000; index++)
        client.send(frame(FRAME.headers, FLAG.endHeaders, 2 * index + 1, block), frame(FRAME.resetStream, 0, 2 * index + 1, cancel));
    },
  ],
])('a flood of %s ends the connection, not the server', async (_, flood) => {
  const server = await start();
  const client = connectTo(server);
  flood(client);
  expect(await endOf(client, 0)).toBe(ERROR.enhanceYourCalm);
  await expect.poll(() => client.isClosed).toBe(true);
  await expectAlive(connectTo(server));
});

test('more calls at once than allowed are refused, so that the client may repeat them', async () => {
  const client = await open({ unary: () => undefined });
  const block = client.block();
  for (let index = 0; index <= STREAMS_MAX; index++) client.send(frame(FRAME.headers, FLAG.endHeaders, client.next(), block));
  expect(await endOf(client, 2 * STREAMS_MAX + 1)).toBe(ERROR.refusedStream);
  expect(client.errorOf(2 * STREAMS_MAX - 1)).toBeUndefined();
});

test('a client that asks and does not read loses its connection, and all its calls end', async () => {
  let open = 0;
  const server = await start({
    watch(call) {
      open++;
      call.on('cancelled', () => open--);
      for (let part = 0; part < 4; part++) call.write(Buffer.alloc(1_000_000));
    },
  });
  const client = connectTo(server);
  for (let index = 0; index < 20; index++) client.call(message('x'), { ':path': '/test.Echo/Watch' });
  expect(await endOf(client, 0)).toBe(ERROR.enhanceYourCalm);
  await expect.poll(() => open).toBe(0);
  await expectAlive(connectTo(server));
});

test('a client that does not answer pings is gone', async () => {
  const due = new Map<number, () => void>();
  const timers: Timers = {
    schedule(delayMs, run) {
      due.set(delayMs, run);
      return systemTimers.schedule(delayMs, run);
    },
  };
  const ended: string[] = [];
  const client = await open({ watch: (call) => call.on('cancelled', () => ended.push('ended')) }, timers);
  client.call(message('x'), { ':path': '/test.Echo/Watch' });
  await expectAlive(client);
  due.get(PING_INTERVAL_MS)?.();
  await expect.poll(() => client.frames.some((one) => one.type === FRAME.ping)).toBe(true);
  due.get(PING_TIMEOUT_MS - READ_MS)?.();
  // The thread may have stood still until now, so what has come meanwhile is read first.
  expect(due.has(READ_MS)).toBe(true);
  await expect.poll(() => client.isClosed).toBe(true);
  await expect.poll(() => ended).toEqual(['ended']);
});

test('headers that are too large are refused, and the next call works', async () => {
  const client = await open();
  const long = Object.fromEntries(Array.from({ length: 9 }, (_, index) => [`x-${index}`, '0'.repeat(4000)]));
  const stream = client.next();
  const block = client.block(long);
  client.send(frame(FRAME.headers, FLAG.endStream, stream, block.subarray(0, 10_000)));
  client.send(frame(FRAME.continuation, FLAG.endHeaders, stream, block.subarray(10_000)));
  await expect.poll(() => client.headers.get(stream)?.[':status']).toBe('431');
  await expectAlive(client);
});

test('frames for a call that has already ended are ignored', async () => {
  const client = await open({ unary: () => undefined });
  const stream = client.next();
  client.send(frame(FRAME.headers, FLAG.endHeaders, stream, client.block()), frame(FRAME.data, 0, stream, Buffer.from([9, 0, 0, 0, 0])));
  expect((await statusOf(client, stream))['grpc-status']).toBe(String(status.INTERNAL));
  // Its windows are given back, so that the client can finish.
  const rest = frame(FRAME.data, 0, stream, Buffer.alloc(PAYLOAD_BYTES_MAX));
  client.send(...Array.from({ length: 200 }, () => rest));
  const granted = (): number =>
    client.frames
      .filter((one) => one.type === FRAME.windowUpdate && one.stream === stream)
      .reduce((sum, one) => sum + one.payload.readUInt32BE(0), 0);
  await expect.poll(granted).toBeGreaterThanOrEqual(200 * PAYLOAD_BYTES_MAX);
  client.send(frame(FRAME.data, FLAG.endStream, stream));
  const other = client.call(message('x', 7));
  expect((await statusOf(client, other))['grpc-status']).toBe(String(status.INTERNAL));
  expect(client.errorOf(0)).toBeUndefined();
});

test('a client that is no HTTP/2 client is told so, a silent one is closed in time', async () => {
  const overdue: (() => void)[] = [];
  const timers: Timers = {
    schedule(delayMs, run) {
      if (delayMs === 10_000 - READ_MS) overdue.push(run);
      return systemTimers.schedule(delayMs, run);
    },
  };
  const server = await start({}, timers);
  const curl = connectTo(server, true);
  let answer = '';
  curl.socket.removeAllListeners('data').on('data', (chunk: Buffer) => {
    answer += chunk.toString('latin1');
  });
  curl.socket.write('GET / HTTP/1.1\r\nhost: x\r\n\r\n');
  await expect.poll(() => answer).toContain('gRPC over HTTP/2');
  await expect.poll(() => curl.isClosed).toBe(true);
  const silent = connectTo(server, true);
  await expect.poll(() => overdue.length).toBe(2);
  for (const run of overdue) run();
  await expect.poll(() => silent.isClosed).toBe(true);
});

test('a shutdown serves what is on its way, refuses what comes later, and ends', async () => {
  const answers: (() => void)[] = [];
  const server = await start({ unary: (call, respond) => void answers.push(() => respond(null, call.request)) });
  const client = connectTo(server);
  const first = client.call(message('first'));
  await expect.poll(() => answers.length).toBe(1);
  const closed = server.server.close(10_000);
  await expect.poll(() => client.errorOf(0)).toBe(ERROR.none);
  const late = client.call(message('late'));
  const leavePing = client.frames.find((one) => one.type === FRAME.ping);
  client.send(frame(FRAME.ping, FLAG.ack, 0, leavePing?.payload));
  const refused = client.call(message('refused'));
  expect(await endOf(client, refused)).toBe(ERROR.refusedStream);
  for (const answer of answers) answer();
  for (const stream of [first, late]) expect((await statusOf(client, stream))['grpc-status']).toBe('0');
  await closed;
  expect(answers).toHaveLength(2);
});

test('a smaller window, a smaller table and a larger one are taken over', async () => {
  const client = await open();
  const setting = (id: number, value: number): Buffer => frame(FRAME.settings, 0, 0, Buffer.concat([Buffer.from([0, id]), u32(value)]));
  await expectAlive(client);
  client.send(setting(SETTING.initialWindowSize, 3), setting(SETTING.headerTableSize, 0));
  const stream = client.call(message('1234567'));
  await expect.poll(() => client.body(stream).length).toBe(3);
  client.send(setting(SETTING.initialWindowSize, 100), setting(SETTING.headerTableSize, 4096));
  expect((await statusOf(client, stream))['grpc-status']).toBe('0');
  await expectAlive(client);
  await expectAlive(client);
});

test('a call that is refused when it begins keeps nothing of its request, and gets its status when that has ended', async () => {
  const refusals = [{ code: status.RESOURCE_EXHAUSTED, details: 'full' }];
  const client = await open({ refusal: () => refusals.shift() });
  const stream = client.next();
  // The server would end the call at once if it read this message: no message begins with 7.
  client.send(frame(FRAME.headers, FLAG.endHeaders, stream, client.block()), frame(FRAME.data, 0, stream, message('x', 7)));
  await expectAlive(client);
  expect(client.headers.get(stream)).toBeUndefined();
  client.send(frame(FRAME.data, FLAG.endStream, stream));
  expect(await statusOf(client, stream)).toMatchObject({ 'grpc-status': String(status.RESOURCE_EXHAUSTED), 'grpc-message': 'full' });
});
