/**
 * Reads a log from a position on while it grows. A reader sees only synced batches, and verifies the checksums of each one's stored form
 * (its "frame") again.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Disk, DiskFile } from '../../platform/disk.ts';
import type { LogBatch } from './batch.ts';
import { decodeBatch } from './frame.ts';
import { type Allocate, FrameCursor } from './frame-cursor.ts';
import { corruption, diskFailure, type LogDamage, type LogProblem, refused } from './problem.ts';
import { placeBefore, type Segment } from './segment.ts';

/** The result of a read; undefined when there is nothing further yet. */
export type LogRead = { readonly batches: readonly LogBatch[] } | LogProblem | undefined;

/** What a reader needs of its log. */
export interface LogView {
  /** The last damage that a reader has found. */
  damage?: LogDamage | undefined;
  readonly disk: Disk;
  readonly directory: string;
  readonly firstPosition: number;
  readonly flushedPosition: number;
  /**
   * Changes with every truncation. A truncation moves frames, so earlier offsets are no longer
   * valid.
   */
  readonly generation: number;
  segmentAt(position: number): Segment | undefined;
}

/** An open segment file, and the next frame in it. */
interface OpenSegment {
  readonly segment: Segment;
  readonly file: DiskFile;
  readonly cursor: FrameCursor;
  readonly generation: number;
  framePosition: number;
  previousCrc: number;
}

/**
 * A place in the log that moves forward. It holds an open file, so close it. A truncation does not
 * move it back.
 */
export class LogReader {
  readonly #log: LogView;
  #nextPosition: number;
  #open: OpenSegment | undefined;

  /** `position` may be one that the log does not have yet. */
  constructor(log: LogView, position: number) {
    this.#log = log;
    this.#nextPosition = position;
  }

  /** The position that {@link next} returns first. */
  get nextPosition(): number {
    return this.#nextPosition;
  }

  /**
   * Returns the next synced batches: at least one, and no further one after `bytesMax` bytes. The
   * entries stay valid, because no buffer is reused. Undefined: the reader has caught up; call
   * again after the next sync. The call blocks while it reads from the page cache, or from the
   * disk. With `allocate`, the batches lie in the caller's memory, which the reader does not use after the call.
   */
  next(bytesMax: number, allocate?: Allocate): LogRead {
    try {
      return this.#read(bytesMax, allocate);
    } catch (error) {
      return diskFailure(`read the log at position ${this.#nextPosition}`, error);
    } finally {
      if (allocate !== undefined) this.#open?.cursor.dropWindow();
    }
  }

  close(): void {
    this.#open?.file.close();
    this.#open = undefined;
  }

  #read(bytesMax: number, allocate?: Allocate): LogRead {
    const log = this.#log;
    if (this.#nextPosition < log.firstPosition) return this.#deletedProblem();
    const batches: LogBatch[] = [];
    for (let bytes = 0; (bytes < bytesMax || batches.length === 0) && this.#nextPosition <= log.flushedPosition;) {
      const open = this.#openSegment();
      if (open === undefined) return this.#deletedProblem();
      const batch = this.#readBatch(open, allocate);
      if (isProblem(batch)) return batches.length > 0 ? { batches } : batch;
      if (batch.lastPosition < this.#nextPosition) continue;
      this.#nextPosition = batch.lastPosition + 1;
      bytes += batch.body.length;
      batches.push(batch);
    }
    return batches.length > 0 ? { batches } : undefined;
  }

  /**
   * Opens the segment with the next position, at the frame with that position or at an indexed
   * frame before it.
   */
  #openSegment(): OpenSegment | undefined {
    const log = this.#log;
    const open = this.#open;
    const isStale =
      open !== undefined &&
      (open.segment.isDeleted || open.generation !== log.generation || this.#nextPosition > open.segment.lastPosition);
    if (isStale) this.close();
    if (this.#open !== undefined) return this.#open;
    const segment = log.segmentAt(this.#nextPosition);
    if (segment === undefined) return undefined;
    const start = placeBefore(segment, this.#nextPosition);
    const file = log.disk.open(`${log.directory}/${segment.name}`, 'read');
    const cursor = new FrameCursor(file, start.offset);
    const { generation } = log;
    this.#open = { segment, file, cursor, generation, framePosition: start.position, previousCrc: start.previousCrc };
    return this.#open;
  }

  #readBatch(open: OpenSegment, allocate?: Allocate): LogBatch | LogProblem {
    const { segment, cursor } = open;
    const expectation = { firstPosition: open.framePosition, previousCrc: open.previousCrc, salt: segment.salt };
    const frame = cursor.next(expectation, segment.flushedOffset, allocate);
    if (isProblem(frame)) {
      const { expected, found } = frame;
      const damage = { segment: segment.name, offset: cursor.offset + frame.at, position: open.framePosition, expected, found };
      this.#log.damage = damage;
      return corruption(damage, this.#log.flushedPosition);
    }
    open.framePosition = frame.header.lastPosition + 1;
    open.previousCrc = frame.header.crc;
    return decodeBatch(frame, this.#nextPosition);
  }

  #deletedProblem(): LogProblem {
    return refused(`position ${this.#nextPosition} was deleted from the log, which begins at position ${this.#log.firstPosition}`);
  }
}
