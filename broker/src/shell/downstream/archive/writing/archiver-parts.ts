/** What the archiver of a partition needs of its broker. */
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { OpenedPartition } from '../../../partition/replica/open-options.ts';
import type { Snapshot } from '../../../partition/store/snapshot.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { SiteSettings } from '../format/marks.ts';
import type { Compress } from '../format/objects.ts';
import type { ArchiveStore } from '../stores/archive-store.ts';

export type ArchivedReplica = Pick<
  Exclude<OpenedPartition, Problem>,
  'partition' | 'committedLog' | 'retentions' | 'storedState' | 'state'
>;

export interface ArchiveSettings {
  /** Time between two bases, in milliseconds. Multiples of it count, so all partitions take theirs together. */
  readonly baseIntervalMs: number;
  /** Each moment of so long a time can be restored, in milliseconds. */
  readonly keepLogMs: number;
  /** The moments of the bases of so long a time can be restored, in milliseconds. */
  readonly keepBasesMs: number;
  /** Log that a replica keeps while the store is down or slow. Beyond that, and on a full disk, the archive gets a gap. Undefined: all of it. */
  readonly backlogBytesMax?: number | undefined;
}

/** The same for all partitions of a broker. */
export interface ArchiverParts {
  readonly platform: Pick<Platform, 'clock' | 'timers' | 'random'>;
  readonly store: ArchiveStore;
  readonly settings: ArchiveSettings;
  readonly compress: Compress;
  readonly log: Logger;
  readonly clusterId: number;
  readonly firstPartitionCount: number;
  readonly build: string;
  /** For standbys. */
  readonly flags?: SiteSettings['flags'];
  /** Undefined until the broker has learned the identity of its cluster. */
  identity(): string | undefined;
  /** Copies the SQLite history of a partition. Undefined if the broker has none. */
  readonly history?: ((partitionId: number) => Promise<Snapshot<Uint8Array> | Problem>) | undefined;
}

/** Partitions that the cluster has, as far as this replica knows. */
export function partitionCountOf({ firstPartitionCount }: ArchiverParts, replica: ArchivedReplica): number {
  return Math.max(replica.partition.id, replica.state().partition.addition?.value.partitionCount ?? firstPartitionCount);
}
