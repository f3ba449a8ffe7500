/**
 * The client's command for taking a backup. It needs a cluster with an archive: a folder or S3 store to which the brokers continuously copy
 * their logs. A "base" is a full copy of one partition in that archive.
 */
import { AdminService, type ArchiveHealth as WireArchiveHealth } from '@millrace/proto/v1/admin';
import type { Transport } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';

/** How much longer than other calls a backup may take by default, in milliseconds. */
const BACKUP_WAIT_MS = 6 * 3_600_000;

/** A backup that can be restored. */
export interface Backup {
  /** The time to restore it to, in ms since the epoch. */
  readonly timeMs: number;
  /** The copies of the partitions. `position` is in decimal digits, `bytes` is the compressed size. */
  readonly bases: readonly { readonly partitionId: number; readonly position: string; readonly bytes: number }[];
}

/** The archive of one partition, as `clusterState` shows it. */
export interface ArchiveHealth {
  readonly partitionId: number;
  /** Whether its leader knows of a point that can be restored. */
  readonly restorable: boolean;
  /** Age of the newest such point, in milliseconds. Without one, how long the leader has had none. */
  readonly ageMs: number;
  /** Time of the newest base in ms since the epoch; 0 if none is known. */
  readonly baseTimeMs: number;
  /** Why it is not archived at present; '' when it is. */
  readonly problem: string;
}

/** They need brokers that run with `--archive`, and the permission `administer`. */
export interface BackupCommands {
  /**
   * Copies state and history of all partitions to the archive of the brokers, and resolves when that can be restored.
   * By default it waits up to six hours. FAILED_PRECONDITION when the brokers run without `--archive`, when the store
   * fails, or when a leader changes meanwhile. Millrace only.
   *
   * @example
   * const { timeMs } = await client.takeBackup();
   */
  takeBackup(options?: CallOptions): Promise<Backup>;
}

export function createBackupCommands(transport: Transport): BackupCommands {
  return {
    async takeBackup(options) {
      const { timeMs, bases } = await transport.unary(AdminService.takeBackup, {}, { idempotent: true, waitMs: BACKUP_WAIT_MS }, options);
      return {
        timeMs: Number(timeMs),
        bases: bases.map(({ partitionId, position, bytes }) => ({ partitionId, position: position.toString(), bytes: Number(bytes) })),
      };
    },
  };
}

export function archiveFromWire(health: WireArchiveHealth): ArchiveHealth {
  return { ...health, ageMs: Number(health.ageMs), baseTimeMs: Number(health.baseTimeMs) };
}
