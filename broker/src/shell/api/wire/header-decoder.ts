/** Decodes header blocks (HPACK, RFC 7541). */
import { ConnectionFault, ERROR } from './frame-types.ts';
import { createField, type HeaderField } from './header-field.ts';
import { fieldBytes, HeaderTable, TABLE_BYTES_MAX } from './header-table.ts';
import { decodeHuffman } from './huffman.ts';

/** Most bytes of all fields of a request. A login token takes up to 8 KiB in practice. */
export const HEADER_LIST_BYTES_MAX = 32 * 1024;
/** Most blocks that are remembered, and the largest one of them, bytes. */
const REMEMBERED_MAX = 64;
const REMEMBERED_BYTES_MAX = 512;
/** Largest number in a block. No valid index or length comes near it. */
const NUMBER_MAX = 2 ** 24;

/** A block as text, and what it means. */
interface Remembered<T> {
  readonly key: string;
  readonly decoded: T;
}

/**
 * The decoder of one connection. Most requests of a client have the same header block, so decoded
 * blocks are remembered until the dynamic table changes, which gives them another meaning.
 */
export class HeaderDecoder<T> {
  readonly #interpret: (fields: readonly HeaderField[] | undefined) => T;
  readonly #table = new HeaderTable();
  readonly #remembered = new Map<string, Remembered<T>>();
  /** The last block, if it is a remembered one. To compare the next with it costs less than to look that up. */
  #last: Remembered<T> | undefined;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  #to = 0;
  #hasAdded = false;

  /**
   * `interpret` makes the result of {@link decode} from the fields. It gets undefined when they are
   * larger than {@link HEADER_LIST_BYTES_MAX}.
   */
  constructor(interpret: (fields: readonly HeaderField[] | undefined) => T) {
    this.#interpret = interpret;
  }

  /** Decodes a whole block. Throws {@link ConnectionFault} when it is not valid. */
  decode(bytes: Buffer, from: number, to: number): T {
    if (this.#last !== undefined && isText(this.#last.key, bytes, from, to)) return this.#last.decoded;
    const isShort = to - from <= REMEMBERED_BYTES_MAX;
    const key = isShort && this.#remembered.size > 0 ? bytes.toString('latin1', from, to) : '';
    const known = key === '' ? undefined : this.#remembered.get(key);
    this.#last = known;
    if (known !== undefined) return known.decoded;
    this.#bytes = bytes;
    this.#at = from;
    this.#to = to;
    this.#hasAdded = false;
    const decoded = this.#interpret(this.#fields());
    if (this.#hasAdded) this.#forget();
    else if (isShort && this.#remembered.size < REMEMBERED_MAX) this.#remember(bytes.toString('latin1', from, to), decoded);
    return decoded;
  }

  #remember(key: string, decoded: T): void {
    this.#remembered.set(key, { key, decoded });
  }

  /** Clears the cache of blocks. The size is tested first, because clearing an empty map is not free. */
  #forget(): void {
    if (this.#remembered.size > 0) this.#remembered.clear();
  }

  /** Reads all fields, because they may change the table, but keeps no more than the limit. */
  #fields(): readonly HeaderField[] | undefined {
    const fields: HeaderField[] = [];
    let size = 0;
    this.#resizeTable();
    while (this.#at < this.#to) {
      const field = this.#field();
      size += fieldBytes(field);
      if (size <= HEADER_LIST_BYTES_MAX) fields.push(field);
    }
    return size <= HEADER_LIST_BYTES_MAX ? fields : undefined;
  }

  /** Reads changes of the table's size, which only come before the first field. */
  #resizeTable(): void {
    while (this.#at < this.#to && ((this.#bytes[this.#at] ?? 0) & 0xe0) === 0x20) {
      const size = this.#number(5);
      if (size > TABLE_BYTES_MAX) throw fault(`a table of ${size} bytes (limit ${TABLE_BYTES_MAX})`);
      this.#table.resize(size);
      this.#forget();
    }
  }

  #field(): HeaderField {
    const first = this.#bytes[this.#at] ?? 0;
    if ((first & 0x80) !== 0) return this.#indexed(this.#number(7));
    if ((first & 0xe0) === 0x20) throw fault('a change of the table size behind a field');
    const isAdded = (first & 0x40) !== 0;
    const index = this.#number(isAdded ? 6 : 4);
    const name = index === 0 ? this.#text() : this.#indexed(index).name;
    const field = createField(name, this.#text());
    if (isAdded) {
      this.#table.add(field);
      this.#hasAdded = true;
    }
    return field;
  }

  #indexed(index: number): HeaderField {
    const field = this.#table.field(index);
    if (field === undefined) throw fault(`no field has the index ${index}`);
    return field;
  }

  /** Reads a number whose first byte has `bits` bits for it (RFC 7541, section 5.1). */
  #number(bits: number): number {
    const first = (1 << bits) - 1;
    let value = (this.#bytes[this.#at++] ?? 0) & first;
    if (value < first) return value;
    for (let scale = 1; value < NUMBER_MAX && scale < NUMBER_MAX * 128; scale *= 128) {
      if (this.#at >= this.#to) throw fault('it ends within a number');
      const byte = this.#bytes[this.#at++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw fault('a number is too large');
  }

  #text(): string {
    if (this.#at >= this.#to) throw fault('it ends before a text');
    const isHuffman = ((this.#bytes[this.#at] ?? 0) & 0x80) !== 0;
    const length = this.#number(7);
    const from = this.#at;
    this.#at += length;
    if (this.#at > this.#to) throw fault('it ends within a text');
    const text = isHuffman ? decodeHuffman(this.#bytes, from, this.#at) : this.#bytes.toString('latin1', from, this.#at);
    if (text === undefined) throw fault('a text has no valid Huffman code');
    return text;
  }
}

function isText(text: string, bytes: Buffer, from: number, to: number): boolean {
  if (text.length !== to - from) return false;
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) !== bytes[from + index]) return false;
  return true;
}

function fault(what: string): ConnectionFault {
  return new ConnectionFault(ERROR.compression, `the header block cannot be decoded: ${what}`);
}
