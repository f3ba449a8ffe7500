/**
 * The log of a partition: it appends batches, makes them durable in order, and serves readers while
 * it grows.
 *
 * The log consists of segment files. Each batch is stored as one "frame" with checksums, and is staged in memory until the next write. A
 * small meta record says where the log begins, how far it was synced, and where it was last truncated.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Disk, DiskFile } from '../../platform/disk.ts';
import { type LogEntry, type PackedEntries, packEntries } from './batch.ts';
import { type BatchEnd, findBatchEnd } from './batch-end.ts';
import { encodeFrame, FRAME_HEADER_BYTES, frameBytesOf } from './frame.ts';
import { encodeLogMeta, type LogMeta } from './log-meta.ts';
import type { LogState } from './log-state.ts';
import { diskFailure, type LogDamage, type LogProblem, refused } from './problem.ts';
import { LogReader, type LogView } from './reader.ts';
import { addFrame, cutSegment, emptySegment, type FramePlace, SEGMENT_HEADER_BYTES, type Segment } from './segment.ts';
import { STAGED_BYTES_MAX, Staging } from './staging.ts';
import type { SyncTimes } from './sync-place.ts';

/** Size of the largest frame, in bytes. */
export const FRAME_BYTES_MAX = 64 * 1024 * 1024 - SEGMENT_HEADER_BYTES;
/**
 * A write ends at a multiple of so many bytes. To write a part of a block that is not in the page cache, the operating
 * system reads the block first, and the thread waits for that.
 */
const BLOCK_BYTES = 4096;

/** How much the log can still grow. */
export interface LogSpace {
  /** The unused share of the current segment, 0 to 1. */
  readonly segmentShareLeft: number;
  /**
   * Free bytes of the disk without the reserve for the state; negative when the reserve is in use.
   */
  readonly freeBytes: number;
  /** The size of that reserve. */
  readonly reserveBytes: number;
  /** Why `freeBytes` is from an earlier measurement. */
  readonly problem?: string | undefined;
}

/**
 * An open log. It has one writer and any number of readers.
 *
 * - Positions have no gap. A batch is stored completely or not at all.
 * - Nothing above {@link flushedPosition} may be answered, and no reader sees it.
 * - The first failed write or sync ends the log (see {@link failure}). The operating system marks
 *   the pages as clean after a failed sync, so a second sync would succeed without writing them.
 * - Syncs, deletions and truncations run one after the other, in the order of the calls.
 */
export class Log implements LogView {
  readonly disk: Disk;
  readonly directory: string;
  readonly #state: LogState;
  readonly #segments: Segment[];
  readonly #staging = new Staging(FRAME_HEADER_BYTES + BLOCK_BYTES);
  readonly #listeners = new Set<(flushedPosition: number) => void>();
  damage: LogDamage | undefined;
  #failure: LogProblem | undefined;
  #flushedPosition: number;
  #lastTerm: number;
  #generation = 0;
  #appendedBytes = 0;
  #meta: LogMeta;
  #lastCrc: number;
  #nextNumber: number;
  #file: DiskFile;
  #active: Segment;
  /** The active segment is written up to this offset. The frames after it are staged. */
  #writtenOffset: number;
  /** Files of segments that became full since the last sync. The next sync closes them. */
  #fullFiles: DiskFile[] = [];
  /** Number of truncations that wait or run. */
  #truncations = 0;
  #queue: Promise<unknown> = Promise.resolve();
  #waitingSync: Promise<LogProblem | undefined> | undefined;

  /** Continues a log that is valid and synced up to its last position; see `openLog`. */
  constructor(state: LogState) {
    const active = state.segments.at(-1);
    if (!active) throw new Error('Expected a log with at least one segment, but it had none');
    this.#state = state;
    this.disk = state.platform.disk;
    this.directory = state.directory;
    this.#segments = state.segments;
    this.#meta = state.meta;
    this.#lastCrc = state.lastCrc;
    this.#lastTerm = state.lastTerm;
    this.#nextNumber = state.nextNumber;
    this.#file = state.activeFile;
    this.#active = active;
    this.#writtenOffset = active.endOffset;
    this.#flushedPosition = active.lastPosition;
    state.files.prepare();
  }

