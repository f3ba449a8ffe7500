/**
 * Works out which times can be restored from an archive (a cluster's continuous backup). It reads only listings and small documents.
 *
 * To restore a time, each partition needs a base (a full copy of its state) and the log chunks from there on. A mark is a document that
 * says up to which time the archived log is complete. A timeline is one unbroken history of the cluster: each restore begins a new one.
 */
import type { Deletion } from '../../../core/engine/state/partition-removal.ts';
import { type Base, basesFolder, completeBases } from './format/bases.ts';
import { type LogChunk, listChunks } from './format/log-chunks.ts';
import { listGaps, listMarks, type Mark } from './format/marks.ts';
import { getRetentionNotes } from './format/retention-notes.ts';
import { type ArchiveOwner, listPartitions, listTimelines, type PartitionPlace, readOwner } from './format/timelines.ts';
import { holesOf } from './holes.ts';
import type { ArchiveStore } from './stores/archive-store.ts';

/** A range of time that includes both ends, in milliseconds since 1970. */
export interface TimeRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A part of the log without a gap. */
export interface LogRun {
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** This part of the log is complete up to this time: no older command follows it. */
  readonly untilMs: number;
  /** By first position. They may overlap. */
  readonly chunks: readonly LogChunk[];
  /** The complete bases whose required log lies within this part, by position. Without a base, no time in it can be restored. */
  readonly bases: readonly Base[];
}

export interface PartitionCatalogue extends PartitionPlace {
  /** By position. */
  readonly runs: readonly LogRun[];
  /** An added partition did not exist before this time; 0 for the first partitions, and where it is not known. */
  readonly addedMs: number;
}

/** A part of a timeline in which no partition was deleted. */
export interface Period {
  /** The deletion of partitions with which the period begins. Undefined for the first period. */
  readonly deletion?: Deletion | undefined;
  /** All partitions that the cluster had, by id, also those of which the archive has nothing. */
  readonly partitions: readonly PartitionCatalogue[];
}

/** A timeline with its last period. */
export interface TimelineCatalogue extends Period {
  readonly timeline: string;
  /** All periods of the timeline, the oldest first. */
  readonly periods: readonly Period[];
  /** The times that all partitions can be restored to, the oldest first. */
  readonly ranges: readonly TimeRange[];
  /** Messages about damaged manifests and marks, and about incomplete bases. These are left out. */
  readonly damage: readonly string[];
  /** Messages about log that has vanished. */
  readonly holes: readonly string[];
}

export interface Catalogue {
  readonly owner: ArchiveOwner;
  /** Sorted by their newest restorable time, in ascending order. */
  readonly timelines: readonly TimelineCatalogue[];
}

/** Messages about chunks and parts of bases that were read and found damaged, by key. */
export type Damage = ReadonlyMap<string, string>;

/** Leaves out the damaged objects in `known`. Rejects with an `ArchiveError` if the store has no archive, or cannot be read. */
export async function readCatalogue(store: ArchiveStore, known?: Damage): Promise<Catalogue> {
  const ownerDamage: string[] = [];
  const owner = await readOwner(store, (message) => ownerDamage.push(message));
  const timelines: TimelineCatalogue[] = [];
  for (const timeline of await listTimelines(store)) timelines.push(await readTimeline(store, timeline, owner, [...ownerDamage], known));
  const newest = ({ ranges }: TimelineCatalogue): number => ranges.at(-1)?.untilMs ?? 0;
  return { owner, timelines: timelines.sort((left, right) => newest(left) - newest(right)) };
}

/** Whether any moment of a timeline can be restored. */
export async function isRestorable(store: ArchiveStore, timeline: string): Promise<boolean> {
  const owner = await readOwner(store, () => undefined);
  return (await readTimeline(store, timeline, owner, [])).ranges.length > 0;
}

/** The latest time up to `limitMs` that a timeline can be restored to; undefined if there is none. */
export function latestTime({ ranges }: TimelineCatalogue, limitMs: number): number | undefined {
  const range = ranges.findLast(({ fromMs }) => fromMs <= limitMs);
  return range && Math.min(range.untilMs, limitMs);
}

/** Joins chunks, which must be ordered by their first position, into stretches of log without a gap. */
export function runsOf(chunks: readonly LogChunk[], bases: readonly Base[], marks: readonly Mark[]): readonly LogRun[] {
  const runs: { firstPosition: number; lastPosition: number; untilMs: number; chunks: LogChunk[] }[] = [];
  for (const chunk of chunks) {
    const { firstPosition, lastPosition, untilMs } = chunk;
    const run = runs.at(-1);
    if (run === undefined || firstPosition > run.lastPosition + 1) runs.push({ firstPosition, lastPosition, untilMs, chunks: [chunk] });
    else {
      run.chunks.push(chunk);
      if (lastPosition > run.lastPosition) Object.assign(run, { lastPosition, untilMs });
    }
  }
  return runs.map((run) => ({
    ...run,
    untilMs: Math.max(run.untilMs, ...marks.filter(({ position }) => position === run.lastPosition).map(({ untilMs }) => untilMs)),
    bases: bases.filter((base) => base.firstLogPosition >= run.firstPosition && base.lastLogPosition <= run.lastPosition),
  }));
}

interface FoundLog {
  readonly runs: readonly LogRun[];
  /** The bases that stand for the empty state before the first record. A partition that was deleted and added again has several. */
  readonly origins: readonly Base[];
}

/** The number of partitions at a time, as a base or a mark of partition 1 has recorded it. */
type Count = Pick<Base, 'timeMs' | 'partitionCount' | 'deletion'>;

