/** Collects the frames of one turn of the event loop and writes them to the socket at once. */
import type { Socket } from 'node:net';
import { HEAD_BYTES } from './frame-types.ts';

/** Called when a message has left the process, or with the error that prevented it. */
export type Sent = (error?: Error) => void;

/** Chooses the moment at which the frames so far are written. */
export type ScheduleWrite = (write: () => void) => void;

/** Size of a buffer for outgoing frames, bytes. The largest frame fits into it. */
const BUFFER_BYTES = 64 * 1024;
/** Most unused buffers that are kept for all connections together. */
const SPARE_BUFFERS_MAX = 32;
const spare: Buffer[] = [];

/** Bytes that were given to the socket at once. */
interface Batch {
  readonly buffer: Buffer;
  readonly bytes: number;
  sent: Sent[] | undefined;
}

/** The outgoing frames of one connection. */
export class FrameWriter {
  readonly #socket: Socket;
  readonly #onWritten: () => void;
  readonly #scheduleWrite: ScheduleWrite;
  /** Batches that the socket has not written yet, oldest first. */
  readonly #batches: Batch[] = [];
  #buffer: Buffer | undefined;
  #at = 0;
  #sent: Sent[] | undefined;
  #unsentBytes = 0;
  #isScheduled = false;

  /** `onWritten` is called each time when the socket has written something. */
  constructor(socket: Socket, onWritten: () => void, scheduleWrite: ScheduleWrite = process.nextTick) {
    this.#socket = socket;
    this.#onWritten = onWritten;
    this.#scheduleWrite = scheduleWrite;
  }

  /** Bytes that the operating system has not taken yet. */
  get unsentBytes(): number {
    return this.#unsentBytes + this.#at;
  }

  /**
   * Writes the head of a frame. Its payload of `length` bytes must follow at once, with
   * {@link copy}, {@link u32}, {@link shortText} or {@link byte}.
   */
  head(type: number, flags: number, stream: number, length: number): void {
    if (this.#buffer === undefined || this.#at + HEAD_BYTES + length > this.#buffer.length) this.#renew();
    const to = this.#buffer as Buffer;
    const at = this.#at;
    to[at] = length >>> 16;
    to[at + 1] = length >>> 8;
    to[at + 2] = length;
    to[at + 3] = type;
    to[at + 4] = flags;
    to[at + 5] = stream >>> 24;
    to[at + 6] = stream >>> 16;
    to[at + 7] = stream >>> 8;
    to[at + 8] = stream;
    this.#at = at + HEAD_BYTES;
  }

  copy(source: Uint8Array): void {
    this.#buffer?.set(source, this.#at);
    this.#at += source.length;
  }

  byte(value: number): void {
    if (this.#buffer !== undefined) this.#buffer[this.#at] = value;
    this.#at++;
  }

  /** Writes ASCII of at most 126 characters behind one byte with its length. */
  shortText(text: string): void {
    const to = this.#buffer as Buffer;
    const start = this.#at + 1;
    to[start - 1] = text.length;
    for (let index = 0; index < text.length; index++) to[start + index] = text.charCodeAt(index);
    this.#at = start + text.length;
  }

  u32(value: number): void {
    this.byte(value >>> 24);
    this.byte(value >>> 16);
    this.byte(value >>> 8);
    this.byte(value);
  }

  /** Calls back when all frames so far have left the process. */
  whenSent(sent: Sent): void {
    (this.#sent ??= []).push(sent);
    this.#schedule();
  }

  /** Gives all frames to the socket now. */
  flush(): void {
    const buffer = this.#buffer;
    const sent = this.#sent;
    this.#sent = undefined;
    if (buffer === undefined) return this.#follow(sent);
    const bytes = this.#at;
    this.#buffer = undefined;
    this.#at = 0;
    this.#unsentBytes += bytes;
    this.#batches.push({ buffer, bytes, sent });
    this.#socket.write(buffer.subarray(0, bytes), this.#written);
  }

  /** Calls back when the batches that are on their way are written. */
  #follow(sent: readonly Sent[] | undefined): void {
    if (sent === undefined) return;
    const last = this.#batches.at(-1);
    if (last === undefined) for (const done of sent) done();
    else last.sent = [...(last.sent ?? []), ...sent];
  }

  readonly #written = (error?: Error | null): void => {
    const batch = this.#batches.shift();
    if (batch === undefined) return;
    this.#unsentBytes -= batch.bytes;
    if (spare.length < SPARE_BUFFERS_MAX) spare.push(batch.buffer);
    if (batch.sent !== undefined) for (const done of batch.sent) done(error ?? undefined);
    this.#onWritten();
  };

  #renew(): void {
    if (this.#buffer !== undefined) this.flush();
    this.#buffer = spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduleWrite(this.#flushScheduled);
  }

  readonly #flushScheduled = (): void => {
    this.#isScheduled = false;
    this.flush();
  };
}
