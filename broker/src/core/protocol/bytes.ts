/**
 * Growing byte writer and bounded reader under every codec of the protocol; they know numbers and
 * text, nothing of records.
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A varint of a safe integer needs at most eight bytes of seven bits. */
const VARINT_BYTES_MAX = 8;
const INITIAL_BYTES = 4096;
const HIGH_UNIT = 0x1_0000_0000;
const INT_UNIT = 0x8000_0000;
/**
 * Text up to this many UTF-16 units is copied by hand when it is ASCII, which beats the call into
 * the encoder.
 */
const SHORT_TEXT_UNITS = 64;

/**
 * Slots in the cache of short strings that were read before; a hash of a string's bytes gives its slot. Most strings in records are names
 * that repeat, and comparing one costs less than decoding it again. Must be a power of two.
 */
const KNOWN_TEXTS = 2048;
const knownTexts: string[] = Array<string>(KNOWN_TEXTS).fill('');
/** Their bytes, which compare faster than the units of a string. */
const knownBytes = new Uint8Array(KNOWN_TEXTS * SHORT_TEXT_UNITS);

interface LongTexts {
  writeLongText(value: string): void;
}

/**
 * Appends numbers and text to one buffer that doubles as needed; reset and reuse it instead of
 * making new ones.
 */
export class ByteWriter {
  #bytes = new Uint8Array(INITIAL_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;
  readonly #longTexts: LongTexts | undefined;

