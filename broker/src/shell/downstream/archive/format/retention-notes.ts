/** What the retention of a partition remembers. Without this document, it deletes nothing until it has seen time pass. */
import { DamagedObject, getDocument, putDocument } from './objects.ts';
import { type PartitionPlace, partitionFolder } from './timelines.ts';

/** One run of the retention. */
export interface Moment {
  /** The newest point that could be restored, by the clocks of the brokers. Milliseconds since 1970. */
  readonly timeMs: number;
  /** The time that the leaders have seen pass since the first run, by their monotonic clocks. In milliseconds. */
  readonly passedMs: number;
}

export interface RetentionNotes {
  /** The oldest first. */
  readonly moments: readonly Moment[];
  /** By other timeline: its end, and the value of `passedMs` since which it has had that end. */
  readonly ended: Readonly<Record<string, { readonly untilMs: number; readonly passedMs: number }>>;
  /** The retention may have deleted log before this position. */
  readonly deletedBefore: number;
  /** It has noted all its deletions behind this position. Undefined while a release that notes none may lead. */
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
