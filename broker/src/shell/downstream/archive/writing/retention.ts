/**
 * Deletes the bases (full backups) and log chunks of the archive that no promised restore needs. Two things are promised: any time within
 * `keepLogMs`, and the time of each base within `keepBasesMs`. Both count back from the newest time that all partitions can be restored to,
 * not from the clock: while one partition is not archived, the others delete nothing more. Only time that the leaders have seen pass
 * counts, so a clock that jumps expires nothing.
 *
 * Timelines other than the cluster's own (its histories before a restore, for example) are deleted when they have not grown for as long.
 */
import { type Base, basesFolder, completeBases, listBases, manifestKey, timeOfBase } from '../format/bases.ts';
import { listChunks } from '../format/log-chunks.ts';
import { getMark, keptMarkKey, listMarks } from '../format/marks.ts';
import { getRetentionNotes, putRetentionNotes, type RetentionNotes } from '../format/retention-notes.ts';
import { listPartitions, listTimelines, type PartitionPlace, partitionFolder, timelineFolder } from '../format/timelines.ts';
import type { ArchiveStore } from '../stores/archive-store.ts';
import type { ArchiveSettings } from './archiver-parts.ts';
import { timeBefore, withMoment } from './passed-time.ts';

/**
 * Extra log that is kept around a promised time, because the brokers' clocks differ and partitions are restored together. In milliseconds.
 */
const MARGIN_MS = 60_000;
/** Bases of different partitions within this time form one backup: each keeps its log up to the last of them. In milliseconds. */
const ROUND_MS = 3_600_000;
/** Parts without a manifest may belong to a base that is still written, for so many milliseconds. */
const UNFINISHED_MS_MAX = 86_400_000;
/** Keys that are collected for one deletion. */
const KEYS_MAX = 1_000;

type Keep = Pick<ArchiveSettings, 'keepLogMs' | 'keepBasesMs'>;

/** What a leader knows at a run of the retention. */
export interface RetentionRun {
  readonly partitionCount: number;
  /** Since its last run, by the monotonic clock; 0 at its first. In milliseconds. */
  readonly passedMs: number;
}

/** An old base, with the time up to which its log is kept. */
interface OldBase {
  readonly base: Base;
  readonly untilMs: number;
}

const ignore = (): void => undefined;

/** Applies the retention to one partition. Partition 1 also deletes other timelines and partitions that have ended long ago. */
export async function applyRetention(place: PartitionPlace, { partitionCount, passedMs }: RetentionRun, keep: Keep): Promise<void> {
  const places = Array.from({ length: partitionCount }, (_, index) => ({ ...place, partitionId: index + 1 }));
  let newestMs = Number.POSITIVE_INFINITY;
  for (const other of places) newestMs = Math.min(newestMs, (await getMark(other))?.restorableMs ?? 0);
  if (newestMs === 0) return;
  const keepMs = Math.max(keep.keepLogMs, keep.keepBasesMs);
  const before = await getRetentionNotes(place, ignore);
  const moments = withMoment(before?.moments ?? [], newestMs, passedMs, keepMs);
  const totalMs = moments.at(-1)?.passedMs ?? 0;
  const bases = await completeBases(place, ignore);
  const horizonMs = timeBefore(moments, keep.keepLogMs) - MARGIN_MS;
  const oldestWithLog = bases.findLastIndex(({ timeMs }) => timeMs <= horizonMs);
  const recent = bases.slice(Math.max(0, oldestWithLog));
  const firstPosition = oldestWithLog < 0 ? 0 : Math.min(...recent.map(({ firstLogPosition }) => firstLogPosition));
  const notes: RetentionNotes = {
    moments,
    ended: place.partitionId === 1 ? await endsOfOthers(place, before?.ended ?? {}, totalMs) : {},
    deletedBefore: Math.max(before?.deletedBefore ?? 0, firstPosition),
    notedFrom: before?.notedFrom ?? bases.at(-1)?.firstLogPosition,
  };
  // The notes are written before any deletion, so that one that fails halfway leaves no hole that looks like a loss.
  await putRetentionNotes(place, notes);
  for (const [timeline, end] of Object.entries(notes.ended))
    if (totalMs - end.passedMs >= keepMs) await deleteFolder(place.store, timelineFolder(timeline));
  if (place.partitionId === 1) await deleteRemovedPartitions(place, partitionCount, timeBefore(moments, keepMs));
  if (oldestWithLog < 0) return;
  const times: number[] = [];
  for (const other of places) times.push(...(await listBases(other, ignore)).map(({ timeMs }) => timeMs));
  const old = bases
    .slice(0, oldestWithLog)
    .map((base) => ({ base, untilMs: Math.max(base.timeMs, ...times.filter((timeMs) => timeMs <= base.timeMs + ROUND_MS)) + MARGIN_MS }))
    .filter(({ untilMs }) => untilMs >= timeBefore(moments, keep.keepBasesMs));
  const kept = new Set([...recent, ...old.map(({ base }) => base)].map(({ id }) => id));
  const expired = new Set(bases.map(({ id }) => id).filter((id) => !kept.has(id)));
  await deleteBases(place, expired, (id) => !kept.has(id) && timeOfBase(id) < Math.min(horizonMs, newestMs - UNFINISHED_MS_MAX));
  await deleteLog(place, old, firstPosition);
}

