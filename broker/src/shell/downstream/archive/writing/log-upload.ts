/**
 * Copies the committed log of a leader to the archive, in objects called chunks. It also writes marks: small documents that say up to which
 * time the archived log is complete, and how many partitions the cluster has. A "run" here is a stretch of archived log without a gap, and
 * a base is a full backup on top of which the log is replayed.
 */
import { LEVELS } from '../../../../core/protocol/levels.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { LogBatch } from '../../../partition/log/batch.ts';
import type { LogReader } from '../../../partition/log/reader.ts';
import { beginsLog } from '../../../partition/replica/raft/raft-entries.ts';
import { readCommitted } from '../../../partition/replica/records/record-reader.ts';
import { turn } from '../../../platform/event-loop.ts';
import { putChunk } from '../format/log-chunks.ts';
import { keepMark, type Mark } from '../format/marks.ts';
import type { PartitionPlace } from '../format/timelines.ts';
import { ArchiveError } from '../stores/archive-store.ts';
import type { ArchiveEnd } from './archive-end.ts';
import { type ArchivedReplica, type ArchiverParts, partitionCountOf } from './archiver-parts.ts';
import { hasRecords, timeOf } from './batch-times.ts';
import type { MarkWriter } from './mark-writer.ts';

/** A chunk ends with the batch that reaches this size. */
export const CHUNK_BYTES = 8 * 1024 * 1024;
/** Bytes that are read before other work gets a turn: less than a millisecond. */
const PIECE_BYTES = 256 * 1024;

/** What an upload tells its archiver. */
export interface UploadListener {
  /** The log is about to be archived from its first record, which has this time. */
  beginsAtOrigin(timeMs: number): Promise<void>;
  /** These positions were deleted from the log before they were archived. */
  gap(firstPosition: number, lastPosition: number): void;
  /** Whether a base and the log up to this end can be restored. */
  hasBase(end: ArchiveEnd): boolean;
  /** Whether a mark with a later time than this end is needed, although the log has nothing new. */
  needsLater(end: ArchiveEnd): boolean;
}

/** It lasts until the first error, or until the replica stops leading. */
export class LogUpload {
  readonly #parts: ArchiverParts;
  readonly #replica: ArchivedReplica;
  readonly #place: PartitionPlace;
  readonly #marks: MarkWriter;
  readonly #listener: UploadListener;
  #end: ArchiveEnd | undefined;
  #reader: LogReader | undefined;

  constructor(
    parts: ArchiverParts,
    replica: ArchivedReplica,
    { place, marks }: { readonly place: PartitionPlace; readonly marks: MarkWriter },
    end: ArchiveEnd | undefined,
    listener: UploadListener,
  ) {
    this.#parts = parts;
    this.#replica = replica;
    this.#place = place;
    this.#marks = marks;
    this.#end = end;
    this.#listener = listener;
  }

  /** Undefined while the archive has no log. */
  get end(): ArchiveEnd | undefined {
    return this.#end;
  }

