/**
 * Encodes and decodes a batch: the records that are written to the log together. Most records repeat others: the events of a command have
 * the same source position and time, name the same process, and repeat the command's variables. Two back references save those bytes:
 *
 * - A record can name an earlier one, its *base*, and store only what differs from it.
 * - A long string can be stored as a range of a *source* string (the command's variables), which is written once.
 *
 * Nothing refers to another batch, so a log can begin with any batch.
 */

import { ByteReader, ByteWriter } from './bytes.ts';
import { positionCountOf } from './expand-record.ts';
import type { AnyRecord } from './record.ts';
import {
  type BaseAt,
  type BaseRecord,
  hasBase,
  hasCaller,
  isInBatch,
  kindOf,
  readRecord,
  typeNumberOf,
  writeBatchRecord,
} from './record-codec.ts';
import { plainRun } from './values/plain-run.ts';

/** Size of the length in front of each record. */
const LENGTH_BYTES = 4;
/** A shorter text takes fewer bytes than a reference to an earlier one. In UTF-16 units. */
const REPEATED_UNITS_MIN = 12;

/** The tag before a long string. WHOLE: the string itself follows. */
const WHOLE = 0;
/** The string is a range of a source that was written earlier in the batch. */
const REPEATED = 1;
/** The string is a range of a source that is written here. Later strings can refer to that source, too. */
const FIRST = 2;

/** Writes the records of one batch, each behind its length. */
export class BatchWriter {
  readonly out: ByteWriter = new ByteWriter(this);
  /** The newest record without a base of each value type, by its number. */
  #bases: (BaseRecord | undefined)[] = [];
  /** The current source: the string in which the long strings of the next records are searched. */
  #source = '';
  /** The byte offset at which the source was written; -1 until it is written. */
  #sourceStart = -1;
  /** Records repeat the source from left to right, so each search begins after the last match. In UTF-16 units. */
  #searched = 0;

