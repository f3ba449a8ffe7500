/** Records in the binary form of the log, as they go from a partition to the threads of exporters. */
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import type { LogBatch } from '../../log/batch.ts';

/** Which part of the log some records are. Positions in it can be without a record. */
export interface LogRange {
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** Term of the leader that wrote the last one. */
  readonly term: number;
}

/** All records of a part of the log. */
export interface PackedRecords extends LogRange {
  /** The batches of the log, for a {@link BatchReader}. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /**
   * The offset of the first record in the range. Earlier ones are included only because later ones refer to them. One record can stand for
   * several positions, so the first may begin before {@link firstPosition}.
   */
  readonly start: number;
}

export type BatchBody = LogRange & Pick<LogBatch, 'body'>;

/** Copies batches into memory of their own, which can be moved to another thread. */
export function packBatches(batches: readonly BatchBody[], range: LogRange): PackedRecords {
  const bytes = new Uint8Array(batches.reduce((sum, { body }) => sum + body.length, 0));
  let at = 0;
  for (const { body } of batches) {
    bytes.set(body, at);
    at += body.length;
  }
  const [first] = batches;
  return { ...range, bytes, start: first === undefined ? 0 : startOf(first, range.firstPosition) };
}

/** Returns where the record with a position begins in a batch. */
export function startOf({ body, firstPosition }: BatchBody, position: number): number {
  const reader = new BatchReader(body);
  let start = 0;
  for (let next = firstPosition; next < position && reader.next(); start = reader.end) {
    next += reader.positionCount();
    if (next > position) break;
  }
  return start;
}

/** Returns the first record; undefined if there is none. */
export function firstOf({ bytes, start }: PackedRecords): AnyRecord | undefined {
  const reader = new BatchReader(bytes, start);
  return reader.next() ? reader.record() : undefined;
}
