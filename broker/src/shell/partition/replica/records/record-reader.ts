/** Reads the committed records of a partition from the log, and decodes them on request. */

import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import { expandRecord } from '../../../../core/protocol/expand-record.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { turn } from '../../../platform/event-loop.ts';
import { type LogBatch, lastEntryOf } from '../../log/batch.ts';
import type { Log } from '../../log/log.ts';
import { LogReader, type LogView } from '../../log/reader.ts';
import type { RecordReader } from '../partition.ts';
import { CompleteBatches } from '../raft/complete-batches.ts';

/** Bytes that are read and decoded before other work gets a turn: some milliseconds. */
const PIECE_BYTES = 256 * 1024;

/** The committed part of a log. */
export interface CommittedLog {
  readonly log: Log;
  readonly committedPosition: number;
  /**
   * Calls the listener whenever more is committed. Returns a function that removes it. If the listener `acceptsDelay`, the leader may hold
   * events back for some milliseconds, to commit them with the next command.
   */
  onCommit(listener: () => void, acceptsDelay: boolean): () => void;
}

/** A record reader over the log of one partition. */
export class LogRecordReader implements RecordReader {
  readonly firstPosition: number;
  readonly #committed: CommittedLog;
  readonly #reader: LogReader;
  readonly #batches = new CompleteBatches<LogBatch>();
  /** Decodes the batches that were read. */
  #records: Iterator<DecodedRecord> = [].values();
  /** The record that is returned next; undefined when nothing is left of what was read. */
  #following: DecodedRecord | undefined;
  /**
   * Records before this position are skipped. It is where the current step (the records of one command) begins, or where the reader began.
   */
  #from = 0;
  #isClosed = false;

  /** Begins at `position`, or at the oldest record if that position was deleted. */
  constructor(committed: CommittedLog, position: number) {
    this.#committed = committed;
    this.firstPosition = committed.log.firstPosition;
    this.#reader = readCommitted(committed, Math.max(position, this.firstPosition));
  }

  get nextPosition(): number {
    return this.#following?.record.position ?? this.#reader.nextPosition;
  }

  async next(max: number): Promise<readonly AnyRecord[]> {
    await turn();
    while (this.#following === undefined) {
      // The first batches of a large step were read earlier, and are decoded with its last.
      if (this.#batches.isWhole) this.#from = this.#reader.nextPosition;
      const read = this.#isClosed ? undefined : this.#reader.next(PIECE_BYTES);
      if (read === undefined) return [];
      if (isProblem(read)) throw new Error(read.problem);
      this.#records = decode(
        read.batches.flatMap((batch) => this.#batches.add(batch, lastEntryOf(batch.body))),
        this.#from,
      );
      this.#following = this.#records.next().value;
    }
    return this.#take(max);
  }

  more(signal: AbortSignal): Promise<void> {
    return this.#following !== undefined ? Promise.resolve() : committedFrom(this.#committed, this.#reader.nextPosition, signal, false);
  }

  close(): void {
    this.#isClosed = true;
    this.#reader.close();
  }

  #take(max: number): AnyRecord[] {
    const records: AnyRecord[] = [];
    for (let bytes = 0; records.length < max && bytes < PIECE_BYTES && this.#following !== undefined;) {
      records.push(this.#following.record);
      bytes += this.#following.bytes;
      this.#following = this.#records.next().value;
    }
    return records;
  }
}

interface DecodedRecord {
  readonly record: AnyRecord;
  /** Its size in the log. */
  readonly bytes: number;
}

/** Decodes the records of batches from a position on, one at a time. */
function* decode(batches: readonly LogBatch[], from: number): Generator<DecodedRecord, undefined> {
  for (const { body } of batches) {
    const reader = new BatchReader(body);
    while (reader.next()) {
      const records = expandRecord(reader.record());
      for (const record of records) if (record.position >= from) yield { record, bytes: (reader.end - reader.start) / records.length };
    }
  }
}

/** Resolves when there are committed entries from `position` on, or when the signal aborts. */
export function committedFrom(committed: CommittedLog, position: number, signal: AbortSignal, acceptsDelay: boolean): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted || position <= committed.committedPosition) return resolve();
    const done = (): void => {
      stop();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const stop = committed.onCommit(done, acceptsDelay);
    signal.addEventListener('abort', done);
  });
}

/** Opens a reader for which the log ends with the last committed position. */
export function readCommitted(committed: CommittedLog, position: number): LogReader {
  const view: LogView = {
    get disk() {
      return committed.log.disk;
    },
    get directory() {
      return committed.log.directory;
    },
    get firstPosition() {
      return committed.log.firstPosition;
    },
    get flushedPosition() {
      return Math.min(committed.committedPosition, committed.log.flushedPosition);
    },
    get generation() {
      return committed.log.generation;
    },
    segmentAt: (at) => committed.log.segmentAt(at),
  };
  return new LogReader(view, position);
}
