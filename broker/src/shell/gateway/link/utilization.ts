/** How much of its resources a broker uses, for the report of its cluster. */
import type { ClusterUtilization } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../core/protocol/problem.ts';
import { measureSpace } from '../../platform/disk.ts';
import type { Platform } from '../../platform/platform.ts';

/** Least time between two measurements, in milliseconds. */
const INTERVAL_MS = 1_000;
const UNUSED: ClusterUtilization = { cpu: 0, memory: 0, disk: 0 };

/** Returns a function that measures when it is called, so a broker that nobody asks pays nothing. */
export function utilizationMeter(
  { clock, disk, usage }: Pick<Platform, 'clock' | 'disk' | 'usage'>,
  dataDir: string,
): () => ClusterUtilization {
  if (usage === undefined) return () => UNUSED;
  let last = { atMs: clock.monotonicMs(), busyMs: usage().busyMs, utilization: UNUSED };
  return () => {
    const atMs = clock.monotonicMs();
    if (atMs - last.atMs < INTERVAL_MS) return last.utilization;
    const { busyMs, heapShare } = usage();
    const space = measureSpace(disk, dataDir);
    const utilization = {
      cpu: Math.min(1, (busyMs - last.busyMs) / (atMs - last.atMs)),
      memory: heapShare,
      disk: isProblem(space) || space.totalBytes === 0 ? last.utilization.disk : 1 - space.freeBytes / space.totalBytes,
    };
    last = { atMs, busyMs, utilization };
    return utilization;
  };
}

/** New instances go to all partitions in turn, so the busiest broker limits its cluster. */
export function highestOf(brokers: readonly ClusterUtilization[]): ClusterUtilization {
  const highest = (resource: keyof ClusterUtilization): number => Math.max(0, ...brokers.map((broker) => broker[resource]));
  return { cpu: highest('cpu'), memory: highest('memory'), disk: highest('disk') };
}
