/** One broker or a cluster for a benchmark, with data folders of their own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrokerProcess, startBrokerProcess } from '../../broker-process.ts';
import { TestCluster } from '../../faults/cluster.ts';

export interface Brokers {
  /** The leader of partition 1. */
  readonly first: BrokerProcess;
  readonly all: readonly BrokerProcess[];
  /** Has the data of all. */
  readonly folder: string;
  /** Processor time of all so far, in microseconds. */
  readonly cpuMicros: () => number;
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
  if (count > 1) {
    const cluster = await TestCluster.start({ brokers: count, partitions, replicationFactor: count, flags, nodeFlags });
    const all = cluster.nodes.map((node) => cluster.broker(node));
    const cpuMicros = (): number => all.reduce((sum, one) => sum + one.cpuMicros(), 0);
    const stop = async (): Promise<void> => {
      // A process that is killed writes no profile.
      if (profile !== undefined) await Promise.all(all.map((broker) => broker.stop()));
      await cluster.stop();
    };
    return { first: cluster.broker((await cluster.leaderOf(1)) ?? 0), all, folder: cluster.folder, cpuMicros, stop };
  }
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bench-'));
  const options = Object.entries({ partitions: String(partitions), ...flags }).flatMap(([name, value]) => [`--${name}`, value]);
  const first = await startBrokerProcess(folder, options, nodeFlags);
  const stop = async (): Promise<void> => {
    await first.stop();
    rmSync(folder, { recursive: true, force: true });
  };
  return { first, all: [first], folder, cpuMicros: () => first.cpuMicros(), stop };
}
