/** A row of the table of faults, and how it is run. */

import { setTimeout as pause } from 'node:timers/promises';
import { createClient } from '@millrace/client';
import { type ClusterOptions, TestCluster } from './cluster.ts';
import { History } from './history.ts';
import { Load, type LoadOptions, type Result, type Workload } from './load.ts';

/** Load before each fault, in milliseconds. */
const LOAD_MS = 1_000;
/** Longest wait until commands are acknowledged again, in milliseconds. The machine may be busy. */
const WORKS_MS_MAX = 60_000;

/** One kind of fault. */
export interface Row {
  /** Number in the table of README.md. */
  readonly number: number;
  readonly fault: string;
  readonly cluster: ClusterOptions;
  /** With a number of instances, there are as many rounds as it takes to create them. */
  readonly load?: LoadOptions | 'history';
  /** What can happen only once in a cluster: each round has one of its own. */
  readonly isOnce?: true;
  /** Clients use a gateway without data. */
  readonly hasGateway?: true;
  /** Causes the fault once, and ends it. Throws when the cluster does not behave as it should meanwhile. */
  run(running: Running): Promise<void>;
  /** Throws when the cluster is not as it should be after all instances have ended. */
  check?(cluster: TestCluster, result: Result): Promise<void>;
}

/** A fault that the usual load cannot judge. Each round brings its own cluster and clients. */
export interface StandaloneRow extends Pick<Row, 'number' | 'fault'> {
  /** Says what this machine lacks for the row. */
  whyLeftOut?(): string | undefined;
  runRound(round: number): Promise<Result>;
}

/** A fault of a fleet. All rounds use the same one. */
export interface FleetRow extends Pick<StandaloneRow, 'number' | 'fault' | 'whyLeftOut'> {
  /** How many there are without `--rounds`, if not as many as in other rows. */
  readonly rounds?: number;
  runRounds(rounds: number): Promise<RowResult>;
}

export type AnyRow = Row | StandaloneRow | FleetRow;

/** A cluster under load. */
export interface Running {
  readonly cluster: TestCluster;
  /** Counts from 0. */
  readonly round: number;
  /** Resolves when a command that was sent after this call is acknowledged. */
  works(): Promise<void>;
  /** Whether a command that was sent after this time of the monotonic clock was acknowledged. */
  hasWorkedSince(timeMs: number): boolean;
  /**
   * Resolves when a partition has acknowledged a create that was sent after its leader failed, and notes how
   * long that took.
   *
   * @param failedAtMs when the leader failed, by the monotonic clock
   */
  hasNewLeader(partition: number, failedAtMs: number): Promise<void>;
}

export const THREE: ClusterOptions = { brokers: 3, partitions: 3, replicationFactor: 3 };

/** What came of the rounds of a row. */
export interface RowResult extends Result {
  readonly rounds: number;
  /** For each leader or site that failed: the time until creates were acknowledged again, in milliseconds. */
  readonly failoversMs: readonly number[];
  /** Targets that were missed, and further measurements, as sentences. */
  readonly missed?: readonly string[];
  readonly remarks?: readonly string[];
}

/**
 * Causes the fault of a row again and again in a new cluster, while clients and workers use it. If it
 * fails, the data of the brokers stays in {@link TestCluster.folder}, which the error names.
 */
export async function runRow(row: AnyRow, rounds: number): Promise<RowResult> {
  if ('runRounds' in row) return row.runRounds(rounds);
  if ('run' in row && row.isOnce === undefined) return runInCluster(row, 0, rounds);
  const once = async (round: number): Promise<RowResult> =>
    'run' in row ? runInCluster(row, round, 1) : { ...(await row.runRound(round)), rounds: 1, failoversMs: [] };
  let all = await once(0);
  for (let round = 1; round < rounds; round++) {
    const next = await once(round);
    all = {
      rounds: all.rounds + 1,
      acknowledged: all.acknowledged + next.acknowledged,
      lost: [...all.lost, ...next.lost],
      doubled: [...all.doubled, ...next.doubled],
      longestPauseMs: Math.max(all.longestPauseMs, next.longestPauseMs),
      failoversMs: [...all.failoversMs, ...next.failoversMs],
    };
  }
  return all;
}

