/**
 * Notices a PostgreSQL connection that has fallen silent, as after a failover behind a proxy, and destroys it. A long statement is silent,
 * too, so a second connection asks the server whether it still works on the statement.
 */
import type { Socket } from 'node:net';
import Postgres from 'pg';
import { systemPlatform } from '../../../platform/platform.ts';
import { BoundClient } from './bound-client.ts';

/** Time between two looks, in milliseconds. */
const POLL_MS = 5_000;
/** Longest wait for the second connection, and for its answer, in milliseconds. */
const SIGN_MS_MAX = 5_000;

type Finding = 'working' | 'transferring' | 'idle' | 'unreachable';

/**
 * By what the server reports: after so many polls in a row without a byte, the connection counts as broken. A single `idle` may mean that
 * the answer is on its way.
 */
const POLLS_MAX: Readonly<Record<Finding, number>> = { working: Number.POSITIVE_INFINITY, transferring: 6, idle: 2, unreachable: 1 };

export interface SilenceWatch {
  /** Sends statements, and learns which process of the server runs them. Behind a pooler that is another one each time. */
  readonly begin: (statements: string) => Promise<unknown>;
  stop(): void;
}

/** `settings`: for a second connection to the same server. */
export function watchForSilence(client: Postgres.PoolClient, settings: () => Postgres.ClientConfig): SilenceWatch {
  const { timers } = systemPlatform;
  // The driver itself ends a connection only when it has all answers.
  const socket = (client as unknown as { readonly connection: { readonly stream: Socket } }).connection.stream;
  let pid: number | undefined;
  let bytesRead = socket.bytesRead;
  let looks = 0;
  let isOver = false;
  const look = async (): Promise<void> => {
    const finding = socket.bytesRead > bytesRead ? 'working' : await askServer(settings, pid);
    if (isOver) return;
    looks = finding === 'working' || socket.bytesRead > bytesRead ? 0 : looks + 1;
    bytesRead = socket.bytesRead;
    if (looks >= POLLS_MAX[finding]) socket.destroy();
    else cancel = timers.schedule(POLL_MS, () => void look());
  };
  let cancel = timers.schedule(POLL_MS, () => void look());
  return {
    async begin(statements) {
      const results = (await client.query(`${statements}; SELECT pg_backend_pid() AS pid`)) as unknown as Postgres.QueryResult[];
      pid = (results.at(-1)?.rows[0] as { readonly pid: number } | undefined)?.pid;
      bytesRead = socket.bytesRead;
    },
    stop() {
      isOver = true;
      cancel();
    },
  };
}

async function askServer(settings: () => Postgres.ClientConfig, pid: number | undefined): Promise<Finding> {
  let client: Postgres.Client | undefined;
  try {
    client = new BoundClient({ ...settings(), connectionTimeoutMillis: SIGN_MS_MAX, query_timeout: SIGN_MS_MAX });
    client.on('error', () => undefined);
    await client.connect();
    const { rows } = await client.query<{ readonly state: string | null; readonly waits: string | null }>(
      `SELECT state, wait_event_type AS waits FROM pg_stat_activity WHERE pid = ${pid ?? 0}`,
    );
    const [found] = rows;
    if (found === undefined || found.state?.startsWith('idle') === true) return 'idle';
    return found.waits === 'Client' ? 'transferring' : 'working';
  } catch (error) {
    // A server that refuses a further connection is alive. Then only the statement's own time limit applies.
    return error instanceof Postgres.DatabaseError ? 'working' : 'unreachable';
  } finally {
    void client?.end().catch(() => undefined);
  }
}
