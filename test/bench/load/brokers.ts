/** One broker or a cluster for a benchmark, with data folders of their own. */

import { TestCluster } from '../../faults/cluster.ts';
import { asProcesses } from '../../features/cluster/as-processes.ts';
import { startCluster } from '../../features/cluster/cluster.ts';
import { Fleet } from '../../features/cluster/fleet.ts';
import type { BrokerProcess } from '../../support/broker-process.ts';

export interface Brokers {
  /** The leader of partition 1. */
  readonly first: BrokerProcess;
  readonly all: readonly BrokerProcess[];
  /** Has the data of all. */
  readonly folder: string;
  /** Processor time of all so far, in microseconds. */
  readonly cpuMicros: () => number;
  /** Starts a proxy in front of {@link first}. It ends with the brokers. */
  startProxy(): Promise<BrokerProcess>;
  stop(): Promise<unknown>;
}

export interface BrokersOptions {
  /** Each has a replica of every partition. */
  readonly count: number;
  readonly partitions: number;
  /** Without their dashes. */
  readonly flags: Readonly<Record<string, string>>;
  /** A folder for a CPU profile of each process. */
  readonly profile?: string | undefined;
}

/** The flags for default settings, with some `NAME=VALUE`. A test cluster would turn the history off. */
export function defaultsWith(settings: readonly string[]): BrokersOptions['flags'] {
  return { 'read-model': 'sqlite', ...Object.fromEntries(settings.map((one) => one.split(/=(.*)/, 2))) };
}

export async function startBrokers({ count, partitions, flags, profile }: BrokersOptions): Promise<Brokers> {
  const nodeFlags = profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profile}`];
  const cluster =
    count > 1 ? await TestCluster.start({ brokers: count, partitions, replicationFactor: count, flags, nodeFlags }) : undefined;
  // The processes of `--processes` find their ports themselves.
  const ports = { port: 0, internalPort: 0, managementPort: 0 };
  const started = cluster ?? (await startCluster(asProcesses({ nodeFlags }), { flags: { ...ports, partitions, ...flags } }));
  const all = started.brokers;
  const first = started.broker((await cluster?.leaderOf(1)) ?? 0);
  const fleet = new Fleet(asProcesses(), [started]);
  return {
    first,
    all,
    folder: cluster?.folder ?? started.dataDir(0),
    cpuMicros: () => all.reduce((sum, one) => sum + one.cpuMicros(), 0),
    // All processes share a few processors, so the cluster may be late without being at fault.
    startProxy: () => fleet.addProxy({ silenceTimeoutMs: 10_000, clusters: first.gateway }),
    async stop() {
      // A process that is killed writes no profile, and leaves the processes that it has started.
      if (profile !== undefined || count === 1) await started.stopAll();
      await fleet.stop();
    },
  };
}
