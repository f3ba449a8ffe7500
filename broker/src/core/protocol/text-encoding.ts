/**
 * Decodes text that carries no declaration of its encoding: JSON, YAML, forms. Nothing is guessed. A legacy code page
 * cannot be told from its bytes, so it is refused, with the place of the first byte that is not UTF-8.
 */
import { isProblem, type Problem } from './problem.ts';

/** Code units that are converted in one call. More arguments could use up the stack. */
const UNITS_AT_ONCE = 8192;
const REPLACEMENT = '\ufffd';
/** Some tools add a byte order mark to a text that has one. */
const BYTE_ORDER_MARKS = /^\ufeff+/;
const LONE_SURROGATE = /\p{Surrogate}/u;

const strictUtf8 = new TextDecoder('utf-8', { fatal: true });
const lenientUtf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** Decodes UTF-8 or UTF-16, and drops a byte order mark. A problem completes the sentence "The file ...". */
export function decodeText(bytes: Uint8Array): string | Problem {
  const encoding = encodingOf(bytes);
  if (encoding === 'UTF-32') return { problem: 'has the encoding UTF-32: save it as UTF-8' };
  if (encoding === 'UTF-8') return utf8(bytes)?.replace(BYTE_ORDER_MARKS, '') ?? notUtf8(bytes);
  const text = encoding === 'UTF-16LE' ? utf16(bytes, 0, 1) : utf16(bytes, 1, 0);
  // `>>` of Windows PowerShell appends UTF-16 to anything, and other tools append UTF-8 to UTF-16.
  if (text === undefined || LONE_SURROGATE.test(text))
    return { problem: `begins in the encoding ${encoding}, but is cut off or goes on in another one: save it as UTF-8` };
  return text.replace(BYTE_ORDER_MARKS, '');
}

/** Decodes a text that is already stored. Earlier versions accepted invalid bytes; they become replacement characters. */
export function decodeStoredText(bytes: Uint8Array): string {
  const text = decodeText(bytes);
  return isProblem(text) ? lenientUtf8.decode(bytes).replace(BYTE_ORDER_MARKS, '') : text;
}

/** By the byte order mark, or by the zero bytes of a first character in ASCII (YAML 1.2, section 5.2). */
export function encodingOf([first, second, third, fourth]: Uint8Array): 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' | 'UTF-32' {
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  if ((first === 0 && second === 0) || (isLittleEndian && third === 0 && fourth === 0)) return 'UTF-32';
  if (isLittleEndian) return 'UTF-16LE';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== undefined) ? 'UTF-16BE' : 'UTF-8';
}

function notUtf8(bytes: Uint8Array): Problem {
  const again = new TextEncoder().encode(lenientUtf8.decode(bytes));
  // The bytes differ first inside the replacement character that stands for the invalid ones.
  const differs = again.findIndex((byte, index) => byte !== bytes[index]);
  const before = lenientUtf8.decode(bytes.subarray(0, differs));
  const lines = before.replace(BYTE_ORDER_MARKS, '').split(/\r\n?|\n/);
  const column = (lines.at(-1)?.length ?? 0) + (before.endsWith(REPLACEMENT) ? 0 : 1);
  const place = `line ${lines.length}, column ${column}`;
  return { problem: `is not valid UTF-8 at ${place}; its encoding may be Windows-1252 ("ANSI") or another code page: save it as UTF-8` };
}

/** Undefined if the bytes are not valid. */
export function utf8(bytes: Uint8Array): string | undefined {
  try {
    return strictUtf8.decode(bytes);
  } catch {
    return undefined;
  }
}

/** `low` and `high` are the offsets of the lower and the upper byte of a code unit. Undefined for an odd number of bytes. */
export function utf16(bytes: Uint8Array, low: 0 | 1, high: 0 | 1): string | undefined {
  if (bytes.length % 2 === 1) return undefined;
  return textOf(bytes.length / 2, (index) => (bytes[index * 2 + low] ?? 0) | ((bytes[index * 2 + high] ?? 0) << 8));
}

/** Returns the text with these code units. */
export function textOf(length: number, unit: (index: number) => number): string {
  let text = '';
  for (let from = 0; from < length; from += UNITS_AT_ONCE) {
    text += String.fromCharCode(...Array.from({ length: Math.min(UNITS_AT_ONCE, length - from) }, (_, index) => unit(from + index)));
  }
  return text;
}

/**
 * Returns a string as gRPC and the log carry it: half of a surrogate pair becomes U+FFFD. Names and keys that come from
 * JSON need it, or they would not equal the same string of a client, or their own copy on a follower.
 */
export function wellFormed(text: string): string {
  return LONE_SURROGATE.test(text) ? text.replace(/\p{Surrogate}/gu, REPLACEMENT) : text;
}

const NOT_ASCII = /[\u0080-\uffff]/;

/** The number of bytes of a well-formed text in UTF-8. */
export function utf8Length(text: string): number {
  let bytes = text.length;
  if (bytes === 0 || !NOT_ASCII.test(text)) return bytes;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit >= 0x80) bytes += unit < 0x800 || (unit >= 0xd800 && unit < 0xe000) ? 1 : 2;
  }
  return bytes;
}
