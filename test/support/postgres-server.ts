/** Starts PostgreSQL for tests, if this machine has its programs. */
import type { ChildProcess } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import Postgres from 'pg';
import { eventually, freePort, runProgram, startProgram, stopProgram } from '../features/exporters/target.ts';
import { cpuMicros } from './process-usage.ts';

/** Where Debian's packages are: not on the PATH. */
const PACKAGES = '/usr/lib/postgresql';
/** Number of the user and the group `nobody`. */
const NOBODY = 65_534;

/** The folder of `initdb` and `postgres`. Undefined: PostgreSQL is not installed. */
export const postgresPrograms: string | undefined = [
  ...(process.env['PATH'] ?? '').split(delimiter),
  ...(existsSync(PACKAGES) ? readdirSync(PACKAGES).map((version) => join(PACKAGES, version, 'bin')) : []),
].find((folder) => ['initdb', 'postgres'].every((program) => existsSync(join(folder, program))));

/** A server with one database. */
export interface PostgresServer {
  /** The address of the database, with its user. */
  readonly url: string;
  /** User and system time of the server so far, microseconds. */
  cpuMicros(): number;
  /** Ends the server as a crash does. Its data stay. */
  crash(): Promise<void>;
  /** Starts it again, on the same port. */
  restart(): Promise<void>;
  /** Ends it for good. */
  stop(): Promise<void>;
}

/**
 * Starts a server with its data in a folder, and `settings` of postgresql.conf. PostgreSQL refuses to run as root, so
 * it runs as the user `nobody` then.
 */
export async function startPostgres(folder: string, settings: Readonly<Record<string, string>> = {}): Promise<PostgresServer> {
  if (postgresPrograms === undefined) throw new Error(`Expected PostgreSQL in ${PACKAGES} or on the PATH: install the package postgresql`);
  const programs = postgresPrograms;
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o755);
  const isRoot = process.getuid?.() === 0;
  const owner = isRoot ? { uid: NOBODY, gid: NOBODY, cwd: '/' } : {};
  if (isRoot) chownSync(folder, NOBODY, NOBODY);
  const files = join(folder, 'data');
  await runProgram(join(programs, 'initdb'), ['-D', files, '-U', 'test', '-A', 'trust', '-E', 'UTF8', '--locale', 'C', '--no-sync'], owner);
  const port = await freePort();
  const url = `postgres://test@127.0.0.1:${port}/postgres`;
  let server: ChildProcess | undefined;
  const start = async (): Promise<void> => {
    const flags = ['-D', files, '-p', String(port), '-h', '127.0.0.1', '-k', folder];
    for (const [name, value] of Object.entries(settings)) flags.push('-c', `${name}=${value}`);
    server = await startProgram(join(programs, 'postgres'), flags, owner);
    server.stderr?.resume();
    await eventually(() => ask(url, 'SELECT 1'), 'PostgreSQL does not start');
  };
  const crash = async (): Promise<void> => {
    if (server !== undefined) await stopProgram(server);
  };
  await start();
  return { url, cpuMicros: () => (server === undefined ? 0 : cpuMicros(server)), crash, restart: start, stop: crash };
}

/** Runs one statement with a connection of its own, and returns the rows. */
export async function ask<R extends Postgres.QueryResultRow>(url: string, text: string): Promise<readonly R[]> {
  const client = new Postgres.Client({ connectionString: url });
  client.on('error', () => undefined);
  await client.connect();
  try {
    return (await client.query<R>(text)).rows;
  } finally {
    await client.end();
  }
}