async function runInCluster(row: Row, firstRound: number, rounds: number): Promise<RowResult> {
  const cluster = await TestCluster.start(row.cluster);
  const gateway = row.hasGateway ? await cluster.startGateway() : undefined;
  const client = gateway === undefined ? cluster.connect() : createClient({ address: gateway.gateway, env: {} });
  const creating = gateway === undefined ? cluster.addresses.map((address) => createClient({ address, env: {} })) : [client];
  let isGood = false;
  let load: Workload | undefined;
  try {
    load = row.load === 'history' ? await History.start(client) : await Load.start(client, creating, row.load);
    const done = await causeFaults(row, cluster, load, firstRound, rounds);
    const result = await load.end();
    if (result.lost.length === 0) await row.check?.(cluster, result);
    isGood = result.lost.length + result.doubled.length === 0;
    return { ...result, ...done };
  } catch (error) {
    throw new Error(`Row ${row.number} failed; the data and the logs of the brokers are in ${cluster.folder}`, { cause: error });
  } finally {
    load?.abort();
    await Promise.all([client, ...creating].map((one) => one.close()));
    await gateway?.kill();
    await cluster.stop({ keepsData: !isGood });
  }
}

async function causeFaults(
  row: Row,
  cluster: TestCluster,
  load: Workload,
  firstRound: number,
  rounds: number,
): Promise<Pick<RowResult, 'rounds' | 'failoversMs'>> {
  const failoversMs: number[] = [];
  const worksSince = async (sinceMs: number, partition?: number): Promise<void> => {
    while (!load.worksSince(sinceMs, partition) && !load.isOver) {
      if (performance.now() - sinceMs > WORKS_MS_MAX)
        throw new Error(`Expected a cluster that works, but nothing was acknowledged for ${WORKS_MS_MAX} ms`);
      await pause(5);
    }
  };
  const works = (): Promise<void> => worksSince(performance.now());
  const hasNewLeader = async (partition: number, failedAtMs: number): Promise<void> => {
    await worksSince(failedAtMs, partition);
    failoversMs.push(performance.now() - failedAtMs);
  };
  let round = 0;
  const isLimited = typeof row.load === 'object' && row.load.instances !== undefined;
  for (; isLimited ? !load.isOver : round < rounds; round++) {
    await pause(LOAD_MS);
    await row.run({ cluster, round: firstRound + round, works, hasNewLeader, hasWorkedSince: (timeMs) => load.worksSince(timeMs) });
    await cluster.whole();
    await sourcesWork(load);
  }
  return { rounds: round, failoversMs };
}

/** Resolves when workers have got jobs from each source after this call. So none was cut off for good. */
async function sourcesWork(load: Workload): Promise<void> {
  const sinceMs = performance.now();
  for (let idle = load.idleSources(sinceMs); idle.length > 0 && !load.isOver; idle = load.idleSources(sinceMs)) {
    if (performance.now() - sinceMs > WORKS_MS_MAX)
      throw new Error(`Expected jobs for all workers, but there were none for ${WORKS_MS_MAX} ms by ${idle.join(', ')}`);
    await pause(5);
  }
}

/**
 * Causes a fault that a partition must bear without a storm of elections.
 *
 * @param termsMax how many elections there may be meanwhile
 */
export async function withFewTerms(running: Running, termsMax: number, cause: () => Promise<void>): Promise<void> {
  const partition = nextPartition(running);
  const before = await running.cluster.termOf(partition);
  await cause();
  const terms = (await running.cluster.termOf(partition)) - before;
  if (terms > termsMax) throw new Error(`Expected at most ${termsMax} elections in partition ${partition}, but there were ${terms}`);
}

/** Another partition in each round. */
export function nextPartition({ round }: Running): number {
  return (round % THREE.partitions) + 1;
}

/** The leader of {@link nextPartition}. Waits until there is one. */
export async function nextLeader(running: Running): Promise<number> {
  const untilMs = performance.now() + WORKS_MS_MAX;
  while (performance.now() < untilMs) {
    const leader = await running.cluster.leaderOf(nextPartition(running));
    if (leader !== undefined) return leader;
    await pause(5);
  }
  throw new Error(`Expected a leader, but there was none for ${WORKS_MS_MAX} ms`);
}

export function othersThan({ cluster }: Running, node: number): readonly number[] {
  return cluster.nodes.filter((other) => other !== node);
}
