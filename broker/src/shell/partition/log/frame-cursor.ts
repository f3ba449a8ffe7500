/** Reads the frames of one segment file of the log in order, and verifies each. A frame stores one batch of entries, with checksums. */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { DiskFile } from '../../platform/disk.ts';
import {
  checkBody,
  checkLink,
  decodeFrameHeader,
  FRAME_ALIGN_BYTES,
  FRAME_HEADER_BYTES,
  FRAME_MARK,
  type Frame,
  type FrameExpectation,
  type FrameFault,
  type FrameHeader,
  frameFault,
} from './frame.ts';

/** Bytes read with one call, while frames are small. */
const CURSOR_WINDOW_BYTES = 256 * 1024;
/**
 * A frame of at least this size is read together with only the next frame's header. A full window would end inside the next frame, which
 * would then be read twice.
 */
const LARGE_FRAME_BYTES = 32 * 1024;

/** Returns memory of so many bytes, with any content. */
export type Allocate = (bytes: number) => Buffer;

const ownMemory: Allocate = (bytes) => Buffer.allocUnsafeSlow(bytes);
const NO_WINDOW = Buffer.alloc(0);

/** A place in a segment file, and a window of bytes around it. */
export class FrameCursor {
  readonly #file: DiskFile;
  readonly #reused: Buffer | undefined;
  #offset: number;
  #window: Buffer = NO_WINDOW;
  /** Offset of the window in the file. */
  #windowAt: number;

  /**
   * `reused`: memory for all windows. A frame is then valid only until the next call. Without it, each window has memory of its
   * own, and frames stay valid.
   */
  constructor(file: DiskFile, startOffset: number, reused?: Buffer) {
    this.#file = file;
    this.#reused = reused;
    this.#offset = startOffset;
    this.#windowAt = startOffset;
  }

  /** Offset of the next frame. */
  get offset(): number {
    return this.#offset;
  }

  /** Returns the frame at the cursor and moves past it. With a fault the cursor does not move. */
  next(expected: FrameExpectation, limitOffset: number, allocate?: Allocate): Frame | FrameFault {
    const at = this.#load(FRAME_HEADER_BYTES, limitOffset, allocate);
    const header = decodeFrameHeader(this.#window, at);
    if (isProblem(header)) return header;
    const fault = checkLink(header, expected) ?? checkSize(header, limitOffset - this.#offset);
    if (fault !== undefined) return fault;
    const frameAt = this.#load(header.frameBytes, limitOffset, allocate);
    if (this.#window.length - frameAt < header.frameBytes) return shortFrame(header, this.#window.length - frameAt);
    const frame = checkBody(this.#window, frameAt, header);
    if (!isProblem(frame)) this.#offset += header.frameBytes;
    return frame;
  }

  /** Forgets what was read ahead, so that its memory may be overwritten. */
  dropWindow(): void {
    this.#window = NO_WINDOW;
  }

  /** Finds the next valid frame header at or after the cursor, and moves past its first bytes. Undefined at the limit. */
  search(limitOffset: number): FrameHeader | undefined {
    while (this.#offset + FRAME_HEADER_BYTES <= limitOffset) {
      const at = this.#load(FRAME_HEADER_BYTES, limitOffset);
      if (this.#window.length - at < FRAME_HEADER_BYTES) return undefined;
      const found = this.#window.indexOf(FRAME_MARK, at);
      // Without a mark in the window, the next candidate is a mark that crosses the end of the
      // window.
      const candidate = alignUp(this.#windowAt + (found < 0 ? this.#window.length - FRAME_MARK.length + 1 : found));
      if (candidate !== this.#offset) {
        this.#offset = candidate;
        continue;
      }
      const header = decodeFrameHeader(this.#window, at);
      this.#offset += FRAME_ALIGN_BYTES;
      if (!isProblem(header)) return header;
    }
    return undefined;
  }

  /**
   * Loads `bytes` bytes from the cursor on, up to the limit. Returns the place of the cursor in the
   * window.
   */
  #load(bytes: number, limitOffset: number, allocate = ownMemory): number {
    if (this.#offset >= this.#windowAt && this.#offset + bytes <= this.#windowAt + this.#window.length)
      return this.#offset - this.#windowAt;
    const windowBytes = this.#reused?.length ?? (bytes < LARGE_FRAME_BYTES ? CURSOR_WINDOW_BYTES : bytes + FRAME_HEADER_BYTES);
    const wanted = Math.max(0, Math.min(Math.max(bytes, windowBytes), limitOffset - this.#offset));
    const buffer = this.#reused !== undefined && wanted <= this.#reused.length ? this.#reused.subarray(0, wanted) : allocate(wanted);
    this.#window = buffer.subarray(0, wanted === 0 ? 0 : this.#file.readAt(buffer, this.#offset));
    this.#windowAt = this.#offset;
    return 0;
  }
}

/** Detects a file that ends before the frame does. */
function checkSize(header: FrameHeader, leftBytes: number): FrameFault | undefined {
  return header.frameBytes > leftBytes ? shortFrame(header, leftBytes) : undefined;
}

function shortFrame(header: FrameHeader, foundBytes: number): FrameFault {
  return frameFault(8, `a frame of ${header.frameBytes} bytes`, `${foundBytes} bytes`);
}

function alignUp(offset: number): number {
  return Math.ceil(offset / FRAME_ALIGN_BYTES) * FRAME_ALIGN_BYTES;
}
