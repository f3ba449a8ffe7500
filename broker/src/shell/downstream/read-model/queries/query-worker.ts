/** The program of the thread that answers queries. It only reads the databases. */
import { statSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import { databasePath } from '../copy/database-files.ts';
import { isDamage, SqlDatabase } from '../database.ts';
import type { QueryProblem } from '../queries.ts';
import type { Database } from '../statements.ts';
import { PartitionQueries } from './partition-queries.ts';
import type { Answered, Answers, Asked, QuerySettings } from './thread-messages.ts';
import type { PartitionNumbers } from './values.ts';

const port = parentPort;
if (port === null) throw new Error('Expected to run in a thread of the broker');
const { folder, url } = workerData as QuerySettings;

/** Connections to PostgreSQL. Further queries wait for one. */
const CONNECTIONS_MAX = 4;
/** Time between two looks for files that were replaced, in milliseconds. */
const POLL_MS = 2_000;

/** A partition with its database. */
interface Opened {
  /** Tells a file from one that was built anew in its place. Undefined with PostgreSQL. */
  readonly file: string | undefined;
  readonly database: Database;
  readonly queries: PartitionQueries;
}

const partitions = new Map<number, Opened>();
const openPostgres = url === undefined ? undefined : await postgresOpener(url);

/** Loaded only when it is needed, like its driver. */
async function postgresOpener(address: string): Promise<(number: number) => Database> {
  const { openPool, PostgresDatabase, schemaOf } = await import('../postgres-database.ts');
  const pool = openPool(address, CONNECTIONS_MAX);
  return (number) => new PostgresDatabase(pool, schemaOf(number));
}

function fileAt(path: string): string | undefined {
  const inode = statSync(path, { throwIfNoEntry: false, bigint: true })?.ino;
  return inode === undefined ? undefined : `${inode} ${path}`;
}

function close(partitionId: number): void {
  const known = partitions.get(partitionId);
  partitions.delete(partitionId);
  void known?.database.close();
}

/** Closes files that were replaced, for example to erase personal data. They stay on the disk while open, and no query may come. */
function closeReplaced(): void {
  try {
    for (const [partitionId, { file }] of partitions) if (fileAt(databasePath(folder, partitionId)) !== file) close(partitionId);
  } catch {
    // The next query reports a folder that cannot be read.
  }
  systemPlatform.timers.schedule(POLL_MS, closeReplaced);
}

function open(numbers: PartitionNumbers): Opened | undefined {
  const known = partitions.get(numbers.partitionId);
  const path = openPostgres === undefined ? databasePath(folder, numbers.partitionId) : undefined;
  const file = path === undefined ? undefined : fileAt(path);
  if ((known !== undefined && known.file === file) || (path !== undefined && file === undefined)) return known;
  close(numbers.partitionId);
  const database = openPostgres?.(numbers.number) ?? new SqlDatabase(path ?? '');
  const opened = { file, database, queries: new PartitionQueries(numbers, database.dialect) };
  partitions.set(numbers.partitionId, opened);
  return opened;
}

async function answer({ id, partitions: asked, query, visible }: Asked, damaged: (partitionId: number) => void): Promise<Answered> {
  const found = await Promise.all(
    asked.map(async (numbers) => {
      try {
        const opened = open(numbers);
        if (opened !== undefined) return await opened.database.read(opened.queries.ask(query, visible));
      } catch (error) {
        if (isDamage(error)) damaged(numbers.partitionId);
        throw error;
      }
      const problem = `the read model of partition ${numbers.partitionId} is starting`;
      return { answer: { kind: 'unavailable', problem } satisfies QueryProblem, completeSinceMs: undefined };
    }),
  );
  const answers: Answers[keyof Answers][] = [];
  for (const { answer: one } of found) {
    if (isProblem<QueryProblem>(one)) return { id, answers: one, completeSinceMs: undefined };
    answers.push(one);
  }
  const since = found.flatMap(({ completeSinceMs }) => completeSinceMs ?? []);
  return { id, answers, completeSinceMs: since.length === 0 ? undefined : Math.max(...since) };
}

async function receive(asked: Asked): Promise<void> {
  let damaged: number | undefined;
  try {
    port?.postMessage(await answer(asked, (partitionId) => (damaged ??= partitionId)));
  } catch (error) {
    const problem = `the read model cannot be read: ${error instanceof Error ? error.message : String(error)}`;
    port?.postMessage({ id: asked.id, answers: { kind: 'unavailable', problem }, completeSinceMs: undefined, damaged } satisfies Answered);
  }
}

if (url === undefined) closeReplaced();
port.on('message', (asked: Asked | 'close') => {
  if (asked !== 'close') return void receive(asked);
  process.exit();
});