  /**
   * `longTexts` takes over {@link ByteWriter.longText}, so that a batch can deduplicate long strings. It is a delegate and not a subclass,
   * because V8 would compile each codec a second time for a subclass.
   */
  constructor(longTexts?: LongTexts) {
    this.#longTexts = longTexts;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  /** Forgets what was written; the buffer is kept. */
  reset(): void {
    this.#length = 0;
  }

  /** A copy of what was written from `start` on. */
  take(start = 0): Uint8Array {
    return this.#bytes.slice(start, this.#length);
  }

  /** What was written between two places; valid until the next write. */
  view(start: number, end: number): Uint8Array {
    return this.#bytes.subarray(start, end);
  }

  /** Forgets what was written from `length` on. */
  cut(length: number): void {
    this.#length = length;
  }

  /** Forgets the first `count` bytes. */
  shift(count: number): void {
    this.#bytes.copyWithin(0, count, this.#length);
    this.#length -= count;
  }

  /** Sets or clears bits of a byte that is written already. */
  patchBits(at: number, bits: number, isSet: boolean): void {
    const byte = this.#bytes[at] ?? 0;
    this.#bytes[at] = isSet ? byte | bits : byte & ~bits;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** Unsigned 32 bit, little endian. */
  u32(value: number): void {
    this.lowBytes(value, 4);
  }

  /** The lowest `count` bytes of a number, little endian; four at most. */
  lowBytes(value: number, count: number): void {
    this.#reserve(4);
    this.#view.setInt32(this.#length, value, true);
    this.#length += count;
  }

  /** Overwrites four bytes at `at`: for lengths that are known only afterwards. */
  patchU32(at: number, value: number): void {
    this.#view.setUint32(at, value, true);
  }

  /** A safe integer >= 0 in eight bytes, little endian. */
  u64(value: number): void {
    this.#reserve(8);
    const isSmall = value < HIGH_UNIT;
    this.#view.setUint32(this.#length, isSmall ? value : value % HIGH_UNIT, true);
    this.#view.setUint32(this.#length + 4, isSmall ? 0 : Math.floor(value / HIGH_UNIT), true);
    this.#length += 8;
  }

  /** A signed 64-bit bigint, little endian. */
  i64(value: bigint): void {
    this.#reserve(8);
    this.#view.setBigInt64(this.#length, value, true);
    this.#length += 8;
  }

  /** A safe integer >= 0 in one to eight bytes, least significant group first. */
  varint(value: number): void {
    if (value < 0x80 && this.#length < this.#bytes.length) this.#bytes[this.#length++] = value;
    else this.#longVarint(value);
  }

  #longVarint(value: number): void {
    this.#reserve(VARINT_BYTES_MAX);
    const bytes = this.#bytes;
    let at = this.#length;
    let high = value;
    // A shift knows only 32 bits. `|` gives the lowest of them for every safe integer, and is faster than `%`.
    for (; high >= INT_UNIT; high = Math.floor(high / 0x80)) bytes[at++] = high | 0x80;
    let low = high | 0;
    for (; low >= 0x80; low >>>= 7) bytes[at++] = low | 0x80;
    bytes[at] = low;
    this.#length = at + 1;
  }

  /** A safe integer of either sign: zigzag, then varint. */
  signed(value: number): void {
    this.varint(value < 0 ? -value * 2 - 1 : value * 2);
  }

  /** UTF-8 text behind its byte length. */
  text(value: string): void {
    if (value.length <= SHORT_TEXT_UNITS && this.#shortAscii(value)) return;
    this.#reserve(value.length * 3 + VARINT_BYTES_MAX);
    // The length of ASCII is known before. Other text has more bytes, and is moved if its length needs more, too.
    const lengthAt = this.#length;
    const start = lengthAt + varintBytes(value.length);
    const { written } = encoder.encodeInto(value, this.#bytes.subarray(start));
    const wanted = lengthAt + varintBytes(written);
    if (wanted !== start) this.#bytes.copyWithin(wanted, start, start + written);
    this.varint(written);
    this.#length += written;
  }

  /** Text that other records may repeat: variables. By default it is written like any other. */
  longText(value: string): void {
    if (this.#longTexts === undefined) this.text(value);
    else this.#longTexts.writeLongText(value);
  }

  /** Raw bytes whose number the reader knows. */
  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** Raw bytes behind their length. */
  bytes(value: Uint8Array): void {
    this.varint(value.length);
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  #shortAscii(value: string): boolean {
    this.#reserve(value.length + 1);
    const bytes = this.#bytes;
    const start = this.#length + 1;
    for (let index = 0; index < value.length; index++) {
      const unit = value.charCodeAt(index);
      if (unit >= 0x80) return false;
      bytes[start + index] = unit;
    }
    this.#bytes[this.#length] = value.length;
    this.#length = start + value.length;
    return true;
  }

  #reserve(count: number): void {
    if (this.#length + count > this.#bytes.length) this.#grow(this.#length + count);
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

/** Returns the bytes of a varint below 2^32. */
function varintBytes(value: number): number {
  return Math.ceil((32 - Math.clz32(value | 1)) / 7);
}

/**
 * Reads what a {@link ByteWriter} wrote; throws RangeError when the bytes end early, which the
 * log's checksum makes a bug, not an input.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at: number;
  #end: number;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#at = start;
    this.#end = end;
  }

  get done(): boolean {
    return this.#at >= this.#end;
  }

  get position(): number {
    return this.#at;
  }

  /** Goes on with another part of the same bytes. */
  seek(start: number, end: number): void {
    this.#at = start;
    this.#end = end;
  }

  byte(): number {
    const at = this.#at;
    if (at >= this.#end) throw this.#endedEarly(1);
    this.#at = at + 1;
    return this.#bytes[at] as number;
  }

  u32(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  u64(): number {
    const at = this.#advance(8);
    return this.#view.getUint32(at, true) + this.#view.getUint32(at + 4, true) * HIGH_UNIT;
  }

  i64(): bigint {
    return this.#view.getBigInt64(this.#advance(8), true);
  }

  varint(): number {
    const bytes = this.#bytes;
    const end = this.#end;
    let at = this.#at;
    let value = 0;
    // Four groups are a small integer, which needs no floating point.
    for (let shift = 0; shift < 28 && at < end; shift += 7) {
      const group = bytes[at++] as number;
      value |= (group & 0x7f) << shift;
      if (group >= 0x80) continue;
      this.#at = at;
      return value;
    }
    this.#at = at;
    return this.#highGroups(value);
  }

  signed(): number {
    const value = this.varint();
    if (value < INT_UNIT) return (value >>> 1) ^ -(value & 1);
    // `&` gives the lowest bit of every safe integer, and is faster than `%`.
    return (value & 1) === 0 ? value / 2 : -(value + 1) / 2;
  }

  text(): string {
    const length = this.varint();
    const start = this.#advance(length);
    return length <= SHORT_TEXT_UNITS ? this.#shortText(start, length) : decoder.decode(this.#bytes.subarray(start, start + length));
  }

  /** Reads what {@link ByteWriter.longText} wrote. */
  longText(): string {
    return this.text();
  }

  /** Reads something that begins at an earlier place, then goes on from here. */
  readAt<T>(start: number, read: () => T): T {
    const at = this.#at;
    const end = this.#end;
    this.seek(start, at);
    const found = read();
    this.seek(at, end);
    return found;
  }

  /** So many raw bytes. */
  raw(length: number): Uint8Array {
    const start = this.#advance(length);
    // A copy, also of a Node Buffer: a view would keep the whole buffer in memory.
    return new Uint8Array(this.#bytes.subarray(start, start + length));
  }

  bytes(): Uint8Array {
    const length = this.varint();
    const start = this.#advance(length);
    // A copy, also of a Node Buffer: a view would keep the whole buffer in memory.
    return new Uint8Array(this.#bytes.subarray(start, start + length));
  }

  /** Reads the rest of a varint. `low`: its first four groups. */
  #highGroups(low: number): number {
    let value = low;
    let scale = 2 ** 28;
    for (let count = 4; count < VARINT_BYTES_MAX; count++) {
      const group = this.byte();
      value += (group & 0x7f) * scale;
      if (group < 0x80) return value;
      scale *= 0x80;
    }
    throw new RangeError(`Expected a number of at most ${VARINT_BYTES_MAX} bytes, but it goes on at byte ${this.#at}`);
  }

  #shortText(start: number, length: number): string {
    const bytes = this.#bytes;
    const end = start + length;
    // A hash of four bytes is enough to choose the slot, because the string in that slot is then compared in full.
    const some = (bytes[start] ?? 0) + (bytes[start + (length >> 1)] ?? 0) * 5 + (bytes[end - 2] ?? 0) * 11 + (bytes[end - 1] ?? 0) * 67;
    const place = (some + length * 131) & (KNOWN_TEXTS - 1);
    const known = knownTexts[place] as string;
    const knownAt = place * SHORT_TEXT_UNITS;
    let same = 0;
    if (known.length === length) while (same < length && knownBytes[knownAt + same] === bytes[start + same]) same++;
    return same === length && known.length === length ? known : this.#newShortText(start, end, place);
  }

  #newShortText(start: number, end: number, place: number): string {
    const bytes = this.#bytes;
    let text = '';
    for (let index = start; index < end; index++) {
      const unit = bytes[index] ?? 0;
      if (unit >= 0x80) return decoder.decode(bytes.subarray(start, end));
      text += String.fromCharCode(unit);
    }
    for (let index = start; index < end; index++) knownBytes[place * SHORT_TEXT_UNITS + index - start] = bytes[index] ?? 0;
    knownTexts[place] = text;
    return text;
  }

  #advance(count: number): number {
    const start = this.#at;
    if (start + count > this.#end) throw this.#endedEarly(count);
    this.#at = start + count;
    return start;
  }

  #endedEarly(count: number): RangeError {
    return new RangeError(`Expected ${count} more bytes at byte ${this.#at}, but the record ends at ${this.#end}`);
  }
}