async function readTimeline(
  store: ArchiveStore,
  timeline: string,
  owner: ArchiveOwner,
  damage: string[],
  known: Damage = new Map(),
): Promise<TimelineCatalogue> {
  const onDamage = (message: string): void => void damage.push(message);
  const isSound = (keyStart: string): boolean => {
    const messages = [...known].flatMap(([key, message]) => (key.startsWith(keyStart) ? message : []));
    damage.push(...messages);
    return messages.length === 0;
  };
  const found = new Map<number, FoundLog>();
  const counts: Count[] = [];
  const holes: string[] = [];
  for (const place of await listPartitions(store, timeline)) {
    // The chunks come last: a broker may be writing, and marks and bases refer to them.
    const marks = await listMarks(place, onDamage);
    const bases = (await completeBases(place, onDamage)).filter(({ id }) => isSound(`${basesFolder(place)}${id}/`));
    const chunks: LogChunk[] = [];
    for await (const chunk of listChunks(place)) if (isSound(chunk.key)) chunks.push(chunk);
    const origins = bases.filter(({ reason }) => reason === 'origin');
    const runs = runsOf(chunks, bases, marks);
    found.set(place.partitionId, { runs, origins });
    holes.push(...holesOf(place, { runs, bases, gaps: await listGaps(place), notes: await getRetentionNotes(place, onDamage) }));
    // Partition 1 adds the others, so it knows of them first.
    if (place.partitionId === 1) counts.push(...bases, ...marks.flatMap(countsOf));
  }
  const deletions = [...new Map(counts.flatMap(({ deletion }) => (deletion ? [[deletion.timeMs, deletion] as const] : []))).values()];
  deletions.sort((left, right) => left.timeMs - right.timeMs);
  const periods = [undefined, ...deletions].map((deletion): Period => {
    const own = counts.filter((count) => count.deletion?.timeMs === deletion?.timeMs);
    const partitions = partitionsOf(logsSince(found, deletion), own, deletion?.partitionCount ?? owner.firstPartitionCount);
    return { deletion, partitions: partitions.map((partition) => ({ store, timeline, ...partition })) };
  });
  const ranges = periods.flatMap(({ deletion, partitions }, index) =>
    partitions.map(rangesOf).reduce(intersect, [{ fromMs: deletion?.timeMs ?? 0, untilMs: (deletions[index]?.timeMs ?? Infinity) - 1 }]),
  );
  return { timeline, ...(periods.at(-1) as Period), periods, ranges, damage, holes };
}

function countsOf({ partitionCount, untilMs, formerCount, deletion }: Mark): readonly Count[] {
  const known = [{ partitionCount, untilMs }, ...(formerCount === undefined ? [] : [formerCount])];
  return known.map((count) => ({ partitionCount: count.partitionCount, timeMs: count.untilMs, deletion }));
}

/** Leaves out the logs of the partitions that were deleted. */
function logsSince(found: ReadonlyMap<number, FoundLog>, deletion: Deletion | undefined): ReadonlyMap<number, FoundLog> {
  if (deletion === undefined) return found;
  const logs = [...found].flatMap(([id, log]) => {
    if (id <= deletion.partitionCount) return [[id, log] as const];
    const runs = log.runs.filter(({ firstPosition }) => firstPosition > deletion.lastPosition);
    const origins = log.origins.filter(({ firstLogPosition }) => firstLogPosition > deletion.lastPosition);
    return runs.length === 0 ? [] : [[id, { runs, origins }] as const];
  });
  return new Map(logs);
}

function partitionsOf(
  found: ReadonlyMap<number, FoundLog>,
  counts: readonly Count[],
  firstCount: number,
): readonly Omit<PartitionCatalogue, 'store' | 'timeline'>[] {
  const count = Math.max(firstCount, ...found.keys(), ...counts.map(({ partitionCount }) => partitionCount));
  return Array.from({ length: count }, (_, index) => {
    const partitionId = index + 1;
    const { runs = [], origins = [] } = found.get(partitionId) ?? {};
    const absent = counts.filter(({ partitionCount }) => partitionCount < partitionId).map(({ timeMs }) => timeMs + 1);
    return { partitionId, runs, addedMs: partitionId > firstCount ? Math.max(origins[0]?.timeMs ?? 0, ...absent) : 0 };
  });
}

function rangesOf({ runs, addedMs }: PartitionCatalogue): readonly TimeRange[] {
  const ranges = runs.map(({ bases, untilMs }) => ({ fromMs: Math.min(...bases.map(({ timeMs }) => timeMs)), untilMs }));
  if (addedMs > 0) ranges.push({ fromMs: 0, untilMs: addedMs - 1 });
  const joined: TimeRange[] = [];
  for (const range of ranges.filter(({ fromMs, untilMs }) => fromMs <= untilMs).sort((left, right) => left.fromMs - right.fromMs)) {
    const last = joined.at(-1);
    if (last === undefined || range.fromMs > last.untilMs + 1) joined.push(range);
    else joined[joined.length - 1] = { fromMs: last.fromMs, untilMs: Math.max(last.untilMs, range.untilMs) };
  }
  return joined;
}

function intersect(left: readonly TimeRange[], right: readonly TimeRange[]): readonly TimeRange[] {
  return left
    .flatMap((one) => right.map((other) => ({ fromMs: Math.max(one.fromMs, other.fromMs), untilMs: Math.min(one.untilMs, other.untilMs) })))
    .filter(({ fromMs, untilMs }) => fromMs <= untilMs);
}