  /** `source`: a text that the record and those behind it repeat in part: the variables of their command. */
  add(record: AnyRecord, source: string): void {
    if (source !== this.#source) this.#setSource(source);
    // Assigned even if the strings are equal: an equal string of another command is another object, and each record would compare it
    // character by character.
    this.#source = source;
    const { out } = this;
    const kind = kindOf(record);
    const start = out.length + LENGTH_BYTES;
    let base = this.#bases[kind.typeNumber];
    if (base !== undefined && !isAlike(base.record, record)) base = undefined;
    if (base === undefined) this.#bases[kind.typeNumber] = { start, record };
    out.u32(0);
    writeBatchRecord(out, record, kind, base);
    out.patchU32(start - LENGTH_BYTES, out.length - start);
  }

  /** Returns a copy of what was written. */
  take(): Uint8Array {
    return this.out.take();
  }

  /** The next record begins another batch, so it refers to none before. */
  beginBatch(): void {
    this.#bases = [];
    this.#setSource('');
  }

  writeLongText(value: string): void {
    const { out } = this;
    const from = value.length < REPEATED_UNITS_MIN ? -1 : this.#search(value);
    if (from < 0) {
      out.byte(WHOLE);
      out.text(value);
      return;
    }
    const start = out.length;
    if (this.#sourceStart < 0) {
      out.byte(FIRST);
      this.#sourceStart = out.length;
      out.text(this.#source);
    } else {
      out.byte(REPEATED);
      out.varint(start - this.#sourceStart);
    }
    out.varint(from);
    out.varint(value.length);
  }

  #setSource(source: string): void {
    this.#source = source;
    this.#sourceStart = -1;
    this.#searched = 0;
  }

  /** Returns where a text stands in the source; -1 if it does not. */
  #search(value: string): number {
    if (value === this.#source) return 0;
    const from = this.#source.indexOf(value, this.#searched);
    // After a miss nothing is searched any more: each search may read the whole source.
    this.#searched = from < 0 ? this.#source.length : from + value.length;
    return from;
  }
}

/** Whether a record can have another one as its base. */
function isAlike(base: AnyRecord, { sourcePosition, timestampMs, randomBytes }: AnyRecord): boolean {
  return base.sourcePosition === sourcePosition && base.timestampMs === timestampMs && base.randomBytes === randomBytes;
}

/** Reads the records of one batch, or of several batches behind one another. Each can be skipped. */
export class BatchReader extends ByteReader {
  readonly #bytes: Uint8Array;
  /** Where the current record begins and ends. */
  #start = 0;
  #end: number;
  /** The last base that was read of each value type, by its number. */
  readonly #bases: (BaseRecord | undefined)[] = [];
  #source = '';
  #sourceStart = -1;
  readonly #baseAt: BaseAt = (start, typeNumber) => this.#baseOf(start, typeNumber);

  /** `start`: where the first record begins that is wanted, with its length. */
  constructor(bytes: Uint8Array, start = 0) {
    super(bytes);
    this.#bytes = bytes;
    this.#end = start;
  }

  /** Goes to the next record. Returns false when there is none. */
  next(): boolean {
    if (this.#end >= this.#bytes.length) return false;
    this.seek(this.#end, this.#bytes.length);
    const length = this.u32();
    this.#start = this.position;
    this.#end = this.#start + length;
    return true;
  }

  /** Where the current record begins. */
  get start(): number {
    return this.#start;
  }

  /** Where the current record ends, and the next one begins. */
  get end(): number {
    return this.#end;
  }

  /** Decodes the current record. */
  record(): AnyRecord {
    this.seek(this.#start, this.#end);
    const record = this.decode(this.#bytes, this.#baseAt);
    if (!hasBase(this.#bytes, this.#start)) this.#bases[typeNumberOf(this.#bytes, this.#start)] = { start: this.#start, record };
    return record;
  }

  /** How many positions of the log the current record takes. */
  positionCount(): number {
    return typeNumberOf(this.#bytes, this.#start) === plainRun.number ? positionCountOf(this.record()) : 1;
  }

  /** Decodes the current record and all behind it. */
  rest(): AnyRecord[] {
    const records: AnyRecord[] = [];
    while (this.next()) records.push(this.record());
    return records;
  }

  override longText(): string {
    if (!isInBatch(this.#bytes, this.#start)) return this.text();
    const start = this.position;
    const form = this.byte();
    if (form === WHOLE) return this.text();
    if (form === FIRST) {
      this.#sourceStart = this.position;
      this.#source = this.text();
    } else this.#findSource(start - this.varint());
    const from = this.varint();
    return this.#source.slice(from, from + this.varint());
  }

  /** Decodes the record at the reader's position. */
  protected decode(_bytes: Uint8Array, baseAt: BaseAt): AnyRecord {
    return readRecord(this, baseAt);
  }

  #baseOf(start: number, typeNumber: number): AnyRecord {
    const known = this.#bases[typeNumber];
    return known?.start === start ? known.record : this.#readBase(start, typeNumber);
  }

  #readBase(start: number, typeNumber: number): AnyRecord {
    const record = this.readAt(start, () => this.decode(this.#bytes, this.#baseAt));
    this.#bases[typeNumber] = { start, record };
    return record;
  }

  #findSource(start: number): void {
    if (start === this.#sourceStart) return;
    this.#source = this.readAt(start, () => this.text());
    this.#sourceStart = start;
  }
}

/**
 * A reader that allocates less, for callers that keep no record: decoding the next record may overwrite this one and its value. The objects
 * inside a value, such as its lists, are never overwritten.
 */
export class ReusingBatchReader extends BatchReader {
  /** Two for each value type, because a base must outlive the records that refer to it. */
  readonly #records: (AnyRecord | undefined)[] = [];

  protected override decode(bytes: Uint8Array, baseAt: BaseAt): AnyRecord {
    const start = this.position;
    if (hasCaller(bytes, start)) return readRecord(this, baseAt);
    const slot = 2 * typeNumberOf(bytes, start) + (hasBase(bytes, start) ? 1 : 0);
    return (this.#records[slot] = readRecord(this, baseAt, this.#records[slot]));
  }
}
