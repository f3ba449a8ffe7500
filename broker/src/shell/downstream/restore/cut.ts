/**
 * Computes a consistent cut for a restore: the position at which each partition's log is ended. Time stamps alone do not do: clocks differ,
 * so a partition could keep a command that its sender, once restored, has never sent, and an instance would wait for ever.
 *
 * Each log has notes of causes: the positions in other partitions' logs that have led to the commands that follow. Each partition begins
 * with its last command at the wanted time, and goes back while it has a command whose cause lies beyond the sender's cut. Commands that
 * are in transit at the cut are no problem, because senders repeat them. A base is a full backup, on top of which the log is replayed.
 */
import { withCauses } from '../../../core/engine/state/timeline.ts';
import { BatchReader } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord, Cause } from '../../../core/protocol/record.ts';
import { eventNumberOf } from '../../../core/protocol/record-codec.ts';
import type { LogBatch } from '../../partition/log/batch.ts';
import { type Advance, EMPTY_BASE, type PartitionSource, RestoreError, type RestoreSource, type SourceBase, timeText } from './source.ts';
import { appendedBatches } from './source-log.ts';

/** The newest notes of causes that are kept of a partition. To go back further, its log is read again. */
const NOTES_MAX = 20_000;

/** Where the past of a partition ends, and how its state there is built. */
export interface PartitionCut {
  readonly source: PartitionSource;
  /** The base with which the replay begins. */
  readonly base: SourceBase;
  /** The commands up to here have happened, with all their events. */
  readonly position: number;
  /** The commands after {@link position} up to here have no events yet. They are kept, and processed after the restore. */
  readonly keptPosition: number;
  /** No command that has happened is newer. Milliseconds since 1970. */
  readonly timeMs: number;
  /** The highest Raft term that was seen. */
  readonly term: number;
}

/** A note of causes: a record TIMELINE NOTE_CAUSES. */
interface Note {
  readonly position: number;
  readonly timeMs: number;
  readonly causes: readonly Cause[];
  /** The command in front of it. */
  readonly before: Pick<Section, 'limit' | 'timeMs'>;
}

/** The part of a log behind a base, up to a limit. */
interface Section {
  readonly source: PartitionSource;
  readonly base: SourceBase;
  /** The last command within the limit, and its time. */
  limit: number;
  timeMs: number;
  /** The log has all events of the commands up to here. */
  settled: number;
  term: number;
  notes: Note[];
  /** The causes of all that is before the notes, and the position and time up to which that goes. */
  earlier: { readonly causes: readonly number[]; readonly position: number; readonly timeMs: number };
}

/** `advanceOf` is called whenever the log of a partition is read. Rejects with a {@link RestoreError} if there is no cut. */
export async function computeCut(
  source: Pick<RestoreSource, 'partitions' | 'deletion' | 'toMs' | 'earliestMs' | 'keepsUnprocessed'>,
  advanceOf: (partitionId: number) => Advance,
  notesMax = NOTES_MAX,
): Promise<readonly PartitionCut[]> {
  const read = (partition: PartitionSource, limit: number, base: SourceBase): Promise<Section> =>
    readSection(partition, base, { position: limit, timeMs: source.toMs ?? Infinity, notesMax }, advanceOf(partition.partitionId));
  const sections: Section[] = [];
  for (const partition of source.partitions) {
    const base = partition.bases.findLast(({ timeMs }) => timeMs <= (source.toMs ?? Infinity));
    if (base === undefined) throw new RestoreError(`partition ${partition.partitionId} has no base before that time: choose a later --to`);
    sections.push(await read(partition, Infinity, base));
  }
  const missingOf = (causes: readonly Cause[]): Cause | undefined =>
    causes.find(
      ({ partitionId, position }) => position > Math.max(positionOf(sections[partitionId - 1]), deletedUpTo(source.deletion, partitionId)),
    );
  // Each round lowers a limit or takes an older base, so it ends.
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const [index, section] of sections.entries()) {
      const { earlier, notes, base } = section;
      const early = missingOf(causesOf(earlier.causes));
      const note = notes.find(({ causes }) => missingOf(causes) !== undefined);
      const missing = early ?? missingOf(note?.causes ?? []);
      if (missing === undefined) continue;
      hasChanged = true;
      if (early === undefined && note !== undefined) {
        if (note.timeMs < source.earliestMs) throw noCut(section, missing, note.timeMs);
        Object.assign(section, note.before, { notes: notes.slice(0, notes.indexOf(note)) });
      } else if (missingOf(causesOf(base.causes)) === undefined) {
        if (earlier.timeMs < source.earliestMs) throw noCut(section, missing, earlier.timeMs);
        sections[index] = await read(section.source, earlier.position - 1, base);
      } else {
        const older = section.source.bases[section.source.bases.indexOf(base) - 1];
        if (older === undefined) throw noCut(section, missing, undefined);
        sections[index] = await read(section.source, section.limit, older);
      }
    }
  }
  return sections.map((section) => {
    const { base, limit, timeMs, term } = section;
    const position = positionOf(section);
    return { source: section.source, base, position, keptPosition: source.keepsUnprocessed ? limit : position, timeMs, term };
  });
}

