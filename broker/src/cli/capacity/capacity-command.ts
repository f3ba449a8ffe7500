/** `millrace bench capacity`: measures this machine, and sizes a cluster from it. */
import { availableParallelism, tmpdir } from 'node:os';
import { printError, printTable } from '../output.ts';
import { BUSY_SHARE, brokersFor, costsOf, instancesPerSecond, MEASURED_REPLICAS } from './formula.ts';
import { type Measured, measureLoad } from './load.ts';
import { MeasuredBrokers } from './measured-brokers.ts';
import { type Workload, type WorkloadOptions, workloadOf } from './workload.ts';

export interface CapacityOptions extends WorkloadOptions {
  /** Process instances per second that the cluster shall complete. Default: a table of sizes. */
  readonly target: number | undefined;
  /** Processors of each broker. Default: those of this machine. */
  readonly cores: number | undefined;
  /** Duration of each of the two measurements. Default 15. */
  readonly seconds: number | undefined;
  /** Where the brokers keep their data meanwhile. Default: the folder for temporary files. */
  readonly folder: string | undefined;
  readonly json: boolean;
}

/** The cluster sizes in the table, as pairs of brokers and replication factor. */
const SIZES: readonly (readonly [number, number])[] = [
  [1, 1],
  [3, 3],
  [5, 3],
  [9, 3],
];
/** From this share of the processors on, other programs make the brokers seem slower than they are. */
const OTHERS_SHARE_MAX = 0.1;

/** Measures a single broker and a small cluster, and prints the estimated throughput of other cluster sizes. */
export async function printCapacity(options: CapacityOptions): Promise<void> {
  const { cores = availableParallelism(), seconds = 15, folder = tmpdir(), target } = options;
  const workload = workloadOf(options);
  const measure = (brokers: number) => measureBrokers(brokers, folder, workload, seconds);
  const alone = await measure(1);
  const cluster = await measure(MEASURED_REPLICAS);
  const costs = costsOf(alone, cluster);
  const sizes = SIZES.map(([brokers, replicationFactor]) => ({ brokers, replicationFactor, cores }));
  if (target !== undefined)
    sizes.push({
      brokers: brokersFor(target, { replicationFactor: MEASURED_REPLICAS, cores }, costs),
      replicationFactor: MEASURED_REPLICAS,
      cores,
    });
  const rows = sizes.map((size) => ({
    ...size,
    partitions: size.brokers,
    instancesPerSecond: Math.floor(instancesPerSecond(size, costs)),
  }));
  if (options.json) {
    process.stdout.write(`${JSON.stringify({ ...workload, ...costs, measured: { alone, cluster }, sizes: rows })}\n`);
    return;
  }
  const wanted = rows.at(-1);
  if (target !== undefined && wanted !== undefined)
    process.stdout.write(`${target} instances per second need ${wanted.brokers} brokers with ${cores} processors each\n\n`);
  process.stdout.write(
    `An instance costs ${inMs(costs.leaderMicros)} of processor time on the broker that leads its partition, and\n` +
      `${inMs(costs.followerMicros)} on each broker with a copy. A busy broker uses ${costs.coresMax.toFixed(1)} processors.\n` +
      `The table leaves ${Math.round((1 - BUSY_SHARE) * 100)} % of them for bursts and for brokers that are down.\n\n`,
  );
  printTable(
    ['BROKERS', 'REPLICATION FACTOR', 'PARTITIONS', 'INSTANCES PER SECOND'],
    rows.map((row) => [row.brokers, row.replicationFactor, row.partitions, row.instancesPerSecond].map(String)),
  );
  const othersShare = Math.max(alone.othersShare, cluster.othersShare);
  if (othersShare > OTHERS_SHARE_MAX)
    process.stdout.write(
      `\nDo not rely on this table: other programs used up to ${Math.round(othersShare * 100)} % of the processors meanwhile.\n` +
        'So the brokers seem slower than they are. Measure again while nothing else runs.\n',
    );
}

async function measureBrokers(count: number, folder: string, workload: Workload, seconds: number): Promise<Measured> {
  printError(`measuring ${count === 1 ? 'one broker' : `a cluster of ${count} brokers`} for ${seconds} s ...`);
  const brokers = await MeasuredBrokers.start(count, folder);
  try {
    return await measureLoad(brokers, workload, seconds);
  } finally {
    await brokers.stop();
  }
}

function inMs(micros: number): string {
  return `${(micros / 1000).toFixed(2)} ms`;
}
