/**
 * The settings and dependencies of the archiver, which continuously copies a partition's log, and now and then a base (a full backup of its
 * state and history), to a folder or an object store.
 */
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
  /** Time between two bases, in milliseconds. Bases are due at multiples of it since 1970, so all partitions take theirs together. */
  readonly baseIntervalMs: number;
  /** Any time within this period can be restored, in milliseconds. */
  readonly keepLogMs: number;
  /** Within this period, the times of the bases can be restored. In milliseconds. */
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
  /** The broker's flags. They are written to the archive, so that a standby can compare them with its own. */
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