/** Manifests go first, so a base is never listed without its parts. */
async function deleteBases(place: PartitionPlace, expired: ReadonlySet<string>, isLeftOver: (id: string) => boolean): Promise<void> {
  const leftOver = (await place.store.folders(basesFolder(place))).filter(isLeftOver);
  for (const id of new Set([...expired, ...leftOver])) {
    await place.store.delete([manifestKey(place, id)]);
    await deleteFolder(place.store, `${basesFolder(place)}${id}/`);
  }
}

/** Deletes the chunks before `firstPosition` that no old base needs. */
async function deleteLog(place: PartitionPlace, old: readonly OldBase[], firstPosition: number): Promise<void> {
  let incomplete = old;
  const keptEnds = new Set<number>();
  const keys: string[] = [];
  for await (const { key, lastPosition, untilMs } of listChunks(place)) {
    if (lastPosition >= firstPosition) break;
    if (incomplete.some(({ base }) => lastPosition >= base.firstLogPosition)) keptEnds.add(lastPosition);
    else if (keys.push(key) === KEYS_MAX) await place.store.delete(keys.splice(0));
    incomplete = incomplete.filter((one) => untilMs < one.untilMs || lastPosition < one.base.lastLogPosition);
  }
  const marks = (await listMarks(place, ignore)).filter(({ position }) => position < firstPosition && !keptEnds.has(position));
  await place.store.delete([...keys, ...marks.map((mark) => keptMarkKey(place, mark))]);
}

/** Records where each other timeline ends. Its age counts from when the retention first saw that end, however long ago the end was. */
async function endsOfOthers(
  { store, timeline: own }: PartitionPlace,
  known: RetentionNotes['ended'],
  passedMs: number,
): Promise<RetentionNotes['ended']> {
  const ended: Record<string, RetentionNotes['ended'][string]> = {};
  for (const timeline of (await listTimelines(store)).filter((other) => other !== own)) {
    let untilMs = 0;
    for (const place of await listPartitions(store, timeline)) untilMs = Math.max(untilMs, (await getMark(place))?.untilMs ?? 0);
    const end = known[timeline];
    // A timeline without a mark (the document that says how far its log reaches) may be about to begin.
    if (untilMs > 0) ended[timeline] = end?.untilMs === untilMs ? end : { untilMs, passedMs };
  }
  return ended;
}

async function deleteRemovedPartitions({ store, timeline }: PartitionPlace, partitionCount: number, beforeMs: number): Promise<void> {
  for (const place of (await listPartitions(store, timeline)).filter(({ partitionId }) => partitionId > partitionCount)) {
    const endMs = (await getMark(place))?.untilMs ?? 0;
    if (endMs > 0 && endMs < beforeMs) await deleteFolder(store, partitionFolder(place));
  }
}

async function deleteFolder(store: ArchiveStore, folder: string): Promise<void> {
  const keys: string[] = [];
  for await (const { key } of store.list(folder)) if (keys.push(key) === KEYS_MAX) await store.delete(keys.splice(0));
  await store.delete(keys);
}
