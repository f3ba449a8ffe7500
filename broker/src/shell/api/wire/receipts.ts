/** Finds out that a client has read what was sent: it answers a PING only after the frames before it. */
import { FLAG, FRAME } from './frame-types.ts';
import type { FrameWriter } from './frame-writer.ts';

/** Most pings without an answer. Clients treat many more as an attack. */
export const RECEIPTS_MAX = 32;
/** The first four bytes of the ping's payload, which mark it as a receipt. Other pings have 0 there. */
const MARK = 1;
const PING_BYTES = 8;

/** The receipts that one connection waits for. */
export class Receipts {
  readonly #writer: FrameWriter;
  /** Oldest first, which is the order of the answers. */
  readonly #awaited: (() => void)[] = [];

  constructor(writer: FrameWriter) {
    this.#writer = writer;
  }

  /** Calls back when the client has read all frames so far. Returns false, and never calls back, if too many receipts are awaited. */
  request(read: () => void): boolean {
    if (this.#awaited.length >= RECEIPTS_MAX) return false;
    this.#awaited.push(read);
    this.#writer.head(FRAME.ping, 0, 0, PING_BYTES);
    this.#writer.u32(MARK);
    this.#writer.u32(0);
    return true;
  }

  /** Returns whether a PING frame is an awaited receipt. */
  take(flags: number, payload: Buffer): boolean {
    const isReceipt = (flags & FLAG.ack) !== 0 && payload.length === PING_BYTES && payload.readUInt32BE(0) === MARK;
    const read = isReceipt ? this.#awaited.shift() : undefined;
    read?.();
    return read !== undefined;
  }
}
