/**
 * The segment files of a log: their names, their header blocks, and the index that the log keeps in memory. After its header, a segment
 * holds "frames", each of which stores one batch with checksums. The files of deleted segments are reused.
 */
import { crc32 } from 'node:zlib';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Disk } from '../../platform/disk.ts';
import { readUint53, writeUint53 } from './bytes.ts';
import { hex } from './frame.ts';

/** Size of the header block: one page, so writing frames never touches the sector of the header. */
export const SEGMENT_HEADER_BYTES = 4096;
/** Format of segments and frames. A file with a higher format is refused. */
export const LOG_FORMAT = 1;
/** Name of the prepared file that becomes the next segment. */
export const SPARE_NAME = 'spare';
/** A deleted segment's file that waits to be reused has its number and this ending. */
const SPARE_ENDING = '.spare';

const SEGMENT_MAGIC = 0x4753524d;
const NAME_PATTERN = /^(\d{8})\.log$/;
/** Bytes between two entries of the sparse index. */
const INDEX_STEP_BYTES = 64 * 1024;

/** The content of a segment's header block. */
export interface SegmentHeader {
  /** Increases by one per segment. It is also in the file name. */
  readonly number: number;
  readonly firstPosition: number;
  /** Every frame of the segment repeats it, which tells them from old frames in a reused file. */
  readonly salt: number;
  /**
   * Checksum of the last frame before this segment. The chain of frames crosses files, so a missing
   * file is detected.
   */
  readonly seedCrc: number;
  /** Number of truncations before the segment was created. */
  readonly epoch: number;
  /** Term of the last batch before this segment. */
  readonly previousTerm: number;
  /** Size of the file in bytes. */
  readonly segmentBytes: number;
}

/** Where a frame begins. */
export interface FramePlace {
  readonly position: number;
  readonly offset: number;
  readonly previousCrc: number;
}

/** A segment of an open log. */
export interface Segment extends SegmentHeader {
  readonly name: string;
  /** `firstPosition - 1` when the segment is empty. */
  lastPosition: number;
  /** Offset after the last frame. */
  endOffset: number;
  /** Offset after the last synced frame. Readers stop here. */
  flushedOffset: number;
  /**
   * A sparse index: the places of some frames in ascending order, beginning with the first frame.
   */
  readonly index: FramePlace[];
  /** The file was deleted or reused. Readers must close it. */
  isDeleted: boolean;
}

/** Returns the file name of a segment. */
export function segmentName(number: number): string {
  return `${String(number).padStart(8, '0')}.log`;
}

/** Returns the number of a segment by its file name; undefined for other files. */
export function segmentNumber(name: string): number | undefined {
  const match = NAME_PATTERN.exec(name);
  return match?.[1] === undefined ? undefined : Number(match[1]);
}

/** Returns the name that the file of a deleted segment gets until it becomes another one. No two have the same. */
export function spareName(segment: string): string {
  return segment.replace(/\.log$/, SPARE_ENDING);
}

/** Whether a file is to become a segment. */
export function isSpare(name: string): boolean {
  return name === SPARE_NAME || name.endsWith(SPARE_ENDING);
}

/** Returns a segment without frames. */
export function emptySegment(header: SegmentHeader): Segment {
  // With a spread, later segments get other hidden classes, and V8 compiles the code of the log anew.
  return {
    number: header.number,
    firstPosition: header.firstPosition,
    salt: header.salt,
    seedCrc: header.seedCrc,
    epoch: header.epoch,
    previousTerm: header.previousTerm,
    segmentBytes: header.segmentBytes,
    name: segmentName(header.number),
    lastPosition: header.firstPosition - 1,
    endOffset: SEGMENT_HEADER_BYTES,
    flushedOffset: SEGMENT_HEADER_BYTES,
    index: [],
    isDeleted: false,
  };
}

/** Updates the segment for a frame that was added at its end. */
export function addFrame(segment: Segment, place: FramePlace, frameBytes: number, lastPosition: number): void {
  const newest = segment.index.at(-1);
  if (!newest || place.offset - newest.offset >= INDEX_STEP_BYTES) segment.index.push(place);
  segment.endOffset = place.offset + frameBytes;
  segment.lastPosition = lastPosition;
}

/** Removes the frames after a position. `endOffset` is the end of the frame with that position. */
export function cutSegment(segment: Segment, position: number, endOffset: number): void {
  segment.lastPosition = position;
  segment.endOffset = endOffset;
  segment.flushedOffset = Math.min(segment.flushedOffset, endOffset);
  const stale = segment.index.findIndex((place) => place.position > position);
  if (stale >= 0) segment.index.splice(stale);
}