  /** The oldest position; `lastPosition + 1` when the log is empty. */
  get firstPosition(): number {
    return (this.#segments[0] ?? this.#active).firstPosition;
  }

  /** The newest appended position, durable or not; `firstPosition - 1` when the log is empty. */
  get lastPosition(): number {
    return this.#active.lastPosition;
  }

  /** The newest durable position. */
  get flushedPosition(): number {
    return this.#flushedPosition;
  }

  /** Term of the newest batch; 0 when there is none. */
  get lastTerm(): number {
    return this.#lastTerm;
  }

  /** Why the log accepts nothing more; undefined while it works. A restart is needed. */
  get failure(): LogProblem | undefined {
    return this.#failure;
  }

  /** Bytes of all frames that were appended since the log was opened. */
  get appendedBytes(): number {
    return this.#appendedBytes;
  }

  /** Number of truncations since the log was created. */
  get epoch(): number {
    return this.#meta.epoch;
  }

  get generation(): number {
    return this.#generation;
  }

  /**
   * Size of the largest frame that fits into an ordinary segment, in bytes. A larger batch gets a
   * segment of its own.
   */
  get segmentFrameBytes(): number {
    return this.#state.segmentBytes - SEGMENT_HEADER_BYTES;
  }

  get syncTimes(): SyncTimes {
    return this.#state.syncs.times;
  }

  /** Whether the next segment file exists or is being created. */
  get hasNextSegment(): boolean {
    return this.#state.files.isReady;
  }

  /**
   * Measures the free space. Creates the next segment file if it is missing and the disk has space
   * again.
   */
  checkSpace(): LogSpace {
    const { files } = this.#state;
    if (this.#failure === undefined) files.prepare();
    const { segmentBytes, endOffset } = this.#active;
    const freeBytes = files.freeBytes();
    return { segmentShareLeft: 1 - endOffset / segmentBytes, freeBytes, reserveBytes: files.reserveBytes, problem: files.spaceProblem };
  }

  segmentAt(position: number): Segment | undefined {
    return this.#segments[this.#segments.findLastIndex((segment) => segment.firstPosition <= position)];
  }

  /**
   * Returns the first position of the newest segments that have at most `bytes` bytes together. The
   * last segment is always one of them.
   */
  firstPositionWithin(bytes: number): number {
    let first = this.#active;
    let sum = 0;
    for (const segment of this.#segments.toReversed()) {
      sum += segment.endOffset;
      if (sum > bytes) break;
      first = segment;
    }
    return first.firstPosition;
  }

  /** Opens a reader that begins at a position. */
  readFrom(position: number): LogReader {
    return new LogReader(this, position);
  }

  /** Calls the listener with the new flushed position after every sync. Returns a function that removes the listener. */
  onFlush(listener: (flushedPosition: number) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Appends entries as one batch, which is not durable yet. The log stays usable after the problems
   * `disk-full` and `refused`.
   */
  append(entries: readonly LogEntry[], term = 0): LogProblem | undefined {
    const first = entries[0]?.position ?? 0;
    const gap = entries.findIndex(({ position }, index) => position !== first + index);
    if (gap >= 0) return this.#failure ?? refused(`the entries have a gap: position ${entries[gap]?.position} follows ${first + gap - 1}`);
    return this.appendPacked(packEntries(entries), term);
  }

  /** Like {@link append}, for entries that are already packed. */
  appendPacked(packed: PackedEntries, term = 0): LogProblem | undefined {
    const frameBytes = frameBytesOf(packed.body.length);
    const problem = this.#refusal(packed, frameBytes) ?? this.#makeRoom(frameBytes);
    if (problem !== undefined) return problem;
    const active = this.#active;
    const staging = this.#staging;
    const place: FramePlace = { position: active.lastPosition + 1, offset: active.endOffset, previousCrc: this.#lastCrc };
    const start = staging.reserve(frameBytes);
    this.#lastCrc = encodeFrame(staging.buffer, start, { term, count: packed.count, body: packed.body }, frameBytes, {
      firstPosition: place.position,
      previousCrc: this.#lastCrc,
      salt: active.salt,
      flushedPosition: this.#flushedPosition,
      epoch: this.#meta.epoch,
    });
    this.#lastTerm = term;
    this.#appendedBytes += frameBytes;
    addFrame(active, place, frameBytes, active.lastPosition + packed.count);
    return staging.bytes > STAGED_BYTES_MAX ? this.#writeStaged() : undefined;
  }

  /**
   * Makes sure that a batch of this size finds space, so the next append does not fail for lack of
   * it.
   */
  reserve(bodyBytes: number): LogProblem | undefined {
    return this.#failure ?? this.#makeRoom(frameBytesOf(bodyBytes));
  }

  /**
   * Resolves when everything that was appended before the call is durable, or with the problem.
   * Calls during a sync share the next one (group commit).
   */
  sync(): Promise<LogProblem | undefined> {
    this.#waitingSync ??= this.#inTurn(() => this.#syncOnce());
    return this.#waitingSync;
  }

  /** Deletes the segments that hold only synced positions below `position`. Resolves with their number. */
  deleteBefore(position: number): Promise<number | LogProblem> {
    return this.#inTurn(() => this.#deleteNow(position));
  }

  /**
   * Removes everything after a position, which must end a batch. Until it resolves, every append
   * is refused.
   */
  async truncateAfter(position: number): Promise<LogProblem | undefined> {
    this.#truncations++;
    const problem = await this.#inTurn(() => this.#truncateNow(position));
    this.#truncations--;
    return problem;
  }

  /**
   * Begins a new segment, and never recycles the present files, so that erased data can be purged from them. Resolves with the segments
   * before the new one.
   */
  async seal(): Promise<readonly Segment[] | LogProblem> {
    if (this.#failure === undefined) await this.#state.files.renew(this.#nextNumber);
    return this.#inTurn(async () => {
      const sealed = [...this.#segments];
      return this.#failure ?? this.#beginSegment(0) ?? (await this.#syncOnce(true)) ?? sealed;
    });
  }

  /**
   * Replaces the first segment by the durable file at `path`, a copy of it without its first batches. That purges erased data. It is
   * refused if `isCurrent` says that the log has changed meanwhile.
   */
  replaceFirst(segment: Segment, path: string, isCurrent: () => boolean): Promise<LogProblem | undefined> {
    return this.#inTurn(async () => {
      const [former] = this.#segments;
      if (former?.number !== segment.number || !isCurrent()) return this.#failure ?? refused('the log has changed meanwhile');
      try {
        // The meta record comes first. After a crash, the log is then valid with either file.
        this.#meta = { ...this.#meta, firstPosition: segment.firstPosition };
        await this.#state.slots.writeBoth(encodeLogMeta(this.#meta));
        this.disk.rename(path, `${this.directory}/${segment.name}`);
        former.isDeleted = true;
        this.#segments[0] = segment;
        await this.disk.syncDirectory(this.directory);
        return undefined;
      } catch (error) {
        return this.#fail('shorten', error);
      }
    });
  }

