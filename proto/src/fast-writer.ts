/**
 * Encodes generated messages about four times as fast as the stock writer: one shared buffer, no
 * list of chunks, lengths patched in afterwards. May not be used for anything asynchronous: a
 * message is written from first to last byte within one call.
 */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';

/** What ts-proto generates for a message, as far as it is needed here. */
export interface MessageEncoder<T> {
  encode(message: T, writer?: BinaryWriter): BinaryWriter;
}

/** Capacity the buffer begins with and shrinks back to after a very large message, bytes. */
const CAPACITY_MIN_BYTES = 64 * 1024;
/** A buffer up to this size is kept, or each batch of a busy stream would grow a new one, bytes. */
const CAPACITY_KEPT_BYTES = 1024 * 1024;
/**
 * Longest string whose bytes are written one by one; above it the native conversion wins,
 * characters.
 */
const SHORT_STRING_MAX_CHARACTERS = 48;
/** A varint of 64 bits, bytes. */
const VARINT_MAX_BYTES = 10;

let bytes = Buffer.allocUnsafeSlow(CAPACITY_MIN_BYTES);
let end = 0;
const starts: number[] = [];
const wide = new BigUint64Array(1);
const halves = new Uint32Array(wide.buffer);
const lowHalf = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1 ? 0 : 1;

/**
 * The bytes of a message, in a buffer of their own. Throws what the generated encoder throws:
 * numbers out of range.
 */
export function encodeMessage<T>(codec: MessageEncoder<T>, message: T): Buffer {
  end = 0;
  starts.length = 0;
  codec.encode(message, writer as unknown as BinaryWriter);
  const encoded = Buffer.from(bytes.subarray(0, end));
  if (bytes.length > CAPACITY_KEPT_BYTES) bytes = Buffer.allocUnsafeSlow(CAPACITY_MIN_BYTES);
  return encoded;
}

function reserve(count: number): void {
  if (end + count <= bytes.length) return;
  const grown = Buffer.allocUnsafeSlow(Math.max(bytes.length * 2, end + count));
  bytes.copy(grown, 0, 0, end);
  bytes = grown;
}

function varint(value: number): void {
  let rest = value >>> 0;
  while (rest > 0x7f) {
    bytes[end++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  bytes[end++] = rest;
}

function varint64(low: number, high: number): void {
  let lowRest = low;
  let highRest = high;
  while (highRest !== 0) {
    bytes[end++] = (lowRest & 0x7f) | 0x80;
    lowRest = ((lowRest >>> 7) | (highRest << 25)) >>> 0;
    highRest >>>= 7;
  }
  varint(lowRest);
}

/**
 * Bytes of characters below 128, written as they are; answers false (and leaves `end` alone) when
 * there is another one.
 */
function isWrittenAsAscii(value: string): boolean {
  const start = end + 1;
  for (let index = 0; index < value.length; index += 1) {
    const code = value.charCodeAt(index);
    if (code > 0x7f) return false;
    bytes[start + index] = code;
  }
  bytes[end] = value.length;
  end = start + value.length;
  return true;
}

function varintBytes(value: number): number {
  return value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x20_0000 ? 3 : value < 0x1000_0000 ? 4 : 5;
}

/** Writes the length of the bytes from `start` on into the `gap` bytes that were left before them. If the gap is too small, they move. */
function prefixLength(start: number, gap: number): void {
  const length = end - start;
  const missing = varintBytes(length) - gap;
  if (missing > 0) {
    reserve(missing);
    bytes.copyWithin(start + missing, start, end);
  }
  end = start - gap;
  varint(length);
  end += length;
}

/** The methods generated code calls, with the meaning BinaryWriter gives them. */
const writer = {
  uint32(value: number) {
    reserve(VARINT_MAX_BYTES);
    varint(value);
    return writer;
  },
  int32(value: number) {
    reserve(VARINT_MAX_BYTES);
    if (value < 0) varint64(value >>> 0, 0xffff_ffff);
    else varint(value);
    return writer;
  },
  double(value: number) {
    reserve(8);
    end = bytes.writeDoubleLE(value, end);
    return writer;
  },
  bool(value: boolean) {
    reserve(1);
    bytes[end++] = value ? 1 : 0;
    return writer;
  },
  int64(value: bigint | number | string) {
    reserve(VARINT_MAX_BYTES);
    wide[0] = typeof value === 'bigint' ? value : BigInt(value);
    varint64(halves[lowHalf] ?? 0, halves[1 - lowHalf] ?? 0);
    return writer;
  },
  uint64(value: bigint | number | string) {
    return writer.int64(value);
  },
  string(given: string) {
    // A program without types may give a number.
    const value = typeof given === 'string' ? given : String(given);
    // No UTF-16 unit takes more than three bytes.
    reserve(value.length * 3 + VARINT_MAX_BYTES);
    if (value.length <= SHORT_STRING_MAX_CHARACTERS && isWrittenAsAscii(value)) return writer;
    // Counting the bytes first takes longer than writing them. Most texts have about one for each character.
    const gap = varintBytes(value.length);
    const start = end + gap;
    end = start + bytes.write(value, start, 'utf8');
    prefixLength(start, gap);
    return writer;
  },
  bytes(value: Uint8Array) {
    reserve(value.length + VARINT_MAX_BYTES);
    varint(value.length);
    bytes.set(value, end);
    end += value.length;
    return writer;
  },
  fork() {
    reserve(1);
    // Most lengths fit one byte: it is left free, and the content moves only when that was too
    // little.
    end += 1;
    starts.push(end);
    return writer;
  },
  join() {
    prefixLength(starts.pop() ?? 1, 1);
    return writer;
  },
};
