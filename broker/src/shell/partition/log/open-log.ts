/**
 * Opens a log folder: it creates a new log, or finds the end of the existing one. It removes an
 * unfinished write and refuses damage.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { diskErrorCode } from '../../platform/disk.ts';
import type { Platform } from '../../platform/platform.ts';
import { SEGMENT_BYTES_DEFAULT } from './disk-budget.ts';
import { FRAME_HEADER_BYTES } from './frame.ts';
import { Log } from './log.ts';
import { encodeLogMeta, META_NAME } from './log-meta.ts';
import { createMetaSlots, type MetaSlots, openMetaSlots } from './meta-slots.ts';
import { diskFailure, type LogProblem, refused } from './problem.ts';
import { type LogScan, scanLog } from './scan.ts';
import { emptySegment, nextSegmentNumber, type Segment } from './segment.ts';
import { SegmentFiles } from './segment-files.ts';
import { type SyncMode, SyncPlace } from './sync-place.ts';

/** Smallest and largest ordinary segment file, in bytes. */
export const SEGMENT_BYTES_MIN = 8 * 1024;
export const SEGMENT_BYTES_MAX = 2 ** 30;

/**
 * Largest first segment of a new log, in bytes. Segment files are filled with zeros in advance, and a start should not wait long for that.
 */
const FIRST_SEGMENT_BYTES_MAX = 4 * 1024 * 1024;

/** How to open a log. */
export interface LogOptions {
  /**
   * The folder of this log alone. It is created if it is missing. The caller holds the lock against
   * a second owner.
   */
  readonly directory: string;
  /**
   * Size of new segment files in bytes, from {@link SEGMENT_BYTES_MIN} to {@link
   * SEGMENT_BYTES_MAX}; default {@link SEGMENT_BYTES_DEFAULT}.
   */
  readonly segmentBytes?: number;
  /** The first position of a new log; default 1. */
  readonly firstPosition?: number;
  /** Term of the position before a new log; default 0. */
  readonly previousTerm?: number;
  /** Default `background`. */
  readonly sync?: SyncMode;
  /**
   * Whether all work of the thread waits for the syncs of this log anyway. A sync may then block the thread, and the writer must let the
   * event loop turn between two syncs. Default: the thread has other work.
   */
  readonly isOnlyPartition?: (() => boolean) | undefined;
}

/**
 * An open log, its terms, and the incomplete write that was removed from its end; or why it cannot
 * be opened, and then nothing was changed.
 */
export type OpenedLog = { readonly log: Log; readonly torn: LogScan['torn']; readonly terms: LogScan['terms'] } | LogProblem;

/** Opens a log. It reads the whole log once: about 1 s per GiB. */
export async function openLog(platform: Platform, options: LogOptions): Promise<OpenedLog> {
  const { disk } = platform;
  const { directory, firstPosition = 1, segmentBytes = SEGMENT_BYTES_DEFAULT } = options;
  if (!(segmentBytes >= SEGMENT_BYTES_MIN && segmentBytes <= SEGMENT_BYTES_MAX)) {
    return refused(`segmentBytes is ${segmentBytes}: use a value from ${SEGMENT_BYTES_MIN} to ${SEGMENT_BYTES_MAX}`);
  }
  let found = await scanLog(disk, directory);
  try {
    if (found === undefined) {
      disk.makeDirectory(directory);
      const meta = { flushedPosition: firstPosition - 1, firstPosition, epoch: 0, cutPosition: firstPosition - 1 };
      await createMetaSlots(disk, directory, META_NAME, encodeLogMeta(meta));
      found = await scanLog(disk, directory);
      if (found === undefined) throw new Error('the new files are missing');
    }
    if (isProblem(found)) return found;
    const term = options.previousTerm ?? 0;
    const isNew = found.segments.length === 0 && found.lastTerm === 0;
    const scan = isNew ? { ...found, lastTerm: term, terms: [{ index: found.lastPosition, term }] } : found;
    const slots = await openMetaSlots(disk, `${directory}/${META_NAME}`, scan.slots);
    const opened = await resume(platform, options, segmentBytes, scan, slots).catch((error: unknown) => openFailure(directory, error));
    if (isProblem(opened)) slots.close();
    return opened;
  } catch (error) {
    return openFailure(directory, error);
  }
}

function openFailure(directory: string, error: unknown): LogProblem {
  const failure = diskFailure(`open the log in ${directory}`, error);
  return diskErrorCode(error) === 'ENOSPC' ? { ...failure, kind: 'disk-full' } : failure;
}

/**
 * Makes the valid part durable, removes files that no longer belong to the log, and opens the log
 * for writing.
 */
async function resume(platform: Platform, options: LogOptions, segmentBytes: number, scan: LogScan, slots: MetaSlots): Promise<OpenedLog> {
  const { disk } = platform;
  const { directory } = options;
  let nextNumber = nextSegmentNumber(disk, directory);
  const segments = [...scan.segments];
  if (segments.length === 0) {
    const first = await createFirstSegment(platform, directory, segmentBytes, nextNumber++, scan);
    if (isProblem(first)) return first;
    segments.push(first);
  }
  const files = new SegmentFiles(disk, directory, segmentBytes);
  files.retire(scan.leftovers);
  await disk.syncDirectory(directory);
  await syncSegments(platform, directory, segments, scan.meta.flushedPosition);
  const active = segments.at(-1);
  if (!active) throw new Error('the log has no segment');
  const activeFile = disk.open(`${directory}/${active.name}`, 'write');
  activeFile.writeAt(Buffer.alloc(Math.max(0, Math.min(FRAME_HEADER_BYTES, active.segmentBytes - active.endOffset))), active.endOffset);
  await activeFile.sync();
  const meta = { ...scan.meta, flushedPosition: scan.lastPosition };
  slots.write(encodeLogMeta(meta));
  const syncs = new SyncPlace(platform.clock, options.sync ?? 'background', options.isOnlyPartition);
  const state = { platform, directory, segmentBytes, syncs, files, slots, meta, segments, activeFile };
  const log = new Log({ ...state, lastCrc: scan.lastCrc, lastTerm: scan.lastTerm, nextNumber });
  return { log, torn: scan.torn, terms: scan.terms };
}

/** Creates the first segment of a log that has none. Its name is not durable yet. */
async function createFirstSegment(
  platform: Platform,
  directory: string,
  bytesMax: number,
  number: number,
  scan: LogScan,
): Promise<Segment | LogProblem> {
  const segmentBytes = Math.min(bytesMax, FIRST_SEGMENT_BYTES_MAX);
  const files = new SegmentFiles(platform.disk, directory, segmentBytes);
  files.prepare();
  await files.settled();
  const header = {
    number,
    firstPosition: scan.lastPosition + 1,
    salt: platform.random.uint32(),
    seedCrc: scan.lastCrc,
    epoch: scan.meta.epoch,
    previousTerm: scan.lastTerm,
    segmentBytes,
  };
  const file = files.begin(header);
  if (isProblem(file)) return file;
  await file.sync();
  file.close();
  return emptySegment(header);
}

/**
 * Syncs frames that a killed process has left in the page cache only. From now on they count as
 * durable.
 */
async function syncSegments(platform: Platform, directory: string, segments: readonly Segment[], flushedPosition: number): Promise<void> {
  for (const segment of segments) {
    if (segment.lastPosition > flushedPosition) {
      const file = platform.disk.open(`${directory}/${segment.name}`, 'write');
      await file.sync();
      file.close();
    }
    segment.flushedOffset = segment.endOffset;
  }
}