  /** Syncs and closes all files. Resolves with the problem when the log has failed. */
  close(): Promise<LogProblem | undefined> {
    return this.#inTurn(() => this.#closeNow());
  }

  #fail(action: string, error: unknown): LogProblem {
    const { kind, problem } = diskFailure(`${action} the log in ${this.directory}`, error);
    this.#failure ??= { kind, problem: `${problem}. The log accepts nothing more until a restart` };
    return this.#failure;
  }

  #inTurn<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(run);
    this.#queue = result.catch(() => {});
    return result;
  }

  #refusal({ firstPosition, count }: PackedEntries, frameBytes: number): LogProblem | undefined {
    if (this.#failure !== undefined) return this.#failure;
    if (this.#truncations > 0) return refused('a truncation is running: retry after it');
    if (count === 0) return refused('the batch is empty');
    if (frameBytes > FRAME_BYTES_MAX) return refused(`the batch is too large: it has ${frameBytes} bytes (limit ${FRAME_BYTES_MAX})`);
    const expected = this.#active.lastPosition + 1;
    return firstPosition === expected ? undefined : refused(`the next position is ${expected}, but the batch begins at ${firstPosition}`);
  }

  /**
   * Begins a further segment when the frame does not fit. Without disk space nothing changes, and a
   * later append may succeed.
   */
  #makeRoom(frameBytes: number): LogProblem | undefined {
    return this.#active.endOffset + frameBytes <= this.#active.segmentBytes ? undefined : this.#beginSegment(frameBytes);
  }

  #beginSegment(frameBytes: number): LogProblem | undefined {
    const problem = this.#writeStaged();
    if (problem !== undefined) return problem;
    const header = {
      number: this.#nextNumber,
      firstPosition: this.#active.lastPosition + 1,
      salt: this.#state.platform.random.uint32(),
      seedCrc: this.#lastCrc,
      epoch: this.#meta.epoch,
      previousTerm: this.#lastTerm,
      segmentBytes: Math.max(this.#state.segmentBytes, SEGMENT_HEADER_BYTES + frameBytes),
    };
    const begun = this.#state.files.begin(header);
    if (isProblem(begun)) {
      if (begun.kind !== 'disk-full') this.#failure = begun;
      return begun;
    }
    this.#nextNumber++;
    this.#fullFiles.push(this.#file);
    this.#file = begun;
    this.#active = emptySegment(header);
    this.#segments.push(this.#active);
    this.#writtenOffset = this.#active.endOffset;
    this.#state.files.prepare();
    return undefined;
  }

  /**
   * Writes the staged frames to the page cache, and zeros after them that mark the end of the log.
   */
  #writeStaged(): LogProblem | undefined {
    const staging = this.#staging;
    if (staging.bytes === 0) return undefined;
    const { endOffset, segmentBytes } = this.#active;
    const blockEnd = Math.ceil((endOffset + FRAME_HEADER_BYTES) / BLOCK_BYTES) * BLOCK_BYTES;
    try {
      this.#file.writeAt(staging.withZeros(Math.min(blockEnd, segmentBytes) - endOffset), this.#writtenOffset);
      this.#writtenOffset += staging.bytes;
      staging.clear();
      return undefined;
    } catch (error) {
      return this.#fail('write', error);
    }
  }

  async #syncOnce(evenWithoutFrames = false): Promise<LogProblem | undefined> {
    // This sync may miss what callers append from now on, so they must wait for the next one.
    this.#waitingSync = undefined;
    const problem = this.#failure ?? this.#writeStaged();
    const target = this.lastPosition;
    if (problem !== undefined || (target === this.#flushedPosition && !evenWithoutFrames)) return problem;
    const ends = this.#unflushedEnds();
    const file = this.#file;
    const bytes = this.#active.endOffset - this.#active.flushedOffset;
    const fullFiles = this.#fullFiles;
    this.#fullFiles = [];
    try {
      for (const full of fullFiles) await this.#state.syncs.sync(full);
      for (const full of fullFiles) full.close();
      await this.#state.syncs.sync(file, bytes);
      if (fullFiles.length > 0) await this.disk.syncDirectory(this.directory);
      // The members are written out for speed: under light load, a spread here took 1% of the time of a process instance.
      const { firstPosition, epoch, cutPosition } = this.#meta;
      this.#meta = { flushedPosition: target, firstPosition, epoch, cutPosition };
      // Not synced: after a power failure the position may be a little too old, but never too new.
      // The next frames carry it, too.
      this.#state.slots.write(encodeLogMeta(this.#meta));
      if (fullFiles.length > 0) await this.#state.slots.sync();
    } catch (error) {
      return this.#fail('sync', error);
    }
    for (const { segment, endOffset } of ends) segment.flushedOffset = endOffset;
    this.#flushedPosition = target;
    if (this.#listeners.size > 0) for (const listener of [...this.#listeners]) listener(target);
    return undefined;
  }

  #unflushedEnds(): { readonly segment: Segment; readonly endOffset: number }[] {
    const ends = [];
    for (let index = this.#segments.length - 1; index >= 0; index--) {
      const segment = this.#segments[index];
      if (!segment || segment.lastPosition <= this.#flushedPosition) break;
      ends.push({ segment, endOffset: segment.endOffset });
    }
    return ends;
  }

  async #deleteNow(position: number): Promise<number | LogProblem> {
    if (this.#failure !== undefined) return this.#failure;
    const limit = Math.min(position, this.#flushedPosition + 1);
    // The active segment stays, so one is found.
    const unneeded = this.#segments.findIndex((segment) => segment === this.#active || segment.lastPosition >= limit);
    // A segment stays until the one after it is durable: without both, the term of the last batch would be lost.
    const count = Math.min(unneeded, this.#segments.length - 1 - this.#fullFiles.length);
    try {
      if (count > 0) {
        this.#meta = { ...this.#meta, firstPosition: this.#segments[count]?.firstPosition ?? this.#meta.firstPosition };
        // The meta record comes first. In the other order, a crash in between would look like damage.
        await this.#state.slots.writeBoth(encodeLogMeta(this.#meta));
      }
      await this.#retire(this.#segments.splice(0, count));
    } catch (error) {
      return this.#fail('delete segments of', error);
    }
    return count;
  }

  async #retire(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) segment.isDeleted = true;
    this.#state.files.retire(segments.map((segment) => segment.name));
    await this.disk.syncDirectory(this.directory);
  }

  async #truncateNow(position: number): Promise<LogProblem | undefined> {
    const problem = this.#failure ?? this.#writeStaged();
    if (problem !== undefined || position >= this.lastPosition) return problem;
    if (position < this.firstPosition - 1) return refused(`position ${position} was deleted: the log begins at ${this.firstPosition}`);
    const kept = this.#segments.findLastIndex((segment) => segment.firstPosition <= position + 1);
    const segment = this.#segments[kept];
    if (!segment) throw new Error('Expected a segment for every position of the log, but there was none');
    try {
      const end = findBatchEnd(this.disk, this.directory, segment, position);
      if (isProblem(end)) return end;
      const flushedPosition = Math.min(this.#flushedPosition, position);
      this.#meta = { ...this.#meta, epoch: this.#meta.epoch + 1, cutPosition: position, flushedPosition };
      // This record is the truncation: from now on a restart ignores the frames after the
      // position.
      await this.#state.slots.writeBoth(encodeLogMeta(this.#meta));
      this.#flushedPosition = flushedPosition;
      await this.#continueAt(segment, this.#segments.splice(kept + 1), position, end);
      return undefined;
    } catch (error) {
      return this.#fail('truncate', error);
    }
  }

  /**
   * Makes `segment` the active one again after a truncation, and deletes the segments after it.
   */
  async #continueAt(segment: Segment, deleted: readonly Segment[], position: number, end: BatchEnd): Promise<void> {
    if (deleted.length > 0) {
      // The full segments before this one stay open, because the next sync must make them durable.
      const behind = this.#fullFiles.splice(Math.max(0, this.#fullFiles.length - deleted.length));
      for (const file of [this.#file, ...behind]) file.close();
      this.#file = this.disk.open(`${this.directory}/${segment.name}`, 'write');
    }
    cutSegment(segment, position, end.offset);
    this.#active = segment;
    this.#lastCrc = end.crc;
    this.#lastTerm = end.term;
    this.#writtenOffset = end.offset;
    this.#generation++;
    this.#file.writeAt(Buffer.alloc(Math.min(FRAME_HEADER_BYTES, segment.segmentBytes - end.offset)), end.offset);
    await this.#state.syncs.sync(this.#file);
    if (deleted.length > 0) await this.#retire(deleted);
  }

  async #closeNow(): Promise<LogProblem | undefined> {
    const problem = this.#failure ?? (await this.#syncOnce());
    if (this.#failure?.kind === 'closed') return undefined;
    try {
      if (problem === undefined) await this.#state.slots.sync();
    } catch (error) {
      this.#fail('close', error);
    }
    await this.#state.files.settled();
    for (const open of [this.#file, ...this.#fullFiles, this.#state.slots]) open.close();
    const result = this.#failure;
    this.#failure ??= { kind: 'closed', problem: 'the log is closed' };
    return result;
  }
}
