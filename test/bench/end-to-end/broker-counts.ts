/** Counts what brokers do, from their metrics and from Linux. The counts depend little on the speed of the machine. */
import type { BrokerProcess } from '../../support/broker-process.ts';
import { sentBy, wakeUps, writtenBytes } from '../../support/process-usage.ts';

type Counts = Readonly<Record<string, number>>;

/** The counters of a broker at one moment. */
export interface BrokerCounts {
  /** Of the whole process, whatever its roles are. */
  readonly process: Counts;
  /** By partition. */
  readonly replicas: ReadonlyMap<string, { readonly isLeader: boolean; readonly counts: Counts }>;
}

/** A count of a replica, and its metric. A commit round appends one batch to the log. Followers report only their syncs. */
const REPLICA_METRICS = { commands: 'commands', records: 'records', rounds: 'batches', syncs: 'syncs' };

export async function countsOf(broker: BrokerProcess): Promise<BrokerCounts> {
  const { child } = broker;
  const sent = await sentBy(child);
  const metrics = await (await fetch(`http://${broker.management}/metrics`)).text();
  const process = { cpuMicros: broker.cpuMicros(), wakeUps: wakeUps(child), writtenBytes: writtenBytes(child), ...sent };
  return { process, replicas: replicasIn(metrics) };
}

/** Reads the replicas from the text of `/metrics`. Older builds lack the suffix `_total`. */
export function replicasIn(metrics: string): BrokerCounts['replicas'] {
  const valuesOf = (name: string): Map<string, number> => {
    const lines = metrics.matchAll(new RegExp(`^millrace_partition_${name}(?:_total)?\\{.*?partition="(\\d+)".*?\\} (\\S+)$`, 'gm'));
    return new Map([...lines].map(([, partition = '', value]) => [partition, Number(value)]));
  };
  const columns = Object.entries(REPLICA_METRICS).map(([name, metric]) => ({ name, values: valuesOf(metric) }));
  return new Map(
    [...valuesOf('leader')].map(([partition, leads]) => [
      partition,
      { isLeader: leads === 1, counts: Object.fromEntries(columns.map(({ name, values }) => [name, values.get(partition) ?? 0])) },
    ]),
  );
}

/**
 * What one instance has needed between two moments: of `all` brokers, of its `leader`, and of one `follower`. A broker that
 * leads one partition and follows another has one process for both, so the roles get the counts of the process only if no
 * broker has both.
 */
export function perInstance(before: readonly BrokerCounts[], after: readonly BrokerCounts[], instances: number): Record<string, Counts> {
  const brokers = after.map(({ process, replicas }, index) => ({
    process: difference(process, before[index]?.process),
    replicas: [...replicas].map(([partition, { isLeader, counts }]) => ({
      isLeader,
      counts: difference(counts, before[index]?.replicas.get(partition)?.counts),
    })),
  }));
  const replicas = brokers.flatMap((broker) => broker.replicas);
  const hasOneRole = brokers.every((broker) => new Set(broker.replicas.map(({ isLeader }) => isLeader)).size <= 1);
  const roleOf = (isLeader: boolean): Counts[] => [
    ...(hasOneRole ? brokers.filter((broker) => broker.replicas[0]?.isLeader === isLeader).map(({ process }) => process) : []),
    ...replicas.filter((replica) => replica.isLeader === isLeader).map(({ counts }) => counts),
  ];
  const leaders = replicas.filter(({ isLeader }) => isLeader).length;
  const followersOfEach = (replicas.length - leaders) / leaders;
  const all = sum([...brokers.map(({ process }) => process), ...replicas.map(({ counts }) => counts)], instances);
  if (followersOfEach === 0) return { all };
  const follower = Object.entries(sum(roleOf(false), instances * followersOfEach)).filter(([, count]) => count !== 0);
  return { all, leader: sum(roleOf(true), instances), follower: Object.fromEntries(follower) };
}

function difference(after: Counts, before: Counts = {}): Counts {
  return Object.fromEntries(Object.entries(after).map(([name, count]) => [name, count - (before[name] ?? 0)]));
}

function sum(parts: readonly Counts[], divisor: number): Counts {
  const sums = new Map<string, number>();
  for (const [name, count] of parts.flatMap((part) => Object.entries(part))) sums.set(name, (sums.get(name) ?? 0) + count);
  return Object.fromEntries([...sums].map(([name, count]) => [name, Number((count / divisor).toPrecision(3))]));
}
