/** Finds free ports for servers that must know the ports of each other before they start. */
import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import { listen } from './listen.ts';

const HOST = '127.0.0.1';
/**
 * The ports that are tried. Systems give higher ones to connections and to servers that ask for any, so such a
 * port could be taken again before it is used.
 */
const FIRST_PORT = 20_000;
const LAST_PORT = 32_000;
/** Ports that may be in use in a row. */
const TAKEN_MAX = 100;

/** Returns ports of 127.0.0.1 on which nothing listens. Rejects with the system's error when too many are in use. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const held: Server[] = [];
  const ports: number[] = [];
  for (let taken = 0; ports.length < count;) {
    const server = createServer();
    try {
      ports.push((await listen(server, HOST, randomInt(FIRST_PORT, LAST_PORT), { exclusive: true })).port);
      held.push(server);
      taken = 0;
    } catch (error) {
      if (++taken > TAKEN_MAX) throw error;
    }
  }
  await Promise.all(held.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
