/** Rolling restarts under a fleet of workers. Leases outlast the row, so a job that waits for one never completes, and counts as lost. */

import { setTimeout as pause } from 'node:timers/promises';
import type { Client } from '@millrace/client';
import { type RunningWorker, type SourceChoice, worker } from '@millrace/worker';
import { TestCluster } from './cluster.ts';
import { lastingProblem, until } from './fleet-row.ts';
import { outcomeOf } from './outcome.ts';
import { type FleetRow, type RowResult, THREE } from './row.ts';

const WORKERS = 50;
const RESTARTED_AT_ONCE = 5;
const PRODUCERS = 20;
const JOBS_BETWEEN_RESTARTS = 100;
/** In milliseconds. */
const ARRIVAL_MS_MAX = 150;
const HANDLER_MS = 100;
const READ_MS = 1_000;

interface Site {
  readonly cluster: TestCluster;
  /** The oldest first. */
  readonly workers: RunningWorker[];
  readonly startWorker: () => RunningWorker;
  /** Resolves when further jobs have begun, so that a busy machine does not restart idle workers. */
  readonly works: () => Promise<void>;
}

async function rollWorkers({ workers, startWorker, works }: Site): Promise<void> {
  for (let restarted = 0; restarted < WORKERS; restarted += RESTARTED_AT_ONCE) {
    await works();
    await Promise.all(workers.splice(0, RESTARTED_AT_ONCE).map((one) => one.drain()));
    workers.push(...Array.from({ length: RESTARTED_AT_ONCE }, startWorker));
  }
}

async function rollBrokers({ cluster, works }: Site): Promise<void> {
  for (const node of cluster.nodes) {
    await works();
    await cluster.restart(node);
  }
}

/** Resolves with the number of jobs that were confirmed. */
async function enqueueUntil(client: Client, signal: AbortSignal): Promise<number> {
  let confirmed = 0;
  while (!signal.aborted) {
    if ((await outcomeOf(async () => void (await client.enqueue('work', {})))) === 'acknowledged') confirmed++;
    await pause(Math.random() * ARRIVAL_MS_MAX);
  }
  return confirmed;
}

/** What the logs lack, after a long wait for it. */
async function unfinishedJobs(client: Client, confirmed: number): Promise<string[]> {
  let problems: string[] = [];
  await lastingProblem(async () => {
    await pause(READ_MS);
    const lastIntents = new Map<string, string>();
    const records = client.followRecords({ recordTypes: ['EVENT'], valueTypes: ['JOB'], includeJson: false });
    for await (const { key, intent } of records) lastIntents.set(key, intent);
    problems = [...lastIntents].flatMap(([key, intent]) => (intent === 'COMPLETED' ? [] : `job ${key} has not completed`));
    if (lastIntents.size < confirmed) problems.push(`the logs have ${lastIntents.size} of ${confirmed} confirmed jobs`);
    return problems[0];
  });
  return problems;
}

async function rollUnderLoad(source: SourceChoice, roll: (site: Site) => Promise<void>, rounds: number): Promise<RowResult> {
  const cluster = await TestCluster.start({ ...THREE, flags: { 'read-model': 'off' } });
  const client = cluster.connect();
  const begun = new Set<string>();
  const doubled: string[] = [];
  let lastStartMs: number | undefined;
  let [longestPauseMs, workerCount] = [0, 0];
  const handle = async ({ key }: { readonly key: string }): Promise<void> => {
    if (begun.has(key)) doubled.push(`job ${key} ran again`);
    begun.add(key);
    longestPauseMs = Math.max(longestPauseMs, performance.now() - (lastStartMs ?? Infinity));
    lastStartMs = performance.now();
    await pause(HANDLER_MS);
  };
  const works = (): Promise<void> => {
    const wanted = begun.size + JOBS_BETWEEN_RESTARTS;
    return until(() => (begun.size < wanted ? `${begun.size} of ${wanted} jobs have begun` : undefined));
  };
  const ignore = (): void => undefined;
  const log = { debug: ignore, info: ignore, warn: ignore, error: console.error };
  const options = { addresses: cluster.addresses, connect: { env: {} }, source, log, max: 4, lease: '1h' } as const;
  const startWorker = (): RunningWorker =>
    worker({ ...options, name: `worker-${workerCount++}` })
      .task('work', handle)
      .run();
  const workers = Array.from({ length: WORKERS }, startWorker);
  const rolled = new AbortController();
  let isGood = false;
  try {
    const enqueued = Promise.all(Array.from({ length: PRODUCERS }, () => enqueueUntil(client, rolled.signal)));
    for (let round = 0; round < rounds; round++) await roll({ cluster, workers, startWorker, works });
    rolled.abort();
    const acknowledged = (await enqueued).reduce((sum, count) => sum + count);
    const lost = await unfinishedJobs(client, acknowledged);
    isGood = lost.length + doubled.length === 0;
    const remarks = isGood ? [] : [`the data and the logs of the brokers are in ${cluster.folder}`];
    return { rounds, acknowledged, lost, doubled, longestPauseMs, failoversMs: [], remarks };
  } finally {
    rolled.abort();
    await Promise.all(workers.map((one) => one.drain()));
    await client.close();
    await cluster.stop({ keepsData: !isGood });
  }
}

function rowsOf(firstNumber: number, fault: string, roll: (site: Site) => Promise<void>): FleetRow[] {
  return (['job-stream', 'poll', 'push'] as const).map((source, index) => ({
    number: firstNumber + index,
    fault: `${fault}, with the source ${source}`,
    runRounds: (rounds) => rollUnderLoad(source, roll, rounds),
  }));
}

export const restartRows: readonly FleetRow[] = [
  ...rowsOf(72, `${WORKERS} workers restart in turn`, rollWorkers),
  ...rowsOf(75, `the brokers of ${WORKERS} workers restart in turn`, rollBrokers),
];
