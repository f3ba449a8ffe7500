/**
 * The bookkeeping of the retention, which periodically deletes a partition's expired backups and log from the archive. It measures age by
 * the time that leaders have seen pass, so a clock that jumps expires nothing. If this document is lost, that measurement starts anew.
 */
import { DamagedObject, getDocument, putDocument } from './objects.ts';
import { type PartitionPlace, partitionFolder } from './timelines.ts';

/** One execution of the retention. */
export interface Moment {
  /** The newest point that could be restored, by the clocks of the brokers. Milliseconds since 1970. */
  readonly timeMs: number;
  /** The time that the leaders have seen pass since the first run, by their monotonic clocks. In milliseconds. */
  readonly passedMs: number;
}

export interface RetentionNotes {
  /** The oldest first. */
  readonly moments: readonly Moment[];
  /**
   * For each other timeline (another history of the cluster, before or after a restore): the time at which its log ends, and the value of
   * `passedMs` when that end was first seen. It is deleted once its end has stayed the same for long enough.
   */
  readonly ended: Readonly<Record<string, { readonly untilMs: number; readonly passedMs: number }>>;
  /** The retention may have deleted log before this position. */
  readonly deletedBefore: number;
  /** Every deletion after this position is recorded in `deletedBefore`. Undefined while an older release, which records none, may lead. */
  readonly notedFrom?: number | undefined;
}

/** Resolves with undefined if there are none, or if they are damaged: the next run replaces them. */
export function getRetentionNotes(place: PartitionPlace, onDamage: (message: string) => void): Promise<RetentionNotes | undefined> {
  return getDocument<RetentionNotes>(place.store, keyOf(place)).catch((error: unknown) => {
    if (!(error instanceof DamagedObject)) throw error;
    onDamage(error.message);
    return undefined;
  });
}

export function putRetentionNotes(place: PartitionPlace, notes: RetentionNotes): Promise<void> {
  return putDocument(place.store, keyOf(place), notes);
}

function keyOf(place: PartitionPlace): string {
  return `${partitionFolder(place)}retention.json`;
}
