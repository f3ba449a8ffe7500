/**
 * Reads a whole log folder, finds the end of the log, and detects damage. It changes nothing.
 *
 * Segment files hold "frames", one per batch, and each frame repeats the checksum of the one before. The scan follows this chain until it
 * breaks. A break after the flushed (synced) position is an unfinished write, and one before it is damage. An "epoch" counts truncations.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { TermStart } from '../../../core/raft/types.ts';
import type { Disk, DiskFile } from '../../platform/disk.ts';
import { turn } from '../../platform/event-loop.ts';
import { type Frame, type FrameFault, type FrameHeader, frameFault } from './frame.ts';
import { FrameCursor } from './frame-cursor.ts';
import { decodeLogMeta, type LogMeta, META_NAME } from './log-meta.ts';
import { readMetaSlots, type SoundMetaSlots } from './meta-slots.ts';
import { corruption, diskFailure, type LogDamage, type LogProblem } from './problem.ts';
import {
  addFrame,
  emptySegment,
  readSegmentHeader,
  SEGMENT_HEADER_BYTES,
  type Segment,
  type SegmentFault,
  type SegmentHeader,
  segmentFault,
  segmentName,
  segmentNumber,
} from './segment.ts';

/** Bytes read with one call. */
const SCAN_WINDOW_BYTES = 1 << 20;
/** Bytes verified before other work gets a turn: about 4 ms. */
const PIECE_BYTES = 4 << 20;

/** A log folder without damage. */
export interface LogScan {
  readonly meta: LogMeta;
  readonly slots: SoundMetaSlots;
  /** The valid segments in order, up to the end of the log. */
  readonly segments: readonly Segment[];
  /** Files that no longer belong to the log: deleted, truncated or never completed segments. */
  readonly leftovers: readonly string[];
  /** The `previousCrc` of the next frame. */
  readonly lastCrc: number;
  readonly lastTerm: number;
  /** Where the terms begin, in order. The first one is for the position before the log. */
  readonly terms: readonly TermStart[];
  readonly lastPosition: number;
  /** The newest flushed position that the meta record or a frame names. */
  readonly flushedPosition: number;
  /**
   * An unfinished write after the last valid frame; null when there is none. The next append
   * overwrites it.
   */
  readonly torn: LogDamage | null;
}

/** The result of a scan; undefined when the folder has no log yet. */
export type LogScanResult = LogScan | LogProblem | undefined;

/** Receives every valid frame of a scan in order. It may keep them. */
export type FrameVisitor = (frame: Frame, segment: Segment, offset: number) => void;

/** Scans a log folder. It reads every byte of the log once: about 1 s per GiB. */
export async function scanLog(disk: Disk, directory: string, visit?: FrameVisitor): Promise<LogScanResult> {
  try {
    const numbers = disk.list(directory).flatMap((name) => segmentNumber(name) ?? []);
    if (disk.fileSize(`${directory}/${META_NAME}`) === null) {
      return numbers.length === 0 ? undefined : metaProblem(`a meta file beside ${numbers.length} segments`, 'none');
    }
    const slots = readMetaSlots(disk, `${directory}/${META_NAME}`);
    const { payload } = slots;
    if (payload === undefined) return metaProblem('a valid slot in the meta file', 'both damaged');
    const meta = decodeLogMeta(payload);
    if (meta === undefined) return { kind: 'version', problem: `a newer version of the broker wrote the log in ${directory}` };
    const window = Buffer.allocUnsafeSlow(SCAN_WINDOW_BYTES);
    return await scanSegments({ disk, directory, visit, window, meta, slots: { ...slots, payload } }, numbers);
  } catch (error) {
    return diskFailure(`read the log in ${directory}`, error);
  }
}

interface ScanContext {
  readonly disk: Disk;
  readonly directory: string;
  readonly visit: FrameVisitor | undefined;
  /** Memory for the bytes that nobody keeps. New memory for each read would take longer than the read. */
  readonly window: Buffer;
  readonly meta: LogMeta;
  readonly slots: SoundMetaSlots;
}

/** The state of the walk along the chain of frames. */
interface Walk {
  nextPosition: number;
  crc: number;
  term: number;
  flushedPosition: number;
  terms: TermStart[];
}

/** Where and why the walk stopped. */
type WalkEnd = LogDamage & { readonly blank: boolean };

