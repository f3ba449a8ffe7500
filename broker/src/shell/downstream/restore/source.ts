/** What a restore reads: an archive, or copies of data folders. */
import type { Deletion } from '../../../core/engine/state/partition-removal.ts';
import type { LogBatch } from '../../partition/log/batch.ts';

/** A restore cannot be done. The message names the cause and the remedy. */
export class RestoreError extends Error {
  override readonly name = 'RestoreError';
}

/** Is told how far the current step is, from 0 to 1. It may throw to end the restore. */
export type Advance = (fraction: number) => void;

/** A stored state of a partition (a base), on top of which its log is replayed. */
export interface SourceBase {
  /** It has the effects of the commands up to here. */
  readonly position: number;
  /** No command in it is newer. Milliseconds since 1970. */
  readonly timeMs: number;
  /** For each partition (index: id - 1), the highest position in its log that has caused a command in this state. It may be too high. */
  readonly causes: readonly number[];
  /** The pieces for `StateStore.paste`. */
  pieces(advance: Advance): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/** A stored SQLite history of a partition. */
export interface SourceHistory {
  /** It has the records up to here; undefined if only its file tells. */
  readonly position: number | undefined;
  /** Creates the database at a path. An empty history creates nothing. */
  write(path: string, advance: Advance): Promise<void>;
}

/** A part of the log of a partition without a gap, and the states from which it can be replayed. */
export interface PartitionSource {
  readonly partitionId: number;
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** The Raft term at its end, if its log may have no batch that tells. */
  readonly term?: number;
  /** The commands up to here came before the wanted time, whatever their time stamps say: the time of the log was set back since. */
  readonly resetPosition?: number;
  /** The oldest first. */
  readonly bases: readonly SourceBase[];
  /** The oldest first. */
  readonly histories: readonly SourceHistory[];
  /** Reads the batches from the one with a position to the end. Rejects if one is damaged. */
  read(position: number): AsyncIterable<LogBatch> | Iterable<LogBatch>;
}

/** One unbroken history (timeline) of a cluster. */
export interface RestoreSource {
  readonly identity: string;
  readonly clusterId: number;
  readonly firstPartitionCount: number;
  /** By id, without a gap. */
  readonly partitions: readonly PartitionSource[];
  /** The last deletion of partitions before the wanted time. All that the deleted partitions had done counts as having happened. */
  readonly deletion?: Deletion | undefined;
  /** The wanted time, in milliseconds since 1970; undefined for all that there is. */
  readonly toMs: number | undefined;
  /** The newest time that the source knows of, in milliseconds since 1970. */
  readonly newestMs: number;
  /** The same among all timelines of the cluster, if the source knows others. */
  readonly lastSeenMs?: number;
  /** The restore may go back to this time to make the partitions consistent. An earlier one would lose more than the user expects. */
  readonly earliestMs: number;
  /** Whether the last commands, which have no events, are kept. A stopped broker leaves such commands to its next start. */
  readonly keepsUnprocessed: boolean;
  /** What the user should know. */
  readonly warnings: readonly string[];
}

/** The state of a partition before its first record. */
export const EMPTY_BASE: SourceBase = { position: 0, timeMs: 0, causes: [], pieces: () => [] };

/** The history before the first record. */
export const EMPTY_HISTORY: SourceHistory = { position: 0, write: () => Promise.resolve() };

/** A partition that had not begun. */
export function emptyPartition(partitionId: number): PartitionSource {
  return { partitionId, firstPosition: 1, lastPosition: 0, bases: [EMPTY_BASE], histories: [EMPTY_HISTORY], read: () => [] };
}

/** A time as it is printed, and as `--to` takes it. */
export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** For the operator of a restore or a forced promotion. */
export const LOST_DEPLOYMENTS =
  'Deploy lost models again. From feature level 3, their versions skip 1,000; below it, and for models that were new, numbers are used again.';
