/** The records of the next batch. Each gets its position when it is added, and is encoded when the bytes are needed. */
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { markContinued } from '../../../core/protocol/record-codec.ts';
import { ENTRY_LENGTH_BYTES, type PackedEntries } from '../../log/batch.ts';

/** A place in a batch, for {@link RecordBatch.cutTo}. */
export interface BatchMark {
  readonly bytes: number;
  readonly position: number;
}

/**
 * Records that are appended together. A batch above the size of a frame becomes several frames, and
 * a restart ignores them when the last one is missing.
 */
export class RecordBatch {
  readonly #writer = new BatchWriter();
  readonly #frameBytesMax: number;
  /** The newest records, and the source of each; see {@link add}. */
  #unencoded: AnyRecord[] = [];
  #sources: string[] = [];
  /** Offset of each encoded record. */
  #starts: number[] = [];
  /** Index of the first record of each frame but the first one. Mostly there is none. */
  #frames: number[] = [];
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

  get records(): number {
    return this.#starts.length + this.#unencoded.length;
  }

  get bytes(): number {
    this.encode();
    return this.#writer.length;
  }

  /**
   * Sets the position of a record. The record must be new, because it is changed.
   * `source`: the variables of the command that it follows from.
   */
  add(record: AnyRecord, source = ''): void {
    (record as { position: number }).position = this.#nextPosition++;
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
    const start = this.#writer.length;
    this.#writer.add(record, source);
    if (this.#writer.length > this.#frameBytesMax && this.#isFrameFull(start)) {
      // A frame is read alone, so the record is written again: as the first of the next frame.
      this.#writer.cut(start);
      this.#writer.beginBatch();
      this.#writer.add(record, source);
      this.#frames.push(this.#starts.length);
    }
    this.#starts.push(start);
  }

  /** Whether the record that begins at `start` does not fit into the last frame. */
  #isFrameFull(start: number): boolean {
    const frameStart = this.#starts[this.#frames.at(-1) ?? 0] ?? start;
    return this.#writer.length - frameStart > this.#frameBytesMax && start > frameStart;
  }

  mark(): BatchMark {
    return { bytes: this.bytes, position: this.#nextPosition };
  }

  /** Removes the records that were added after the mark. */
  cutTo(mark: BatchMark): void {
    this.encode();
    this.#starts.length -= this.#nextPosition - mark.position;
    this.#frames = this.#frames.filter((first) => first < this.#starts.length);
    this.#nextPosition = mark.position;
    this.#writer.cut(mark.bytes);
    this.#writer.beginBatch();
  }

  /** Leaves out the next position, which another entry of the log has. The batch must be empty. */
  skip(): void {
    this.#nextPosition++;
  }

  /** Returns the batch as frames in order. Their memory is valid until a further record is encoded. */
  frames(): readonly PackedEntries[] {
    this.encode();
    if (this.#starts.length === 0) return [];
    const firstPosition = this.#nextPosition - this.#starts.length;
    return [0, ...this.#frames].map((from, index) => {
      const to = this.#frames[index] ?? this.#starts.length;
      // The mark may be there from an earlier call, and what was behind it was removed.
      markContinued(this.#writer, (this.#starts[to - 1] ?? 0) + ENTRY_LENGTH_BYTES, to < this.#starts.length);
      const body = this.#writer.view(this.#starts[from] ?? 0, this.#starts[to] ?? this.#writer.length);
      return { firstPosition: firstPosition + from, count: to - from, body };
    });
  }

  /** Removes the first `count` records, which are in the log: whole frames. The others stay. */
  drop(count: number): void {
    const bytes = this.#starts[count] ?? this.#writer.length;
    this.#writer.shift(bytes);
    this.#starts = this.#starts.slice(count).map((start) => start - bytes);
    this.#frames = this.#frames.filter((first) => first > count).map((first) => first - count);
    this.#writer.beginBatch();
  }

  /** Removes the records of {@link frames}, which are in the log. */
  clear(): void {
    this.#writer.reset();
    this.#writer.beginBatch();
    this.#starts = [];
    this.#frames = [];
  }
}