/** Up to this position, the log with this partition id belongs to a deleted partition; 0 if there was none. */
export function deletedUpTo(deletion: RestoreSource['deletion'], partitionId: number): number {
  return deletion !== undefined && partitionId > deletion.partitionCount ? deletion.lastPosition : 0;
}

function positionOf(section: Section | undefined): number {
  return section === undefined ? EMPTY_BASE.position : Math.min(section.limit, section.settled);
}

function causesOf(positions: readonly number[]): readonly Cause[] {
  return positions.map((position, index) => ({ partitionId: index + 1, position }));
}

/** `timeMs`: when the partition got the command; undefined if that is before its oldest base. */
function noCut({ source }: Section, { partitionId, position }: Cause, timeMs: number | undefined): RestoreError {
  const remedy =
    timeMs === undefined
      ? 'choose a later --to, or use copies that were taken while all brokers were stopped'
      : `the last consistent point is much earlier; restore it with --to ${timeText(timeMs - 1)}`;
  return new RestoreError(
    `the partitions do not fit together: partition ${source.partitionId} depends on position ${position} of partition ${partitionId}, which cannot be restored: ${remedy}`,
  );
}

interface Limit {
  readonly position: number;
  readonly timeMs: number;
  readonly notesMax: number;
}

async function readSection(source: PartitionSource, base: SourceBase, limit: Limit, advance: Advance): Promise<Section> {
  const { position, causes, timeMs } = base;
  const section: Section = {
    source,
    base,
    limit: position,
    timeMs,
    settled: position,
    term: source.term ?? 0,
    notes: [],
    earlier: { causes, position, timeMs },
  };
  let isOver = false;
  // One batch is read even if the base is at the end of the log, for its term.
  const range = { position: Math.min(position + 1, source.lastPosition), endPosition: source.lastPosition };
  const tracked = { ...source, read: (from: number) => withTerms(source.read(from), section) };
  for await (const batches of appendedBatches(tracked, range, advance)) {
    for (const record of batches.flatMap(landmarksOf)) {
      if (record.recordType !== 'COMMAND') addEvent(section, record);
      else if (record.position > position) {
        isOver ||= record.position > limit.position || (record.timestampMs > limit.timeMs && record.position > (source.resetPosition ?? 0));
        if (!isOver) addCommand(section, record, limit.notesMax);
      }
    }
    if (isOver && section.settled >= section.limit) break;
  }
  return section;
}

async function* withTerms(batches: ReturnType<PartitionSource['read']>, section: Section): AsyncIterable<LogBatch> {
  for await (const batch of batches) {
    section.term = Math.max(section.term, batch.term);
    yield batch;
  }
}

function addEvent(section: Section, { sourcePosition, timestampMs }: AnyRecord): void {
  section.settled = Math.max(section.settled, sourcePosition);
  // Events give the time too, because a base from a copied data folder has none.
  if (sourcePosition <= section.limit) section.timeMs = Math.max(section.timeMs, timestampMs);
}

function addCommand(section: Section, command: AnyRecord, notesMax: number): void {
  const { position, timestampMs: timeMs } = command;
  const before = { limit: section.limit, timeMs: section.timeMs };
  section.limit = position;
  section.timeMs = timeMs;
  if (command.valueType !== 'TIMELINE' || command.value.causes.length === 0) return;
  if (section.notes.push({ position, timeMs, causes: command.value.causes, before }) < 2 * notesMax) return;
  for (const note of section.notes.splice(0, notesMax))
    section.earlier = { ...note, causes: withCauses(section.earlier.causes, note.causes) };
}

/** The commands and rejections of a batch, and its last event. Events are in the order of their commands, so that one tells about all. */
function landmarksOf({ body }: LogBatch): readonly AnyRecord[] {
  const records: AnyRecord[] = [];
  let lastEvent = -1;
  const reader = new BatchReader(body);
  for (let start = 0; reader.next(); start = reader.end) {
    if (eventNumberOf(body, reader.start) >= 0) lastEvent = start;
    else records.push(reader.record());
  }
  const events = new BatchReader(body, lastEvent);
  if (lastEvent >= 0 && events.next()) records.push(events.record());
  return records;
}
