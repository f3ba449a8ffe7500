/**
 * Marks say how far the log of a partition is archived. Without them, an idle partition would look like one whose uploads
 * have stopped.
 */
import type { Deletion } from '../../../core/engine/state/partition-removal.ts';
import { DamagedObject, getDocument, putDocument } from './objects.ts';
import { type PartitionPlace, partitionFolder, sortable } from './timelines.ts';

export interface Mark {
  /** The end of a chunk. */
  readonly position: number;
  /** The log up to `position` has all commands that are older than this. Milliseconds since 1970. */
  readonly untilMs: number;
  /** Partitions that the cluster had then. */
  readonly partitionCount: number;
  /** The last time that partitions were deleted. */
  readonly deletion?: Deletion | undefined;
  /** For the next leader: where that chunk begins, where the log without a gap begins, and the newest point with a base. */
  readonly chunkPosition?: number;
  readonly runPosition?: number;
  readonly restorableMs?: number;
}

/** Replaces the newest mark. */
export function putMark(place: PartitionPlace, mark: Mark): Promise<void> {
  return putDocument(place.store, newestKey(place), mark);
}

/** Keeps the last mark before a gap in the log, which later marks would replace. */
export function keepMark(place: PartitionPlace, mark: Mark): Promise<void> {
  return putDocument(place.store, keptMarkKey(place, mark), mark);
}

export function keptMarkKey(place: PartitionPlace, { position }: Mark): string {
  return `${folderOf(place)}${sortable(position)}.json`;
}

/** Resolves with undefined if there is none, or if it is damaged: the next one replaces it. */
export function getMark(place: PartitionPlace): Promise<Mark | undefined> {
  return readMark(place, newestKey(place), () => undefined);
}

/** The kept marks by position, and then the newest one. */
export async function listMarks(place: PartitionPlace, onDamage: (message: string) => void): Promise<readonly Mark[]> {
  const marks: Mark[] = [];
  for await (const { key } of place.store.list(folderOf(place))) {
    const mark = /\/(\d+|newest)\.json$/.test(key) ? await readMark(place, key, onDamage) : undefined;
    if (mark !== undefined) marks.push(mark);
  }
  return marks;
}

async function readMark({ store }: PartitionPlace, key: string, onDamage: (message: string) => void): Promise<Mark | undefined> {
  try {
    return await getDocument<Mark>(store, key);
  } catch (error) {
    if (!(error instanceof DamagedObject)) throw error;
    onDamage(error.message);
    return undefined;
  }
}

function folderOf(place: PartitionPlace): string {
  return `${partitionFolder(place)}marks/`;
}

function newestKey(place: PartitionPlace): string {
  return `${folderOf(place)}newest.json`;
}