/** Returns the indexed frame nearest before a position, or the start of the segment. */
export function placeBefore(segment: Segment, position: number): FramePlace {
  let low = 0;
  let high = segment.index.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const place = segment.index[middle];
    if (place && place.position <= position) low = middle + 1;
    else high = middle;
  }
  return segment.index[low - 1] ?? { position: segment.firstPosition, offset: SEGMENT_HEADER_BYTES, previousCrc: segment.seedCrc };
}

/** Encodes the header block of a segment. */
export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
  block.writeUInt32LE(SEGMENT_MAGIC, 0);
  block.writeUInt32LE(LOG_FORMAT, 4);
  block.writeUInt32LE(header.number, 12);
  writeUint53(block, header.firstPosition, 16);
  block.writeUInt32LE(header.salt, 24);
  block.writeUInt32LE(header.seedCrc, 28);
  block.writeUInt32LE(header.epoch, 32);
  writeUint53(block, header.previousTerm, 40);
  writeUint53(block, header.segmentBytes, 48);
  block.writeUInt32LE(blockCrc(block), 8);
  return block;
}

/** Why a header block is not valid here. */
export interface SegmentFault extends Problem {
  /** Offset in the block. */
  readonly offset: number;
  readonly expected: string;
  readonly found: string;
  /** The block is valid, but a newer version of the broker wrote it. */
  readonly isNewerFormat: boolean;
}

/** Describes a difference in a header block. */
export function segmentFault(offset: number, expected: string, found: string, isNewerFormat = false): SegmentFault {
  return { problem: `expected ${expected}, but found ${found}`, offset, expected, found, isNewerFormat };
}

/** Reads a header block. `number` is the one in the file name, if there is one. */
export function decodeSegmentHeader(block: Buffer, number: number | undefined): SegmentHeader | SegmentFault {
  if (block.length < SEGMENT_HEADER_BYTES) return segmentFault(0, `${SEGMENT_HEADER_BYTES} bytes of segment header`, `${block.length}`);
  const magic = block.readUInt32LE(0);
  if (magic !== SEGMENT_MAGIC) return segmentFault(0, `segment mark ${hex(SEGMENT_MAGIC)}`, hex(magic));
  const crc = block.readUInt32LE(8);
  const actual = blockCrc(block);
  if (crc !== actual) return segmentFault(8, `segment header checksum ${hex(actual)}`, hex(crc));
  const format = block.readUInt32LE(4);
  if (format > LOG_FORMAT) return segmentFault(4, `log format up to ${LOG_FORMAT}`, `format ${format}`, true);
  const found = block.readUInt32LE(12);
  if (number !== undefined && found !== number) return segmentFault(12, `segment number ${number}`, `segment number ${found}`);
  return {
    number: found,
    firstPosition: readUint53(block, 16),
    salt: block.readUInt32LE(24),
    seedCrc: block.readUInt32LE(28),
    epoch: block.readUInt32LE(32),
    previousTerm: readUint53(block, 40),
    segmentBytes: readUint53(block, 48),
  };
}

/** Reads the header block of a segment file. */
export function readSegmentHeader(disk: Disk, directory: string, name: string): SegmentHeader | SegmentFault {
  const file = disk.open(`${directory}/${name}`, 'read');
  try {
    const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
    return decodeSegmentHeader(block.subarray(0, file.readAt(block, 0)), segmentNumber(name));
  } finally {
    file.close();
  }
}

/**
 * Returns the first number that no segment ever had. The content of spare files counts too: a
 * crash may have lost their names as segments and kept their frames. A new segment with the same number
 * would contain these old frames until its header is written.
 */
export function nextSegmentNumber(disk: Disk, directory: string): number {
  const names = disk.list(directory);
  const spares = names.filter(isSpare).map((name) => readSegmentHeader(disk, directory, name));
  const numbers = spares.map((header) => (isProblem(header) ? 0 : header.number));
  return Math.max(0, ...numbers, ...names.map((name) => segmentNumber(name) ?? 0)) + 1;
}

/** Calculates the checksum of the block without the four bytes of the checksum itself. */
function blockCrc(block: Buffer): number {
  return crc32(block.subarray(12, SEGMENT_HEADER_BYTES), crc32(block.subarray(0, 8)));
}
