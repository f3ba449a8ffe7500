/** Encodes header blocks (HPACK, RFC 7541). */

import type { HeaderField } from './header-field.ts';
import { HeaderTable, TABLE_BYTES_MAX } from './header-table.ts';
import { staticFields } from './hpack-tables.ts';
import { encodeHuffman, huffmanBytes } from './huffman.ts';

/** Index of the first static field of each text, and of each name. */
const staticIndex = new Map<string, number>();
for (const [at, { name, value }] of staticFields.entries())
  for (const key of [keyOf(name, value), name]) if (!staticIndex.has(key)) staticIndex.set(key, at + 1);

/** Most bytes of an encoded integer, such as an index or the length of a string. */
const NUMBER_BYTES_MAX = 6;

/** A field to encode. `isRepeated` puts it into the table, so that it takes one byte from then on. */
export interface OutgoingField extends Omit<HeaderField, 'fault'> {
  readonly isRepeated?: boolean;
}

/** The encoder of one connection. */
export class HeaderEncoder {
  readonly #table = new HeaderTable();
  /** Number of each field in the table, by its text. */
  readonly #numbers = new Map<string, number>();
  readonly #constant = new Map<readonly OutgoingField[], Buffer>();
  #hasChanged = false;
  /** The smallest and the last size that the next block has to announce, bytes. */
  #resized: { least: number; last: number } | undefined;

  /** Sets the size that the peer allows for the table. The next block announces it. */
  resizeTable(allowedBytes: number): void {
    const bytes = Math.min(allowedBytes, TABLE_BYTES_MAX);
    this.#resized = { least: Math.min(bytes, this.#resized?.least ?? bytes), last: bytes };
    this.#table.resize(bytes);
    this.#constant.clear();
  }

  /** Like {@link encode}, for a list that never changes. Its block is kept while it stays valid. */
  encodeConstant(fields: readonly OutgoingField[]): Buffer {
    const known = this.#constant.get(fields);
    if (known !== undefined) return known;
    const block = this.encode(fields);
    // A block that adds to the table is different the next time.
    if (!this.#hasChanged) this.#constant.set(fields, block);
    return block;
  }

  /** Returns the block of these fields. Blocks must be sent in the order in which they were made. */
  encode(fields: readonly OutgoingField[]): Buffer {
    const bytesMax = fields.reduce((sum, { name, value }) => sum + name.length + value.length + 3 * NUMBER_BYTES_MAX, 2 * NUMBER_BYTES_MAX);
    const to = Buffer.allocUnsafe(bytesMax);
    let at = 0;
    this.#hasChanged = false;
    if (this.#resized !== undefined) {
      this.#change();
      const { least, last } = this.#resized;
      this.#resized = undefined;
      if (least < last) at = writeNumber(to, at, 0x20, 5, least);
      at = writeNumber(to, at, 0x20, 5, last);
    }
    for (const field of fields) at = this.#field(to, at, field);
    return to.subarray(0, at);
  }

  #change(): void {
    this.#hasChanged = true;
    this.#constant.clear();
  }

  #field(to: Buffer, at: number, { name, value, isRepeated = false }: OutgoingField): number {
    const key = keyOf(name, value);
    const number = this.#numbers.get(key);
    const index = staticIndex.get(key) ?? (number === undefined ? 0 : this.#table.indexOf(number));
    if (index > 0) return writeNumber(to, at, 0x80, 7, index);
    const nameIndex = staticIndex.get(name) ?? 0;
    at = isRepeated ? writeNumber(to, at, 0x40, 6, nameIndex) : writeNumber(to, at, 0, 4, nameIndex);
    if (nameIndex === 0) at = writeText(to, at, name);
    if (isRepeated) {
      const { added } = this.#table;
      this.#change();
      this.#table.add({ name, value });
      // A field that is larger than the table is not added.
      if (this.#table.added > added) this.#numbers.set(key, added);
    }
    return writeText(to, at, value);
  }
}

function keyOf(name: string, value: string): string {
  return `${name}\n${value}`;
}

function writeNumber(to: Buffer, at: number, flags: number, bits: number, value: number): number {
  const first = (1 << bits) - 1;
  if (value < first) {
    to[at] = flags | value;
    return at + 1;
  }
  to[at++] = flags | first;
  let left = value - first;
  for (; left >= 128; left = Math.floor(left / 128)) to[at++] = (left % 128) | 0x80;
  to[at++] = left;
  return at;
}

function writeText(to: Buffer, at: number, text: string): number {
  const short = huffmanBytes(text);
  if (short < text.length) return encodeHuffman(text, to, writeNumber(to, at, 0x80, 7, short));
  const start = writeNumber(to, at, 0, 7, text.length);
  return start + to.write(text, start, 'latin1');
}
