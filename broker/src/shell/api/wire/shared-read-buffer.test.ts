/** Tests real sockets that read into the shared buffer. They fail if a version of Node changes what this needs. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { promisify } from 'node:util';
import { afterEach, expect, test } from 'vitest';
import { listen } from '../../platform/listen.ts';
import { withSharedReadBuffer } from '../../platform/shared-read-buffer.ts';
import { ReadScheduler } from './read-scheduler.ts';

const servers: Server[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => once(server.close(), 'close'))));

/**
 * Starts a server. The result opens a connection for each of the contents, and sends all of them in the same moment. It
 * expects that the server counts each connection until it is closed.
 */
async function serve(accept: (socket: Socket) => void) {
  const server = createServer((socket) => accept(withSharedReadBuffer(socket)));
  servers.push(server);
  const port = Number((await listen(server, '127.0.0.1', 0)).address.split(':')[1]);
  const count = (): Promise<number> => promisify(server.getConnections).call(server);
  return async (...contents: readonly Buffer[]): Promise<void> => {
    const clients = contents.map((bytes) => ({ bytes, socket: connect(port, '127.0.0.1').resume() }));
    await expect.poll(count).toBe(clients.length);
    await Promise.all(clients.map(({ bytes, socket }) => once(socket.end(bytes), 'close')));
    await expect.poll(count).toBe(0);
  };
}

test('all connections read into the same memory', async () => {
  const chunks: Buffer[] = [];
  const send = await serve((socket) => socket.on('data', (chunk: Buffer) => chunks.push(chunk)));
  await send(Buffer.from('one'));
  await send(Buffer.from('two'));
  expect(chunks.map(String)).toEqual(['two', 'two']);
});

test('sockets that must wait for a later round get their own bytes, in their order', async () => {
  let nowMs = 0;
  const scheduler = new ReadScheduler({ nowMs: () => nowMs, monotonicMs: () => nowMs });
  const received: Buffer[] = [];
  const send = await serve((socket) => {
    const pieces: Buffer[] = [];
    scheduler.read(socket, (chunk) => {
      nowMs += 5;
      pieces.push(Buffer.from(chunk));
    });
    socket.once('end', () => received.push(Buffer.concat(pieces)));
  });
  const sent = Array.from({ length: 60 }, (_, client) => Buffer.alloc(300_000, `client ${client};`));
  await send(...sent);
  expect(sent.filter((bytes) => !received.some((other) => other.equals(bytes)))).toHaveLength(0);
});
