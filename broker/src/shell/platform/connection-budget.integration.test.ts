/** Two ports on the loopback share the descriptors of one process. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ConnectionBudget } from './connection-budget.ts';

test('connections leave descriptors for files, a full port does not lock out another, and closed ones make room', async () => {
  const budget = new ConnectionBudget(128 + 12);
  const log = { info: () => undefined, warn: vi.fn<(facts: object, message: string) => void>(), error: () => undefined };
  const sockets: Socket[] = [];
  const closeAll = (): void => sockets.splice(0).forEach((socket) => void socket.destroy());
  const start = async (): Promise<Server> => {
    const server = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .resume()
        .write('hello'),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    budget.add(server, log);
    onTestFinished(() => void server.close());
    return server;
  };
  const accepted = async (server: Server): Promise<number> => {
    const tried = Array.from({ length: 20 }, () => connect((server.address() as AddressInfo).port, '127.0.0.1'));
    sockets.push(...tried);
    const greeted = (socket: Socket) => new Promise((resolve) => socket.on('data', resolve).on('error', resolve).on('close', resolve));
    return (await Promise.all(tried.map(greeted))).filter((answer) => Buffer.isBuffer(answer)).length;
  };
  onTestFinished(closeAll);
  const [first, second] = [await start(), await start()];
  expect([await accepted(first), await accepted(second)]).toEqual([12, 8]);
  expect(log.warn).toHaveBeenCalledWith({ connections: 12 }, expect.stringContaining('ulimit'));
  closeAll();
  await expect.poll(() => [first.maxConnections, second.maxConnections], { timeout: 20_000 }).toEqual([12, 12]);
  expect(await accepted(second)).toBe(12);
});
