/**
 * The frame format: how a segment stores one batch. A frame is a header with checksums, the
 * entries, and a commit mark. The functions that read a frame say what is wrong with a damaged one.
 */
import { crc32 } from 'node:zlib';
import type { Problem } from '../../../core/protocol/problem.ts';
import { ENTRY_LENGTH_BYTES, type LogBatch, type LogEntry } from './batch.ts';
import { readUint53, writeUint53 } from './bytes.ts';

/** Size of a frame's header. The same number of zero bytes marks the end of the log. */
export const FRAME_HEADER_BYTES = 64;
/** Size of the commit mark after the body. */
const FRAME_TRAILER_BYTES = 8;
/** Frames begin at multiples of this offset, so a search for the next frame can skip bytes. */
export const FRAME_ALIGN_BYTES = 8;

/** The first four bytes of every frame. */
export const FRAME_MARK = Buffer.from('MRB1', 'latin1');

const FRAME_MAGIC = FRAME_MARK.readUInt32LE(0);
const COMMIT_MAGIC = 0x54494d43;

/**
 * The header of a frame. Its checksum covers the checksum of the body, so it identifies the whole
 * frame. Each frame repeats the checksum of the frame before: the frames form a chain.
 */
export interface FrameHeader {
  /** Checksum of the header. The next frame repeats it as `previousCrc`. */
  readonly crc: number;
  /** Header, body, padding and commit mark together. */
  readonly frameBytes: number;
  readonly bodyBytes: number;
  readonly recordCount: number;
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly term: number;
  /** The flushed position when the frame was written. Damage below it is never a torn write. */
  readonly flushedPosition: number;
  /**
   * A random number per use of a segment file. It tells current frames from frames of an earlier
   * use.
   */
  readonly salt: number;
  readonly previousCrc: number;
  /** Number of truncations before the frame was written. */
  readonly epoch: number;
}

/** A frame that passed all checks. `body` is a view, not a copy. */
export interface Frame {
  readonly header: FrameHeader;
  readonly body: Buffer;
}

/** What the next frame of the chain must contain. */
export interface FrameExpectation {
  readonly firstPosition: number;
  readonly previousCrc: number;
  readonly salt: number;
}

/** Why no valid frame begins at an offset. */
export interface FrameFault extends Problem {
  /**
   * The bytes are zeros, or left over from an earlier use of the file: this is the end of the log.
   */
  readonly blank: boolean;
  /** Offset within the frame. */
  readonly at: number;
  readonly expected: string;
  readonly found: string;
}

/** Size of the frame for a body of this size. */
export function frameBytesOf(bodyBytes: number): number {
  return FRAME_HEADER_BYTES + align(bodyBytes) + FRAME_TRAILER_BYTES;
}

/** The content of a frame: a {@link LogBatch} with packed entries. */
export interface FrameContent {
  readonly term: number;
  readonly count: number;
  readonly body: Uint8Array;
}

/**
 * Writes a frame at an offset and returns its checksum for the next frame. `frameBytes` comes from
 * {@link frameBytesOf}.
 */
export function encodeFrame(
  target: Buffer,
  offset: number,
  content: FrameContent,
  frameBytes: number,
  link: FrameExpectation & { readonly flushedPosition: number; readonly epoch: number },
): number {
  const bodyAt = offset + FRAME_HEADER_BYTES;
  const trailerAt = offset + frameBytes - FRAME_TRAILER_BYTES;
  const bodyBytes = content.body.length;
  target.set(content.body, bodyAt);
  target.fill(0, bodyAt + bodyBytes, trailerAt);
  target.writeUInt32LE(FRAME_MAGIC, offset);
  target.writeUInt32LE(frameBytes, offset + 8);
  target.writeUInt32LE(content.count, offset + 12);
  writeUint53(target, link.firstPosition, offset + 16);
  writeUint53(target, content.term, offset + 24);
  writeUint53(target, link.flushedPosition, offset + 32);
  target.writeUInt32LE(link.salt, offset + 40);
  target.writeUInt32LE(link.previousCrc, offset + 44);
  target.writeUInt32LE(crc32(target.subarray(bodyAt, trailerAt)), offset + 48);
  target.writeUInt32LE(link.epoch, offset + 52);
  target.writeUInt32LE(bodyBytes, offset + 56);
  target.writeUInt32LE(0, offset + 60);
  const crc = headerCrcOf(target, offset);
  target.writeUInt32LE(crc, offset + 4);
  target.writeUInt32LE(COMMIT_MAGIC, trailerAt);
  target.writeUInt32LE(crc, trailerAt + 4);
  return crc;
}

