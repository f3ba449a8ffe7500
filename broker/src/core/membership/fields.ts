/**
 * Writes and reads the binary fields of membership (gossip) packets and of members' properties. The caller computes the size first, so the
 * buffer never grows. Reading past the end throws a RangeError.
 */

/** Most characters of a text. Its length is one byte. */
export const TEXT_LENGTH_MAX = 255;
/** Bytes of a number: a double, so whole numbers up to 2^53. */
export const NUMBER_BYTES = 8;

/** Whether a text has a form that {@link FieldWriter} can write: 0 to 255 ASCII characters. */
export function isShortAscii(text: string): boolean {
  return text.length <= TEXT_LENGTH_MAX && /^[\x20-\x7e]*$/.test(text);
}

/** Writes fields one after the other into a buffer of a fixed size. */
export class FieldWriter {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(size: number) {
    this.bytes = new Uint8Array(size);
    this.#view = new DataView(this.bytes.buffer);
  }

  u8(value: number): void {
    this.#view.setUint8(this.#at++, value);
  }

  u16(value: number): void {
    this.#view.setUint16(this.#at, value, true);
    this.#at += 2;
  }

  /** A safe integer of 0 or more. */
  number(value: number): void {
    this.#view.setFloat64(this.#at, value, true);
    this.#at += NUMBER_BYTES;
  }

  text(value: string): void {
    this.u8(value.length);
    for (let index = 0; index < value.length; index++) this.u8(value.charCodeAt(index));
  }

  blob(value: Uint8Array): void {
    this.u16(value.length);
    this.bytes.set(value, this.#at);
    this.#at += value.length;
  }
}

/** Reads what a {@link FieldWriter} wrote. The input may be anything. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isDone(): boolean {
    return this.#at === this.#bytes.length;
  }

  u8(): number {
    return this.#view.getUint8(this.#at++);
  }

  u16(): number {
    this.#at += 2;
    return this.#view.getUint16(this.#at - 2, true);
  }

  number(): number {
    this.#at += NUMBER_BYTES;
    const value = this.#view.getFloat64(this.#at - NUMBER_BYTES, true);
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is no whole number of 0 or more`);
    return value;
  }

  text(): string {
    const bytes = this.#take(this.u8());
    let text = '';
    for (const byte of bytes) text += String.fromCharCode(byte);
    if (!isShortAscii(text)) throw new RangeError('a text has characters that are not ASCII');
    return text;
  }

  blob(): Uint8Array {
    return this.#take(this.u16()).slice();
  }

  /** One of several values, by its index. */
  oneOf<Value>(values: readonly Value[]): Value {
    const index = this.u8();
    const value = values[index];
    if (value === undefined) throw new RangeError(`${index} is not below ${values.length}`);
    return value;
  }

  #take(length: number): Uint8Array {
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new RangeError(`the bytes end at ${this.#bytes.length}, and ${this.#at} are needed`);
    return this.#bytes.subarray(start, this.#at);
  }
}