async function scanSegments(context: ScanContext, numbers: readonly number[]): Promise<LogScanResult> {
  const { disk, directory, meta } = context;
  const headers = numbers.map((number) => readSegmentHeader(disk, directory, segmentName(number)));
  for (const header of headers) {
    if (isProblem(header) && header.isNewerFormat)
      return { kind: 'version', problem: `a newer version of the broker wrote the log: ${header.problem}` };
  }
  const start = firstSegment(headers, meta);
  const { firstPosition } = meta;
  const walk: Walk = {
    nextPosition: firstPosition,
    crc: 0,
    term: 0,
    flushedPosition: meta.flushedPosition,
    terms: [{ index: firstPosition - 1, term: 0 }],
  };
  const segments: Segment[] = [];
  const end = await walkSegments(context, headers, numbers, start, walk, segments);
  const flushedPosition = await newestFlushedPosition(
    context,
    numbers.slice(Math.max(start, start + segments.length - 1)),
    segments.at(-1),
    walk,
  );
  const { blank, ...damage } = end;
  if (walk.nextPosition <= flushedPosition) return corruption(damage, flushedPosition);
  const kept = new Set(segments.map((segment) => segment.number));
  return {
    meta,
    slots: context.slots,
    segments,
    leftovers: numbers.filter((number) => !kept.has(number)).map(segmentName),
    lastCrc: walk.crc,
    lastTerm: walk.term,
    terms: walk.terms,
    lastPosition: walk.nextPosition - 1,
    flushedPosition,
    torn: blank ? null : damage,
  };
}

/** Follows the chain from segment to segment, and adds each segment of the log to `segments`. */
async function walkSegments(
  context: ScanContext,
  headers: readonly (SegmentHeader | SegmentFault)[],
  numbers: readonly number[],
  start: number,
  walk: Walk,
  segments: Segment[],
): Promise<WalkEnd> {
  let stopped: WalkEnd | undefined;
  for (let index = start; ; index++) {
    const header = headers[index];
    if (!header) break;
    const fault = isProblem(header) ? header : checkPlace(header, index === start ? undefined : walk, context.meta);
    if (fault !== undefined || isProblem(header)) {
      // This file does not continue the chain. It is the damaged one, unless the file before ends
      // too early.
      const before = segments.at(-1);
      const endsEarly = !isProblem(header) && header.number - 1 === before?.number && header.firstPosition > walk.nextPosition;
      if (stopped && (!stopped.blank || endsEarly)) break;
      const { offset, expected, found } = fault ?? missingSegment;
      return { segment: segmentName(numbers[index] ?? 0), offset, expected, found, position: walk.nextPosition, blank: false };
    }
    if (index === start) {
      const { firstPosition, seedCrc, previousTerm } = header;
      const terms = [{ index: firstPosition - 1, term: previousTerm }];
      Object.assign(walk, { nextPosition: firstPosition, crc: seedCrc, term: previousTerm, terms });
    }
    const segment = emptySegment(header);
    segments.push(segment);
    const { at, expected, found, blank } = await walkSegment(context, segment, walk);
    stopped = { segment: segment.name, offset: segment.endOffset + at, expected, found, position: walk.nextPosition, blank };
  }
  return stopped ?? { segment: segmentName(1), ...missingSegment, position: walk.nextPosition, blank: true };
}

const missingSegment = { offset: 0, expected: 'a segment file', found: 'none' };

/**
 * Walks the frames of one segment up to the last valid one. Returns why the next one is not valid.
 */
async function walkSegment(context: ScanContext, segment: Segment, walk: Walk): Promise<FrameFault> {
  const { disk, directory, visit, meta } = context;
  const file = disk.open(`${directory}/${segment.name}`, 'read');
  try {
    const sizeBytes = file.sizeBytes();
    const cursor = new FrameCursor(file, SEGMENT_HEADER_BYTES, visit === undefined ? context.window : undefined);
    for (let pieceEnd = 0; ;) {
      const offset = cursor.offset;
      if (offset >= pieceEnd) {
        await turn();
        pieceEnd = offset + PIECE_BYTES;
      }
      const expected = { firstPosition: walk.nextPosition, previousCrc: walk.crc, salt: segment.salt };
      const frame = cursor.next(expected, sizeBytes);
      if (isProblem(frame)) return frame;
      const { header } = frame;
      if (isTruncated(header.epoch, header.firstPosition, meta)) return frameFault(0, 'the end of the log', 'a truncated frame', true);
      addFrame(
        segment,
        { position: header.firstPosition, offset, previousCrc: header.previousCrc },
        header.frameBytes,
        header.lastPosition,
      );
      visit?.(frame, segment, offset);
      walk.nextPosition = header.lastPosition + 1;
      walk.crc = header.crc;
      if (header.term !== walk.term) walk.terms.push({ index: header.firstPosition, term: header.term });
      walk.term = header.term;
      walk.flushedPosition = Math.max(walk.flushedPosition, header.flushedPosition);
    }
  } finally {
    file.close();
  }
}

