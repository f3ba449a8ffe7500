/**
 * Finds holes in the archived log of a partition: positions that were archived and have vanished. Two kinds of missing positions are no
 * holes: gaps that the leader has recorded because it could not archive them, and log that the retention has deleted as expired.
 */
import type { Base } from './format/bases.ts';
import type { LogChunk } from './format/log-chunks.ts';
import type { RetentionNotes } from './format/retention-notes.ts';
import type { PartitionPlace } from './format/timelines.ts';

interface Run {
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly chunks: readonly LogChunk[];
}

interface Found {
  /** By position. */
  readonly runs: readonly Run[];
  readonly bases: readonly Base[];
  /** The last positions before recorded gaps. */
  readonly gaps: readonly number[];
  readonly notes: RetentionNotes | undefined;
}

/** Returns a message for each hole that neither a recorded gap nor the retention explains. */
export function holesOf({ store, timeline, partitionId }: PartitionPlace, { runs, bases, gaps, notes }: Found): readonly string[] {
  const { deletedBefore = 0, notedFrom = Number.POSITIVE_INFINITY } = notes ?? {};
  const isExplained = (before: Run, { firstPosition, chunks }: Run): boolean => {
    if (firstPosition <= deletedBefore || gaps.includes(before.lastPosition)) return true;
    // The retention deletes up to the chunk in which the log of a base (a full backup) begins, and did not record that before `notedFrom`.
    // A partition that was deleted and added again begins with a new `origin` base, the empty state.
    const endPosition = chunks[0]?.lastPosition ?? 0;
    const beginning = bases.filter(({ firstLogPosition }) => firstPosition <= firstLogPosition && firstLogPosition <= endPosition);
    return beginning.some(({ reason }) => reason === 'origin' || firstPosition <= notedFrom);
  };
  return runs.flatMap((run, index) => {
    const before = runs[index - 1];
    const from = before === undefined ? Math.min(...bases.map((base) => base.firstLogPosition)) : before.lastPosition + 1;
    if (from >= run.firstPosition || (before !== undefined && isExplained(before, run))) return [];
    return `positions ${from} to ${run.firstPosition - 1} of partition ${partitionId} are missing in timeline ${timeline} of the archive ${store.location}, so their time cannot be restored: put the log back from a copy of the archive, and find out what has deleted it`;
  });
}
