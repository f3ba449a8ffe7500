/** Estimates the heap that a row takes. No step may depend on it: it serves only paging and admission. */

/** A row's cell, its slot in the table, and its entries in indexes. */
const ROW_BYTES = 192;
const OBJECT_BYTES = 24;
const MEMBER_BYTES = 8;
const TEXT_BYTES = 16;
/** Shorter texts are counted with one byte for a character, without a look at them. */
const LONG_TEXT_LENGTH = 128;
/** V8 keeps a text with such a character in two bytes for each. In any other text, it knows the answer without a search. */
const WIDE_CHARACTER = /[\u0100-\uffff]/;

/** A text that several rows share counts for each, because each has a copy after a restart. */
export function rowBytes(key: number | string, row: object): number {
  return ROW_BYTES + valueBytes(key) + valueBytes(row);
}

function valueBytes(value: unknown): number {
  if (typeof value === 'string') return textBytes(value);
  if (typeof value === 'bigint') return OBJECT_BYTES;
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Uint8Array) return OBJECT_BYTES + value.length;
  let bytes = OBJECT_BYTES;
  if (Array.isArray(value)) for (const item of value) bytes += MEMBER_BYTES + valueBytes(item);
  else for (const name in value) bytes += MEMBER_BYTES + valueBytes((value as Record<string, unknown>)[name]);
  return bytes;
}

export function textBytes(text: string): number {
  const { length } = text;
  if (length === 0) return 0;
  return TEXT_BYTES + (length >= LONG_TEXT_LENGTH && WIDE_CHARACTER.test(text) ? 2 * length : length);
}
