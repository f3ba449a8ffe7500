/** What a server gets from a client that requires channel binding. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { BoundClient } from './bound-client.ts';

/** An Authentication message of PostgreSQL's protocol. */
function authentication(code: number, body = ''): Buffer {
  const message = Buffer.from(`R${'\0'.repeat(8)}${body}`);
  message.writeInt32BE(message.length - 1, 1);
  message.writeInt32BE(code, 5);
  return message;
}

test.each([
  ['no password', authentication(0)],
  ['the password as text', authentication(3)],
  ['its MD5 hash', authentication(5, 'salt')],
  ['SCRAM without binding', authentication(10, 'SCRAM-SHA-256\0\0')],
])('a server that asks for %s is refused, and gets nothing', async (_name, request) => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = new BoundClient({ host: '127.0.0.1', port, user: 'ada', password: 'secret', enableChannelBinding: true });
  const refusal = client.connect().catch(String);
  const [socket] = await once(server, 'connection');
  await once(socket, 'data');
  const received = socket.toArray();
  socket.write(request);
  expect(await refusal).toContain('channel_binding is require');
  expect(await received).toEqual([]);
});
