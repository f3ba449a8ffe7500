/** The records of the next batch. Each gets its position when it is added, and is encoded when the bytes are needed. */

import { BatchWriter } from '../../../../core/protocol/batch-codec.ts';
import { positionCountOf } from '../../../../core/protocol/expand-record.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { markContinued } from '../../../../core/protocol/record-codec.ts';
import { ENTRY_LENGTH_BYTES, type PackedEntries } from '../../log/batch.ts';

/**
 * From this many encoded records on, further ones are encoded at once. Deferring lets answers leave sooner, which matters only in a small
 * batch.
 */
const DEFERRING_RECORDS_MAX = 100;

/** A place in a batch, for {@link RecordBatch.cutTo}. */
export interface BatchMark {
  readonly bytes: number;
  /** The position of the first record after the mark. */
  readonly position: number;
  /** The byte offset of the last record before the mark. */
  readonly lastStart: number;
}

/**
 * Records that are appended together. A batch above the size of a frame becomes several frames, and
 * a restart ignores them when the last one is missing.
 */
export class RecordBatch {
  readonly #writer = new BatchWriter();
  readonly #out = this.#writer.out;
  readonly #frameBytesMax: number;
  /** The records that are not encoded yet, and for each the `source` that {@link add} got. */
  #unencoded: AnyRecord[] = [];
  #sources: string[] = [];
  /** How many log positions the encoded records take. One record can stand for several. */
  #encoded = 0;
  /** Offset of the newest encoded record. */
  #lastStart = 0;
  /** The end of each frame but the last one. Mostly there is none. */
  #frameEnds: BatchMark[] = [];
  #nextPosition: number;

  /**
   * `frameBytesMax`: limit of the records in one frame. A single larger record has a frame of its
   * own.
   */
  constructor(lastPosition: number, frameBytesMax: number) {
    this.#nextPosition = lastPosition + 1;
    this.#frameBytesMax = frameBytesMax;
  }

  /** Position of the newest record; 0 when there was none yet. */
  get lastPosition(): number {
    return this.#nextPosition - 1;
  }

  /** Counts a record once for each of its positions. */
  get records(): number {
    return this.#encoded + this.#nextPosition - (this.#unencoded[0]?.position ?? this.#nextPosition);
  }

  get bytes(): number {
    this.encode();
    return this.#out.length;
  }

  /**
   * Adds a record, and assigns its position in place, so the record must not be shared. `source`: the variables of the command that caused
   * it, which the encoding can refer to instead of repeating them.
   */
  add(record: AnyRecord, source = ''): void {
    (record as { position: number }).position = this.#nextPosition;
    this.#nextPosition += positionCountOf(record);
    if (this.#encoded >= DEFERRING_RECORDS_MAX && this.#unencoded.length === 0) return this.#encode(record, source);
    this.#unencoded.push(record);
    this.#sources.push(source);
  }

  /** Encodes the added records now. A caller with time to spare makes the next append faster. */
  encode(): void {
    if (this.#unencoded.length === 0) return;
    const records = this.#unencoded;
    const sources = this.#sources;
    this.#unencoded = [];
    this.#sources = [];
    for (let index = 0; index < records.length; index++) this.#encode(records[index] as AnyRecord, sources[index] as string);
  }

  #encode(record: AnyRecord, source: string): void {
    const start = this.#out.length;
    this.#writer.add(record, source);
    if (this.#out.length > this.#frameBytesMax && this.#isFrameFull(start)) {
      // A frame is read alone, so the record is written again: as the first of the next frame.
      this.#out.cut(start);
      this.#writer.beginBatch();
      this.#writer.add(record, source);
      this.#frameEnds.push({ bytes: start, position: record.position, lastStart: this.#lastStart });
    }
    this.#lastStart = start;
    this.#encoded += positionCountOf(record);
  }

  /** Whether the record that begins at `start` does not fit into the last frame. */
  #isFrameFull(start: number): boolean {
    const frameStart = this.#frameEnds.at(-1)?.bytes ?? 0;
    return this.#out.length - frameStart > this.#frameBytesMax && start > frameStart;
  }

  mark(): BatchMark {
    return { bytes: this.bytes, position: this.#nextPosition, lastStart: this.#lastStart };
  }

  /** Removes the records that were added after the mark. */
  cutTo(mark: BatchMark): void {
    this.encode();
    this.#encoded -= this.#nextPosition - mark.position;
    this.#lastStart = mark.lastStart;
    this.#frameEnds = this.#frameEnds.filter(({ position }) => position < mark.position);
    this.#nextPosition = mark.position;
    this.#out.cut(mark.bytes);
    this.#writer.beginBatch();
  }

  /** Leaves out the next position, which another entry of the log has. The batch must be empty. */
  skip(): void {
    this.#nextPosition++;
  }

  /** Returns the batch as frames in order. Their memory is valid until a further record is encoded. */
  frames(): readonly PackedEntries[] {
    this.encode();
    if (this.#encoded === 0) return [];
    return [...this.#frameEnds, this.mark()].map((end, index, ends) => {
      const start = index === 0 ? undefined : ends[index - 1];
      const firstPosition = start?.position ?? this.#nextPosition - this.#encoded;
      // The flag is also cleared: an earlier call may have set it, and the following frames may have been cut off since.
      markContinued(this.#out, end.lastStart + ENTRY_LENGTH_BYTES, index < ends.length - 1);
      return { firstPosition, count: end.position - firstPosition, body: this.#out.view(start?.bytes ?? 0, end.bytes) };
    });
  }

  /** Removes the first `count` records, which are in the log: whole frames. The others stay. */
  drop(count: number): void {
    const firstKept = this.#nextPosition - this.records + count;
    const dropped = this.#frameEnds.find(({ position }) => position === firstKept)?.bytes ?? this.#out.length;
    this.#out.shift(dropped);
    this.#encoded -= count;
    this.#lastStart -= dropped;
    this.#frameEnds = this.#frameEnds
      .filter(({ position }) => position > firstKept)
      .map(({ bytes, position, lastStart }) => ({ bytes: bytes - dropped, position, lastStart: lastStart - dropped }));
    this.#writer.beginBatch();
  }

  /** Removes the records of {@link frames}, which are in the log. */
  clear(): void {
    this.#out.reset();
    this.#writer.beginBatch();
    this.#encoded = 0;
    this.#frameEnds = [];
  }
}
