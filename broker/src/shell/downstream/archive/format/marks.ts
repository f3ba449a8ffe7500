/**
 * A mark is a small document in the archive that says up to which position and time the log of a partition is archived, in objects called
 * chunks. Without marks, an idle partition would look like one whose uploads have stopped. Marks have three kinds of keys:
 * - The newest mark, which is overwritten.
 * - Interim marks, each under a new key, because object stores limit the writes to one key.
 * - Kept marks: the last mark before each gap in the archived log.
 */
import type { Deletion } from '../../../../core/engine/state/partition-removal.ts';
import { DamagedObject, getDocument, putDocument } from './objects.ts';
import { type PartitionPlace, partitionFolder, sortable } from './timelines.ts';

/** The settings of the archiving cluster. A standby compares them with its own, and warns of differences. */
export interface SiteSettings {
  /** Values by flag, without secrets. */
  readonly flags: Readonly<Record<string, string>>;
  /** The highest feature level of the release. */
  readonly levelMax: number;
}

/** How many partitions the cluster had at a time. */
export type Counted = Pick<Mark, 'partitionCount' | 'untilMs'>;

export interface Mark {
  /** The end of a chunk. */
  readonly position: number;
  /** The log up to `position` has all commands that are older than this. Milliseconds since 1970. */
  readonly untilMs: number;
  /** Partitions that the cluster had then. */
  readonly partitionCount: number;
  /** The last known time with fewer partitions. Earlier times need no log of the added partitions. Only in marks of partition 1. */
  readonly formerCount?: Counted | undefined;
  /** The last time that partitions were deleted. */
  readonly deletion?: Deletion | undefined;
  /**
   * Lets the next leader go on without a full listing: the first position of the last chunk, the first position after the last gap, and the
   * newest time that can be restored.
   */
  readonly chunkPosition?: number;
  readonly runPosition?: number;
  readonly restorableMs?: number;
  /** The settings of the leader. Only in marks of partition 1. */
  readonly settings?: SiteSettings | undefined;
}

/** Replaces the newest mark. */
export function putMark(place: PartitionPlace, mark: Mark): Promise<void> {
  return putDocument(place.store, newestKey(place), mark);
}

/** Writes a mark under a key of its own, and resolves with that key. Older releases read it as they read a kept mark. */
export async function putInterimMark(place: PartitionPlace, mark: Mark): Promise<string> {
  const key = interimKey(place, mark);
  await putDocument(place.store, key, mark);
  return key;
}

/** The keys of the interim marks, by position and time. `after`: only those of later marks. */
export async function listInterimMarks(place: PartitionPlace, after?: Mark): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of place.store.list(`${folderOf(place)}interim/`, after && interimKey(place, after))) keys.push(key);
  return keys;
}

/** Keeps the last mark before a gap in the log, which later marks would replace. */
export function keepMark(place: PartitionPlace, mark: Mark): Promise<void> {
  return putDocument(place.store, keptMarkKey(place, mark), mark);
}

export function keptMarkKey(place: PartitionPlace, { position }: Mark): string {
  return `${folderOf(place)}${sortable(position)}.json`;
}

/** The latest mark, be it the newest or an interim one. Resolves with undefined if there is none or it is damaged. */
export async function getMark(place: PartitionPlace): Promise<Mark | undefined> {
  const mark = await peekMark(place);
  const key = place.store.isMetered === true ? (await listInterimMarks(place, mark)).at(-1) : undefined;
  return (key === undefined ? undefined : await readMark(place, key, () => undefined)) ?? mark;
}

/** Like {@link getMark} with one cheap request. It leaves out the interim marks, so it may be older. */
export function peekMark(place: PartitionPlace): Promise<Mark | undefined> {
  return readMark(place, newestKey(place), () => undefined);
}

/** The kept marks by position, the interim ones, and the newest one. */
export async function listMarks(place: PartitionPlace, onDamage: (message: string) => void): Promise<readonly Mark[]> {
  const marks: Mark[] = [];
  for await (const { key } of place.store.list(folderOf(place))) {
    const mark = /\/(\d+|newest)\.json$/.test(key) ? await readMark(place, key, onDamage) : undefined;
    if (mark !== undefined) marks.push(mark);
  }
  return marks;
}

/** The positions of the kept marks: the log has a recorded gap behind each. */
export async function listGaps(place: PartitionPlace): Promise<readonly number[]> {
  const positions: number[] = [];
  for await (const { key } of place.store.list(folderOf(place))) {
    const name = /^(\d+)\.json$/.exec(key.slice(folderOf(place).length));
    if (name !== null) positions.push(Number(name[1]));
  }
  return positions;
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

function interimKey(place: PartitionPlace, { position, untilMs }: Mark): string {
  return `${folderOf(place)}interim/${sortable(position)}/${sortable(Math.floor(untilMs))}.json`;
}

function newestKey(place: PartitionPlace): string {
  return `${folderOf(place)}newest.json`;
}
