/** How many process instances a cluster can do, from what one instance costs. */
import type { Measured } from './load.ts';

/** What an instance costs on the machine that was measured, in microseconds of processor time. */
export interface Costs {
  /** On the broker that leads its partition, with the calls of clients and workers. */
  readonly leaderMicros: number;
  /** On each broker that only has a copy of the partition. */
  readonly followerMicros: number;
  /** Processors that one broker can keep busy. Most of its work is done by one thread. */
  readonly coresMax: number;
}

export interface ClusterSize {
  readonly brokers: number;
  /** Brokers that have each partition. */
  readonly replicationFactor: number;
  /** Processors of each broker. */
  readonly cores: number;
}

/**
 * Share of its time for which a broker should be busy. The rest is for bursts, for backups, and for the work
 * of a broker that is down.
 */
export const BUSY_SHARE = 0.6;

/** Brokers of the cluster that is measured. All of them have every partition. */
export const MEASURED_REPLICAS = 3;

/** Returns the costs that follow from a broker alone and from a cluster with {@link MEASURED_REPLICAS}. */
export function costsOf(alone: Pick<Measured, 'cpuMicros' | 'cores'>, cluster: Pick<Measured, 'cpuMicros'>): Costs {
  return {
    leaderMicros: alone.cpuMicros,
    followerMicros: Math.max(0, (cluster.cpuMicros - alone.cpuMicros) / (MEASURED_REPLICAS - 1)),
    // A broker can always keep one processor busy. More count only if that was measured.
    coresMax: Math.max(1, alone.cores),
  };
}

/** Returns the processor time of an instance on all brokers that have its partition, in microseconds. */
export function microsFor(replicationFactor: number, costs: Costs): number {
  return costs.leaderMicros + (replicationFactor - 1) * costs.followerMicros;
}

/** Returns the process instances that a cluster completes in a second when it is busy for a share of the time. */
export function instancesPerSecond({ brokers, replicationFactor, cores }: ClusterSize, costs: Costs, busyShare = BUSY_SHARE): number {
  return (busyShare * brokers * Math.min(cores, costs.coresMax) * 1_000_000) / microsFor(replicationFactor, costs);
}

/** Returns the smallest number of brokers that completes so many instances in a second. */
export function brokersFor(wantedPerSecond: number, size: Omit<ClusterSize, 'brokers'>, costs: Costs): number {
  return Math.max(size.replicationFactor, Math.ceil(wantedPerSecond / instancesPerSecond({ ...size, brokers: 1 }, costs)));
}
