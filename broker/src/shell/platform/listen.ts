/** Binds the servers of the broker to their ports. */

import type { Server } from 'node:net';
import { ConnectionBudget, openFilesMax } from './connection-budget.ts';
import type { Logger } from './logger.ts';

/** Most connections that wait to be accepted. */
const BACKLOG_MAX = 1024;

/** One budget for all servers, because the limit of open files applies to the whole process. */
let budget: ConnectionBudget | undefined;

/** Where a server listens. */
export interface ListenAddress {
  /** `host:port`, with IPv6 addresses in brackets. */
  readonly address: string;
  readonly port: number;
}

/**
 * Starts a server on a port; port 0 takes a free one. Rejects with the system's error, for example
 * with the code EADDRINUSE. The processes of `--processes` share the port, unless it is `exclusive`.
 */
export function listen(
  server: Server,
  host: string,
  port: number,
  { exclusive = false, log }: { readonly exclusive?: boolean; readonly log?: Logger | undefined } = {},
): Promise<ListenAddress> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog: BACKLOG_MAX, exclusive }, () => {
      // Without a listener, a connection that cannot be accepted would end the process.
      server.off('error', reject).on('error', () => undefined);
      budget ??= new ConnectionBudget(openFilesMax());
      budget.add(server, log);
      const bound = server.address();
      const boundPort = typeof bound === 'object' && bound !== null ? bound.port : port;
      resolve({ address: `${host.includes(':') ? `[${host}]` : host}:${boundPort}`, port: boundPort });
    });
  });
}
