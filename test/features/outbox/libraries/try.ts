/**
 * `npm run try -- outbox` uses the outbox through real ORMs and drivers, directly and behind PgBouncer. It installs `project` outside
 * the clone, and needs PostgreSQL, and `pgbouncer` on the PATH.
 */
import { deepStrictEqual, rejects } from 'node:assert';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { asQueryable, type Database, outbox, outboxSchema } from '../../../../packages/outbox/src/index.ts';
import { claim, settle } from '../../../../packages/outbox/src/table.ts';
import { ask, startPostgres } from '../../../support/postgres-server.ts';
import { eventually, freePort, runProgram, startProgram, stopProgram } from '../../exporters/target.ts';

interface Library {
  /** It is in no transaction. */
  readonly root: Database;
  transaction(work: (transaction: Database) => Promise<unknown>): Promise<unknown>;
  close(): Promise<unknown>;
}

const TABLE = 'millrace_outbox';
const VARIABLES = { text: "it's 100% :p1 $1 $& ? \\ ü" };
const PROGRAM_MS_MAX = 600_000;

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'millrace-outbox-'));
const project = join(folder, 'project');
const python = join(project, 'venv/bin/python');

function run(command: string, ...flags: readonly string[]): Promise<string> {
  // Prisma would download an engine that `generate` does not use, and look for updates.
  const offline = { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: '1' };
  const env = { ...process.env, ...offline, npm_config_local_prefix: project, PYTHONPATH: pathOf('../../../../clients/python/src') };
  return runProgram(command, flags, { cwd: project, env, timeout: PROGRAM_MS_MAX });
}

async function install(): Promise<void> {
  cpSync(pathOf('project'), project, { recursive: true });
  await run('npm', 'ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund');
  await run(process.execPath, 'node_modules/prisma/build/index.js', 'generate');
  await run('python3', '-m', 'venv', 'venv');
  await run(python, '-m', 'pip', 'install', '--no-compile', '--disable-pip-version-check', '-r', 'requirements.txt');
}

async function tryLibrary(library: Library, url: string): Promise<void> {
  const undone = library.transaction(async (transaction) => {
    await outbox(transaction).enqueue('undone');
    await rejects(async () => outbox(library.root).enqueue('outside'), { code: 'INVALID_ARGUMENT' });
    throw new Error('undo');
  });
  await rejects(undone, { message: 'undo' });
  await library.transaction((transaction) => outbox(transaction).enqueue('kept', VARIABLES));
  const pool = asQueryable(library.root);
  const rows = [...(await claim(pool, TABLE, 10, 1_000))];
  const seen = rows.map((row) => [row.name, row.variables, row.tries, typeof row.age_ms, row.unsure_ms]);
  deepStrictEqual(seen, [['kept', JSON.stringify(VARIABLES), 1, 'number', null]]);
  await settle(pool, TABLE, [rows[0]?.id ?? ''], []);
  deepStrictEqual(await ask(url, `SELECT id FROM ${TABLE}`), []);
}

async function tryAll(url: string): Promise<void> {
  const { libraries } = (await import(pathToFileURL(join(project, 'libraries.mjs')).href)) as {
    readonly libraries: Readonly<Record<string, (url: string) => Library | Promise<Library>>>;
  };
  for (const [name, open] of Object.entries(libraries)) {
    const library = await open(url);
    try {
      await tryLibrary(library, url);
    } finally {
      await library.close();
    }
    console.log(`ok ${name}`);
  }
  console.log(await run(python, 'libraries.py', url));
}

/** Each transaction gets another connection of the server. */
async function tryBehindPgBouncer(serverUrl: string): Promise<void> {
  const [port, file] = [await freePort(), join(folder, 'pgbouncer.ini')];
  const database = `postgres = host=127.0.0.1 port=${new URL(serverUrl).port} user=test`;
  const listening = ['listen_addr = 127.0.0.1', `listen_port = ${port}`, 'unix_socket_dir =', 'auth_type = any'];
  const pooling = ['pool_mode = transaction', 'default_pool_size = 3', 'server_round_robin = 1'];
  writeFileSync(file, ['[databases]', database, '[pgbouncer]', ...listening, ...pooling].join('\n'));
  const bouncer = await startProgram('pgbouncer', ['--quiet', ...(process.getuid?.() === 0 ? ['--user', 'nobody'] : []), file]);
  try {
    const url = `postgres://test@127.0.0.1:${port}/postgres`;
    await eventually(() => ask(url, 'SELECT 1'), 'PgBouncer does not start');
    console.log('Behind PgBouncer:');
    await tryAll(url);
  } finally {
    await stopProgram(bouncer);
  }
}

const server = await startPostgres(folder, { fsync: 'off' });
try {
  await install();
  await ask(server.url, outboxSchema());
  await tryAll(server.url);
  await tryBehindPgBouncer(server.url);
} finally {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
}