/**
 * Searches the bytes after the end of the chain for valid frames. Each names the flushed position
 * at the time of its writing, which may be newer than the one in the meta record. Frames of an
 * earlier epoch do not count, because a truncation has removed them.
 */
async function newestFlushedPosition(
  context: ScanContext,
  numbers: readonly number[],
  last: Segment | undefined,
  walk: Walk,
): Promise<number> {
  const { disk, directory, meta } = context;
  let newest = walk.flushedPosition;
  for (const number of numbers) {
    const header = readSegmentHeader(disk, directory, segmentName(number));
    if (isProblem(header)) continue;
    const file: DiskFile = disk.open(`${directory}/${segmentName(number)}`, 'read');
    try {
      const from = last?.number === number ? last.endOffset : SEGMENT_HEADER_BYTES;
      newest = Math.max(
        newest,
        await flushedPositionIn(file, from, context.window, (found) => found.salt === header.salt && found.epoch >= meta.epoch),
      );
    } finally {
      file.close();
    }
  }
  return newest;
}

/**
 * Returns the highest flushed position in the frames of a file that count; 0 without such frames.
 */
async function flushedPositionIn(file: DiskFile, from: number, window: Buffer, counts: (found: FrameHeader) => boolean): Promise<number> {
  const sizeBytes = file.sizeBytes();
  const cursor = new FrameCursor(file, from, window);
  let newest = 0;
  for (let pieceEnd = from; pieceEnd < sizeBytes;) {
    await turn();
    pieceEnd = Math.min(pieceEnd + PIECE_BYTES, sizeBytes);
    for (let found = cursor.search(pieceEnd); found; found = cursor.search(pieceEnd)) {
      if (counts(found)) newest = Math.max(newest, found.flushedPosition);
    }
  }
  return newest;
}

/**
 * Returns the index of the segment with the first position. Files before it belong to an unfinished
 * deletion.
 */
function firstSegment(headers: readonly (SegmentHeader | SegmentFault)[], meta: LogMeta): number {
  for (let index = headers.length - 1; index >= 0; index--) {
    const header = headers[index];
    if (header && !isProblem(header) && header.firstPosition <= meta.firstPosition && !isSegmentTruncated(header, meta)) {
      return index;
    }
  }
  return 0;
}

/** Verifies the place of a segment in the chain. `walk` is undefined for the first segment. */
function checkPlace(header: SegmentHeader, walk: Walk | undefined, meta: LogMeta): SegmentFault | undefined {
  if (isSegmentTruncated(header, meta)) return segmentFault(32, `epoch ${meta.epoch}`, `epoch ${header.epoch}`);
  const nextPosition = walk?.nextPosition ?? meta.firstPosition;
  const fits = walk ? header.firstPosition === nextPosition : header.firstPosition <= nextPosition;
  if (!fits) return segmentFault(16, `a segment that begins at position ${nextPosition}`, `position ${header.firstPosition}`);
  if (walk && header.seedCrc !== walk.crc) return segmentFault(28, `link ${walk.crc} to the segment before`, `${header.seedCrc}`);
  return undefined;
}

/**
 * A truncation leaves the frames in the file. The meta record says which of them no longer count.
 */
function isTruncated(epoch: number, firstPosition: number, meta: LogMeta): boolean {
  return epoch < meta.epoch && firstPosition > meta.cutPosition;
}

/** A segment that begins right after the truncation is kept, because the log continues in it. */
function isSegmentTruncated(header: SegmentHeader, meta: LogMeta): boolean {
  return header.epoch < meta.epoch && header.firstPosition > meta.cutPosition + 1;
}

function metaProblem(expected: string, found: string): LogProblem {
  const damage = { segment: META_NAME, offset: 0, position: 0, expected, found };
  return { kind: 'corrupt', problem: `the log is damaged: expected ${expected}, but found ${found}. Nothing was changed on disk`, damage };
}