  /** Writes the next chunk, or a mark if there is nothing new and one is needed. Resolves with whether the chunk was full. */
  async next(): Promise<boolean> {
    const before = this.#end;
    const isContinued = before !== undefined && before.position + 1 >= this.#replica.committedLog.log.firstPosition;
    if (!isContinued) this.close();
    const { batches, isFull } = await this.#read(isContinued ? before.position + 1 : this.#runStart());
    const nowMs = this.#timeIfAll(batches.at(-1)?.lastPosition ?? before?.position);
    // The time of the log may be ahead of the clock.
    const untilMs = Math.max(nowMs ?? 0, timeOf(batches.findLast(hasRecords), 'last') ?? before?.untilMs ?? 0);
    // If partitions were added, write a mark first: the next upload assumes the mark's partition count for all chunks after it.
    if (before !== undefined && this.#hasGrown) await this.#advance(before, true);
    if (batches.length === 0) {
      if (before !== undefined && nowMs !== undefined && (this.#marks.isDue || this.#listener.needsLater(before)))
        await this.#advance({ ...before, untilMs }, true);
    } else if (isContinued) await this.#continueRun(before, batches, untilMs);
    else await this.#beginRun(before, batches, untilMs);
    return isFull;
  }

  close(): void {
    this.#reader?.close();
    this.#reader = undefined;
  }

  /** Whether partitions were added that no mark names yet. */
  get #hasGrown(): boolean {
    const [last] = this.#end?.counts ?? [];
    return this.#place.partitionId === 1 && last !== undefined && last.partitionCount < partitionCountOf(this.#parts, this.#replica);
  }

  /** Returns the current time if this replica leads and its log ends at `position`, since the archive is then complete up to now. */
  #timeIfAll(position: number | undefined): number | undefined {
    const { role, lastPosition } = this.#replica.partition.status();
    return role === 'leader' && lastPosition === position ? this.#parts.platform.clock.nowMs() : undefined;
  }

  async #continueRun(before: ArchiveEnd, batches: readonly LogBatch[], untilMs: number): Promise<void> {
    const { firstPosition, lastPosition } = await putChunk(this.#place, batches, untilMs, this.#parts.compress);
    const isMarkDue = this.#marks.noteChunk();
    await this.#advance({ ...before, position: lastPosition, untilMs, chunkPosition: firstPosition }, isMarkDue);
  }

  /** Writes the first chunk of the archive, or the first one behind a gap. */
  async #beginRun(before: ArchiveEnd | undefined, batches: readonly LogBatch[], untilMs: number): Promise<void> {
    const { platform, compress } = this.#parts;
    if (before !== undefined) await keepMark(this.#place, this.#markOf(before));
    if (batches[0] !== undefined && beginsLog(batches[0].firstPosition))
      await this.#listener.beginsAtOrigin(timeOf(batches.find(hasRecords), 'first') ?? platform.clock.nowMs());
    const { firstPosition, lastPosition } = await putChunk(this.#place, batches, untilMs, compress);
    this.#marks.noteChunk();
    // If this chunk begins the log, the earlier chunks belong to a deleted partition with the same id, and nothing is missing.
    if (before !== undefined && !beginsLog(firstPosition)) this.#listener.gap(before.position + 1, firstPosition - 1);
    const restorableMs = before?.restorableMs ?? 0;
    await this.#advance({ position: lastPosition, untilMs, chunkPosition: firstPosition, runPosition: firstPosition, restorableMs }, true);
  }

  /** Where a new run begins: at the log that a base taken now would need. Older segments may be deleted at any moment. */
  #runStart(): number {
    const { firstPosition, snapshotPosition, exportedPosition } = this.#replica.partition.status();
    if (beginsLog(firstPosition)) return firstPosition;
    return Math.max(firstPosition, Math.min(snapshotPosition, exportedPosition) + 1);
  }

  async #read(position: number): Promise<{ readonly batches: readonly LogBatch[]; readonly isFull: boolean }> {
    const { committedLog } = this.#replica;
    const reader = (this.#reader ??= readCommitted(committedLog, position));
    const batches: LogBatch[] = [];
    let bytes = 0;
    // The end is fixed in advance, because a busy log grows while this loop yields to other work.
    for (const last = committedLog.committedPosition; bytes < CHUNK_BYTES && reader.nextPosition <= last;) {
      if (batches.length > 0) await turn();
      const read = reader.next(PIECE_BYTES);
      if (isProblem(read) && batches.length === 0) throw new ArchiveError(read.problem);
      if (read === undefined || isProblem(read)) break;
      for (const batch of read.batches) {
        batches.push(batch);
        bytes += batch.body.length;
      }
    }
    return { batches, isFull: bytes >= CHUNK_BYTES };
  }

  async #advance(reached: ArchiveEnd, isMarked: boolean): Promise<void> {
    const { untilMs } = reached;
    const [partitionCount, known = []] = [partitionCountOf(this.#parts, this.#replica), this.#end?.counts];
    const former = known.find((count) => count !== undefined && count.partitionCount < partitionCount);
    const restorableMs = this.#listener.hasBase(reached) ? untilMs : reached.restorableMs;
    const end = { ...reached, restorableMs, counts: [{ partitionCount, untilMs }, former] };
    if (isMarked || this.#hasGrown) await this.#marks.write(this.#markOf(end));
    this.#end = end;
  }

  #markOf({ counts = [], ...end }: ArchiveEnd): Mark {
    const [{ flags }, { removal }] = [this.#parts, this.#replica.state()];
    const hasSettings = flags !== undefined && this.#place.partitionId === 1;
    const settings = hasSettings ? { flags, levelMax: LEVELS.max } : undefined;
    const partitionCount = partitionCountOf(this.#parts, this.#replica);
    const hasFormer = this.#place.partitionId === 1;
    const formerCount = counts.find((count) => hasFormer && count !== undefined && count.partitionCount < partitionCount);
    return { ...end, partitionCount, formerCount, deletion: removal.deletion, settings };
  }
}
