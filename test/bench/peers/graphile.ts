/** Graphile Worker on PostgreSQL with default settings, for the benchmark `everyday`. It deletes a finished job, and stores no result. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import type Postgres from 'pg';
import { runProgram } from '../../features/exporters/target.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import type { Payload, Queue, Queues } from '../everyday/queues.ts';
import { fetchedOnce } from './programs.ts';

const VERSION = '0.18.1';
/** The settings of https://worker.graphile.org/docs/performance. A worker then locks 500 jobs ahead. */
const BATCHED = { maxPoolSize: 25, localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 };
const OPEN_JOB = 'SELECT 1 FROM graphile_worker.jobs WHERE task_identifier = $1 LIMIT 1';
const POLL_MS = 5;

/** What is used of the package `graphile-worker`. */
interface Sdk {
  readonly Logger: new (factory: () => (level: string, message: string) => void) => object;
  run(options: object): Promise<{ stop(): Promise<void> }>;
  makeWorkerUtils(options: object): Promise<{
    addJob(identifier: string, payload: Payload): Promise<unknown>;
    addJobs(jobs: readonly object[]): Promise<unknown>;
    withPgClient<T>(use: (client: Postgres.PoolClient) => Promise<T>): Promise<T>;
    release(): Promise<void>;
  }>;
}

function fetchSdk(folder: string): Promise<unknown> {
  return runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', `graphile-worker@${VERSION}`]);
}

/** The proportional set size of PostgreSQL. A sum of resident sizes would count the shared buffers once for each connection. */
function proportionalBytes(data: string): number {
  const pid = Number.parseInt(readFileSync(join(data, 'postmaster.pid'), 'utf8'), 10);
  let kibibytes = 0;
  for (const one of [pid, ...readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)]) {
    try {
      kibibytes += Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${one}/smaps_rollup`, 'utf8'))?.[1] ?? 0);
    } catch (error) {
      // The process of a connection may have ended meanwhile.
      if (one === pid) throw error;
    }
  }
  return kibibytes * 1024;
}

export async function startGraphileQueues(folder: string, { isBatched }: { readonly isBatched: boolean }): Promise<Queues> {
  const require = createRequire(join(await fetchedOnce(`graphile-worker-${VERSION}`, fetchSdk), 'package.json'));
  const sdk = require('graphile-worker') as Sdk;
  const database = await startPostgres(folder);
  // The default logger prints a line for each job.
  const logger = new sdk.Logger(() => (level, message) => {
    if (level === 'error') console.error(message);
  });
  const options = { connectionString: database.url, logger, noHandleSignals: true, preset: { worker: isBatched ? BATCHED : {} } };
  const client = await sdk.makeWorkerUtils(options);
  const queue = (identifier: string): Queue => ({
    add: (payload) => client.addJob(identifier, payload).then(() => ({})),
    addAll: (payloads, idOf) => client.addJobs(payloads.map((payload) => ({ identifier, payload, jobKey: idOf?.(payload) }))),
    async work(concurrency, handler) {
      const taskList = { [identifier]: (payload: Payload) => void handler(payload) };
      const runner = await sdk.run({ ...options, concurrency, taskList, parsedCronItems: [] });
      return async () => {
        // Its workers do not wait for their completions. The time limit of the load ends this loop.
        while ((await client.withPgClient((one) => one.query(OPEN_JOB, [identifier]))).rows.length > 0) await wait(POLL_MS);
        await runner.stop();
      };
    },
  });
  return {
    hasResults: false,
    folder,
    queue,
    cpuMicros: () => database.cpuMicros(),
    residentBytes: () => proportionalBytes(join(folder, 'data')),
    stop: () => client.release().then(() => database.stop()),
  };
}
