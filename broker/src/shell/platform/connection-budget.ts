/** Keeps the connections of all ports together below the limit of open files, so that log, state and history can always open theirs. */
import { readFileSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import type { Logger } from './logger.ts';

/** Descriptors that are kept for files, threads and other brokers: a share of the limit, and at least so many. */
const RESERVED_SHARE = 0.25;
const RESERVED_MIN = 128;
/** Each port may always have so many, so that a crowd at another one does not lock out probes and operators. */
const PORT_CONNECTIONS_MIN = 8;

/** Infinity where the system does not tell. Node has raised the soft limit to the hard one. */
export function openFilesMax(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Number.POSITIVE_INFINITY);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

export class ConnectionBudget {
  readonly #filesMax: number;
  readonly #ports = new Map<Server, { open: number; readonly ownMax: number }>();
  #free: number;

  constructor(filesMax: number) {
    this.#filesMax = filesMax;
    this.#free = Math.min(Math.floor(filesMax * (1 - RESERVED_SHARE)), filesMax - RESERVED_MIN);
  }

  /** Lowers the server's `maxConnections` while descriptors are short. It warns of the first connection that it refuses. */
  add(server: Server, log: Logger | undefined): void {
    const port = { open: 0, ownMax: server.maxConnections || Number.POSITIVE_INFINITY };
    const count = (change: number): void => {
      port.open += change;
      this.#free -= change;
      for (const [each, { open, ownMax }] of this.#ports)
        each.maxConnections = Math.min(ownMax, Math.max(PORT_CONNECTIONS_MIN, open + this.#free));
    };
    this.#ports.set(server, port);
    count(0);
    server.once('close', () => this.#ports.delete(server));
    server.on('connection', (socket: Socket) => {
      count(1);
      socket.once('close', () => count(-1));
    });
    server.once('drop', () => {
      const remedy = this.#free > 0 ? 'add gateways' : `raise the limit of ${this.#filesMax} open files (ulimit -n)`;
      log?.warn({ connections: port.open }, `a port refuses further connections: close idle ones, or ${remedy}`);
    });
  }
}