/** Reads the header at an offset and verifies its checksum, but not its place in the chain. */
export function decodeFrameHeader(source: Buffer, offset: number): FrameHeader | FrameFault {
  if (offset + FRAME_HEADER_BYTES > source.length)
    return frameFault(0, `${FRAME_HEADER_BYTES} bytes of frame header`, 'the end of the segment', true);
  const magic = source.readUInt32LE(offset);
  if (magic !== FRAME_MAGIC) {
    return frameFault(0, `frame mark ${hex(FRAME_MAGIC)}`, hex(magic), isBlank(source, offset));
  }
  const crc = source.readUInt32LE(offset + 4);
  const actual = headerCrcOf(source, offset);
  if (crc !== actual) return frameFault(4, `header checksum ${hex(actual)}`, hex(crc));
  const firstPosition = readUint53(source, offset + 16);
  const recordCount = source.readUInt32LE(offset + 12);
  return {
    crc,
    frameBytes: source.readUInt32LE(offset + 8),
    bodyBytes: source.readUInt32LE(offset + 56),
    recordCount,
    firstPosition,
    lastPosition: firstPosition + recordCount - 1,
    term: readUint53(source, offset + 24),
    flushedPosition: readUint53(source, offset + 32),
    salt: source.readUInt32LE(offset + 40),
    previousCrc: source.readUInt32LE(offset + 44),
    epoch: source.readUInt32LE(offset + 52),
  };
}

/**
 * Verifies the place of a header in the chain: the same use of the file, the next position, the
 * checksum of the frame before.
 */
export function checkLink(header: FrameHeader, expected: FrameExpectation): FrameFault | undefined {
  if (header.salt !== expected.salt) return frameFault(40, `segment salt ${hex(expected.salt)}`, hex(header.salt), true);
  if (header.firstPosition !== expected.firstPosition)
    return frameFault(16, `position ${expected.firstPosition}`, `position ${header.firstPosition}`);
  if (header.previousCrc !== expected.previousCrc) {
    return frameFault(44, `link to the frame with checksum ${hex(expected.previousCrc)}`, hex(header.previousCrc));
  }
  return undefined;
}

/**
 * Verifies the body and the commit mark of a frame whose header is valid. `source` must hold the
 * whole frame.
 */
export function checkBody(source: Buffer, offset: number, header: FrameHeader): Frame | FrameFault {
  const trailerAt = offset + header.frameBytes - FRAME_TRAILER_BYTES;
  const body = source.subarray(offset + FRAME_HEADER_BYTES, trailerAt);
  const bodyCrc = source.readUInt32LE(offset + 48);
  const actual = crc32(body);
  if (actual !== bodyCrc) return frameFault(FRAME_HEADER_BYTES, `a body with checksum ${hex(bodyCrc)}`, hex(actual));
  const mark = source.readUInt32LE(trailerAt);
  if (mark !== COMMIT_MAGIC) return frameFault(trailerAt - offset, `commit mark ${hex(COMMIT_MAGIC)}`, hex(mark));
  const sealedCrc = source.readUInt32LE(trailerAt + 4);
  if (sealedCrc !== header.crc) return frameFault(trailerAt - offset + 4, `a commit mark for checksum ${hex(header.crc)}`, hex(sealedCrc));
  return { header, body };
}

/** Reads the batch of a frame from a position on. The entries are views of the body. */
export function decodeBatch(frame: Frame, fromPosition = 0): LogBatch {
  return new FrameBatch(frame, fromPosition);
}

/**
 * This is a class because of its getter. V8 puts the getter of an object literal into the old generation, from
 * where it keeps the bytes that were read until the next full garbage collection.
 */
class FrameBatch implements LogBatch {
  readonly term: number;
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly body: Buffer;
  readonly #skipped: number;
  #entries: readonly LogEntry[] | undefined;

  constructor({ header, body }: Frame, fromPosition: number) {
    this.term = header.term;
    this.firstPosition = header.firstPosition;
    this.lastPosition = header.lastPosition;
    this.body = body.subarray(0, header.bodyBytes);
    this.#skipped = Math.max(0, fromPosition - header.firstPosition);
  }

  get entries(): readonly LogEntry[] {
    this.#entries ??= decodeEntries(this.body, this.firstPosition, this.lastPosition - this.firstPosition + 1).slice(this.#skipped);
    return this.#entries;
  }
}

function decodeEntries(body: Buffer, firstPosition: number, count: number): LogEntry[] {
  const entries: LogEntry[] = [];
  let at = 0;
  for (let index = 0; index < count; index++) {
    const length = body.readUInt32LE(at);
    at += ENTRY_LENGTH_BYTES;
    entries.push({ position: firstPosition + index, bytes: body.subarray(at, at + length) });
    at += length;
  }
  return entries;
}

/** Formats a number as in a hex dump. */
export function hex(value: number): string {
  return `0x${value.toString(16).padStart(8, '0')}`;
}

/** Describes a difference at an offset within a frame. */
export function frameFault(at: number, expected: string, found: string, blank = false): FrameFault {
  return { problem: `expected ${expected}, but found ${found}`, blank, at, expected, found };
}

function headerCrcOf(bytes: Buffer, offset: number): number {
  return crc32(bytes.subarray(offset + 8, offset + FRAME_HEADER_BYTES));
}

function isBlank(bytes: Buffer, offset: number): boolean {
  for (let at = offset; at < offset + FRAME_HEADER_BYTES; at++) if (bytes[at] !== 0) return false;
  return true;
}

function align(bytes: number): number {
  return Math.ceil(bytes / FRAME_ALIGN_BYTES) * FRAME_ALIGN_BYTES;
}
