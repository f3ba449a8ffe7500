/**
 * What exporters read of a partition on this broker: committed records as they are in the log, and
 * the state as events. Exporters work on other threads, so nothing is decoded here.
 */
import type { LastRestore } from '../../../../core/engine/state/timeline.ts';
import { BatchWriter } from '../../../../core/protocol/batch-codec.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { isContinued } from '../../../../core/protocol/record-codec.ts';
import { turn } from '../../../platform/event-loop.ts';
import { lastEntryOf } from '../../log/batch.ts';
import type { Allocate } from '../../log/frame-cursor.ts';
import type { Snapshot } from '../../store/snapshot.ts';
import { CompleteBatches } from '../raft/complete-batches.ts';
import { beginsLog } from '../raft/raft-entries.ts';
import { type BatchBody, type PackedRecords, packBatches } from './packed-records.ts';
import { type CommittedLog, committedFrom, readCommitted } from './record-reader.ts';

/** Bytes that are read at once: less than a millisecond of work. */
const PIECE_BYTES = 256 * 1024;
/** Memory that all readers share. New buffers would make V8 collect the whole heap after some megabytes of records. */
const SCRATCH_BYTES = 4 * 1024 * 1024;
let scratch: Buffer | undefined;

/** The committed records and the state of one partition. */
export interface ExportSource {
  /** The oldest position that is still in the log. */
  readonly firstPosition: number;
  /** Whether nothing was deleted from the log yet. */
  readonly isWhole: boolean;
  readonly committedPosition: number;
  /** Position of the newest record. It may not be committed yet. */
  readonly lastPosition: number;
  /** Undefined if the partition was never restored. */
  readonly lastRestore?: LastRestore | undefined;
  /** Opens a reader that begins at a position. It must not be older than {@link firstPosition}. */
  open(position: number): PackedReader;
  /** The first position of the newest segments that have at most this many bytes together. */
  firstPositionWithin(bytes: number): number;
  /**
   * Returns the current state as events: definitions first, then instances, then what belongs to them. Its position may
   * not be committed yet.
   */
  snapshot(): Promise<Snapshot<AnyRecord>>;
}

/** Reads packed records in order. */
export interface PackedReader {
  /**
   * Returns the next records; undefined when the reader has caught up: await {@link more}. A
   * problem: the log cannot be read, or the position was deleted from it.
   */
  next(): Promise<PackedRecords | Problem | undefined>;
  /** Resolves when there may be further records, or when the signal aborts. */
  more(signal: AbortSignal): Promise<void>;
  close(): void;
}

/** The state of a partition while it works. */
export interface LiveState {
  /** Position of the newest record. The state has all events up to here. */
  lastPosition(): number;
  lastRestore?(): LastRestore | undefined;
  /** Returns the state as events, at a moment when no log entry is half applied. */
  snapshot(): Promise<Snapshot<AnyRecord>>;
}

/** The export source over the log of a partition. */
export class LogExportSource implements ExportSource {
  readonly #committed: CommittedLog;
  readonly #state: LiveState;

  constructor(committed: CommittedLog, state: LiveState) {
    this.#committed = committed;
    this.#state = state;
  }

  get lastPosition(): number {
    return this.#state.lastPosition();
  }

  snapshot(): Promise<Snapshot<AnyRecord>> {
    return this.#state.snapshot();
  }

  get lastRestore(): LastRestore | undefined {
    return this.#state.lastRestore?.();
  }

  get firstPosition(): number {
    return this.#committed.log.firstPosition;
  }

  get isWhole(): boolean {
    return beginsLog(this.firstPosition);
  }

  get committedPosition(): number {
    return this.#committed.committedPosition;
  }

  firstPositionWithin(bytes: number): number {
    return this.#committed.log.firstPositionWithin(bytes);
  }

  open(position: number): PackedReader {
    const committed = this.#committed;
    const reader = readCommitted(committed, position);
    const complete = new CompleteBatches<BatchBody>();
    let firstPosition = position;
    return {
      async next() {
        for (;;) {
          await turn();
          const read = reader.next(PIECE_BYTES, borrowScratch());
          if (read === undefined || isProblem(read)) return read;
          const batches = read.batches.flatMap((batch) => addBorrowed(complete, batch));
          if (batches.length === 0 && !complete.isWhole) continue;
          // Some positions have no record, because only Raft needs them.
          const lastPosition = complete.isWhole ? reader.nextPosition - 1 : (batches.at(-1)?.lastPosition ?? 0);
          const packed = packBatches(batches, { firstPosition, lastPosition, term: read.batches.at(-1)?.term ?? 0 });
          firstPosition = lastPosition + 1;
          return packed;
        }
      },
      more: (signal) => committedFrom(committed, reader.nextPosition, signal, true),
      close: () => reader.close(),
    };
  }
}

/** Returns an allocator over the shared memory. What it gives out is valid until the next call of this function. */
function borrowScratch(): Allocate {
  let used = 0;
  return (bytes) => {
    if (used + bytes > SCRATCH_BYTES) return Buffer.allocUnsafeSlow(bytes);
    scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
    used += bytes;
    return scratch.subarray(used - bytes, used);
  };
}

/** The records of one command can span several batches. A batch that waits for the rest outlives the shared memory, so it is copied. */
function addBorrowed(complete: CompleteBatches<BatchBody>, { term, firstPosition, lastPosition, body }: BatchBody): readonly BatchBody[] {
  const last = lastEntryOf(body);
  const waits = last !== undefined && isContinued(last);
  return complete.add({ term, firstPosition, lastPosition, body: waits ? Buffer.from(body) : body }, last);
}

/** Packs the records of a snapshot in pieces. All of them have the position of the snapshot. */
export async function* packedSnapshot({ position, chunks }: Snapshot<AnyRecord>): AsyncIterable<PackedRecords> {
  const writer = new BatchWriter();
  const { out } = writer;
  const piece = (): PackedRecords => {
    const bytes = new Uint8Array(out.view(0, out.length));
    out.reset();
    writer.beginBatch();
    return { firstPosition: position, lastPosition: position, term: 0, bytes, start: 0 };
  };
  for await (const record of chunks) {
    writer.add(record, '');
    if (out.length >= PIECE_BYTES) yield piece();
  }
  if (out.length > 0) yield piece();
}
