/** Limits of a job type in a real cluster, as the handlers of two workers see them. */

import { setTimeout as pause } from 'node:timers/promises';
import type { Client } from '@millrace/client';
import { worker } from '@millrace/worker';
import { straightProcess } from '../bench/load/straight-process.ts';
import { TestCluster } from './cluster.ts';
import { until } from './fleet-row.ts';
import { type FleetRow, type RowResult, THREE } from './row.ts';

const BACKLOG = 10_000;
const CREATED_AT_ONCE = 250;
const CONCURRENCY = 2;
/** The small customer's job must be among so many. */
const FIRST = 10;
/** Jobs that must start between two faults. */
const JOBS_PER_ROUND = 40;
const RATE = 100;
const RATE_TOLERANCE = 0.05;
/** In milliseconds. No handler outlasts its lease, and a job that was lost with a broker frees its slot soon. */
const LEASE_MS = 15_000;
const HANDLER_MS = 30;
const MEASURED_MS = 60_000;

interface Start {
  readonly customer: string;
  readonly atMs: number;
}

/** A cluster with a backlog of one large customer. */
interface Backlog {
  readonly cluster: TestCluster;
  readonly client: Client;
  readonly starts: readonly Start[];
  /** Most jobs of one customer that handlers had at once. */
  peak(): number;
  startWorkers(): void;
}

type Findings = Pick<RowResult, 'rounds' | 'missed' | 'remarks'> & Partial<Pick<RowResult, 'doubled' | 'failoversMs'>>;

async function withBacklog(run: (backlog: Backlog) => Promise<Findings>): Promise<RowResult> {
  const cluster = await TestCluster.start({ ...THREE, flags: { 'read-model': 'off' } });
  const clients = [cluster.connect(), cluster.connect()] as const;
  const [client] = clients;
  const starts: Start[] = [];
  const running = new Map<string, number>();
  const workers: { drain(): Promise<unknown> }[] = [];
  let peak = 0;
  const handle = async ({ variables }: { readonly variables: Readonly<Record<string, unknown>> }): Promise<void> => {
    const customer = String(variables['customer']);
    starts.push({ customer, atMs: performance.now() });
    running.set(customer, (running.get(customer) ?? 0) + 1);
    peak = Math.max(peak, running.get(customer) ?? 0);
    await pause(HANDLER_MS);
    running.set(customer, (running.get(customer) ?? 0) - 1);
  };
  const startWorkers = (): void => {
    for (const one of clients) workers.push(worker({ client: one, max: 32, lease: LEASE_MS }).task('work', handle).run());
  };
  try {
    await client.deploy([{ name: 'work.bpmn', content: straightProcess('work', [{ task: 'work' }]) }]);
    const create = (): Promise<unknown> => client.createInstance({ processId: 'work', variables: { customer: 'large' } });
    for (let count = 0; count < BACKLOG; count += CREATED_AT_ONCE) await Promise.all(Array.from({ length: CREATED_AT_ONCE }, create));
    const findings = await run({ cluster, client, starts, peak: () => peak, startWorkers });
    const longestPauseMs = starts.reduce((longest, { atMs }, index) => Math.max(longest, atMs - (starts[index - 1]?.atMs ?? atMs)), 0);
    return { acknowledged: starts.length, lost: [], doubled: [], failoversMs: [], longestPauseMs, ...findings };
  } finally {
    await Promise.all(workers.map((one) => one.drain()));
    await Promise.all(clients.map((one) => one.close()));
    await cluster.stop();
  }
}

async function killLeaders({ cluster, client, starts, peak, startWorkers }: Backlog, rounds: number): Promise<Findings> {
  const works = (): Promise<void> => {
    const wanted = starts.length + JOBS_PER_ROUND;
    return until(async () => (starts.length < wanted ? `${starts.length} of ${wanted} jobs have started` : undefined));
  };
  await client.setJobLimit({ type: 'work', concurrency: CONCURRENCY, by: '=customer' });
  // A partition serves its keys in turn once it has sorted its backlog, which it does when a worker asks.
  await client.createInstance({ processId: 'work', variables: { customer: 'small' } });
  startWorkers();
  await works();
  const place = starts.findIndex(({ customer }) => customer === 'small') + 1;
  for (let round = 0; round < rounds; round++) {
    // Partition 1 lends the permits, so it comes first.
    const leader = (await cluster.leaderOf((round % THREE.partitions) + 1)) ?? 0;
    await cluster.kill(leader);
    await works();
    await cluster.startBroker(leader);
    await cluster.whole();
    await works();
  }
  return {
    rounds,
    doubled: peak() > CONCURRENCY ? [`${peak()} jobs of one customer ran at once`] : [],
    missed: [
      ...(place === 0 || place > FIRST ? [`the small customer's job was not among the first ${FIRST}`] : []),
      ...(peak() < CONCURRENCY ? ['the concurrency was never used up'] : []),
    ],
    remarks: [`at most ${peak()} jobs of a customer ran at once, and the small customer's job was number ${place}`],
  };
}

async function holdRate({ client, starts, startWorkers }: Backlog): Promise<Findings> {
  await client.setJobLimit({ type: 'work', rate: `${RATE}/s` });
  startWorkers();
  await until(async () => (starts.length === 0 ? 'no job has started' : undefined));
  const fromMs = starts[0]?.atMs ?? 0;
  await pause(Math.max(0, fromMs + MEASURED_MS - performance.now()));
  const rate = (starts.filter(({ atMs }) => atMs < fromMs + MEASURED_MS).length * 1000) / MEASURED_MS;
  const text = `${rate.toFixed(1)} jobs started in a second`;
  return { rounds: 1, ...(Math.abs(rate / RATE - 1) > RATE_TOLERANCE ? { missed: [`${text}, not ${RATE}`] } : { remarks: [text] }) };
}

export const limitRows: readonly FleetRow[] = [
  {
    number: 70,
    fault: `leaders are killed under a concurrency of ${CONCURRENCY} for each customer`,
    runRounds: (rounds) => withBacklog((backlog) => killLeaders(backlog, rounds)),
  },
  { number: 71, fault: `a backlog meets a rate of ${RATE}/s`, runRounds: () => withBacklog(holdRate) },
];
