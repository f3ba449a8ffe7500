/** The readers for which every replica keeps its log beyond the stored state: exporters, alerts, snapshot transfers and followers. */
import type { DiskMonitor } from './disk-monitor.ts';
import type { LogRetentions } from './log-retentions.ts';
import type { OpenPartitionOptions } from './open-options.ts';

/** How much log is kept by default for a follower that was away, so that it needs no snapshot. */
const KEPT_LOG_BYTES = 64 * 1024 * 1024;
/** As the position after which a reader needs the log: it needs none. */
const NEEDS_NONE = Number.MAX_SAFE_INTEGER;

/** What the retentions ask their replica. */
interface LogReaders {
  readonly disk: Pick<DiskMonitor, 'commandBytes'>;
  /** The most that one segment of the log holds, in bytes. */
  readonly segmentBytes: number;
  /** The position up to which no exporter needs the log. */
  readonly exportedPosition: () => number;
  /** The position of the oldest snapshot that another replica is copying. It needs the log after that. */
  readonly transferredPosition: () => number;
  readonly hasFollowers: () => boolean;
}

/** Adds the four retentions. Those for alerts and followers are a convenience, so they never take the room of new work. */
export function addStandardRetentions(
  retentions: LogRetentions,
  { replica, explainExporters = () => [], alertedPosition = () => NEEDS_NONE }: OpenPartitionOptions,
  { disk, segmentBytes, exportedPosition, transferredPosition, hasFollowers }: LogReaders,
): void {
  // Only whole segments are kept, and the newest one may have just begun.
  const keptBytes = (replica?.keptLogBytes ?? KEPT_LOG_BYTES) + segmentBytes;
  retentions.add('exporters', { neededAfter: exportedPosition, explain: explainExporters });
  retentions.add('alerts', {
    neededAfter: alertedPosition,
    get bytesMax(): number {
      return disk.commandBytes;
    },
    breaksOnFullDisk: true,
    breaksOnPurge: true,
  });
  retentions.add('transfers', { neededAfter: transferredPosition });
  retentions.add('followers', {
    neededAfter: () => (hasFollowers() ? 0 : NEEDS_NONE),
    get bytesMax(): number {
      return Math.min(keptBytes, disk.commandBytes);
    },
    breaksOnFullDisk: true,
    breaksOnPurge: true,
  });
}
