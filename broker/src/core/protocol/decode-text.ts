/** Turns the bytes of files and bodies into text. A byte order mark names the encoding; nothing is guessed. */
import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js';
import type { Problem } from './problem.ts';

/** Matches several marks, because some tools add a byte order mark to a text that already has one. */
const BYTE_ORDER_MARKS = /^\ufeff+/;
const ZERO_BYTES: Problem = { problem: 'has zero bytes, as UTF-16 without a byte order mark and UTF-32 have: save it as UTF-8' };

/**
 * Returns the text without its byte order mark. A problem completes the sentence "The file ...".
 * @param unmarked The encoding of bytes without a mark, as a label of `TextDecoder`.
 */
export function decodeText(bytes: Uint8Array, unmarked = 'utf-8'): string | Problem {
  const encoding = encodingOf(bytes, unmarked);
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return invalidBytes(bytes, encoding);
  }
  return text.includes('\0') ? ZERO_BYTES : text.replace(BYTE_ORDER_MARKS, '');
}

/**
 * Like {@link decodeText}, for a resource that is already deployed, and so must never be refused. Invalid bytes become replacement
 * characters.
 */
export function decodeStoredText(bytes: Uint8Array, unmarked = 'utf-8'): string {
  // Releases up to 0.6.0 deployed UTF-16 without a mark. XML and JSON begin with an ASCII character, so a zero byte there shows the byte
  // order.
  const stored = bytes[0] === 0 ? 'utf-16be' : bytes[1] === 0 ? 'utf-16le' : unmarked;
  return new TextDecoder(encodingOf(bytes, stored)).decode(bytes).replace(BYTE_ORDER_MARKS, '');
}

/** The encoding that the byte order mark names, or else `unmarked`. */
export function encodingOf(bytes: Uint8Array, unmarked = 'utf-8'): string {
  return getBOMEncoding(bytes) ?? unmarked;
}

function invalidBytes(bytes: Uint8Array, encoding: string): Problem {
  if (encoding !== 'utf-8')
    return { problem: `begins in the encoding ${encoding.toUpperCase()}, but is cut off or goes on in another one: save it as UTF-8` };
  if (bytes.includes(0)) return ZERO_BYTES;
  const [valid = ''] = new TextDecoder().decode(bytes).split('\ufffd', 1);
  const lines = valid.split(/\r\n?|\n/);
  const place = `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
  return { problem: `is not valid UTF-8 at ${place}; its encoding may be Windows-1252 ("ANSI") or another code page: save it as UTF-8` };
}
