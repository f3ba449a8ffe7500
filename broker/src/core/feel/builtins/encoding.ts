/** Converts texts to and from UTF-8, base64 and percent encoding without any platform API. */
import { decodeBase64, encodeBase64 } from '../../protocol/base64.ts';

/** The UTF-8 bytes of a text. An unpaired surrogate becomes a question mark. */
function utf8Bytes(text: string): readonly number[] {
  const bytes: number[] = [];
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0;
    if (code < 0x80) bytes.push(code);
    else if (code < 0x800) bytes.push(0xc0 | (code >> 6), 0x80 | (code & 63));
    else if (code >= 0xd800 && code <= 0xdfff) bytes.push(63);
    else if (code < 0x10000) bytes.push(0xe0 | (code >> 12), 0x80 | ((code >> 6) & 63), 0x80 | (code & 63));
    else bytes.push(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 63), 0x80 | ((code >> 6) & 63), 0x80 | (code & 63));
  }
  return bytes;
}

/** The base64 form (RFC 4648, with padding) of a text's UTF-8 bytes. */
export function toBase64(text: string): string {
  return encodeBase64(utf8Bytes(text));
}

/**
 * Decodes base64 as UTF-8 text; undefined if it is not valid base64. Invalid UTF-8 becomes
 * replacement characters.
 */
export function fromBase64(encoded: string): string | undefined {
  const bytes = decodeBase64(encoded);
  return bytes === undefined ? undefined : utf8Text(bytes);
}

/**
 * Decodes UTF-8. Each incomplete sequence becomes one replacement character (Unicode, section 3.9).
 */
function utf8Text(bytes: readonly number[]): string {
  let text = '';
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i++] ?? 0;
    const more =
      first < 0x80 ? 0 : first >= 0xc2 && first < 0xe0 ? 1 : first >= 0xe0 && first < 0xf0 ? 2 : first >= 0xf0 && first < 0xf5 ? 3 : -1;
    let code = more <= 0 ? first : first & (0x3f >> more);
    let left = more;
    // The range of the second byte excludes overlong forms, surrogates and code points beyond
    // Unicode.
    let low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
    let high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
    for (; left > 0; left--) {
      const next = bytes[i] ?? 0;
      if (next < low || next > high) break;
      code = (code << 6) | (next & 0x3f);
      [low, high] = [0x80, 0xbf];
      i++;
    }
    text += left === 0 ? String.fromCodePoint(code) : '\ufffd';
  }
  return text;
}

/** Percent encoding: only unreserved characters of RFC 3986 stay as they are. */
export function percentEncoded(text: string): string {
  return utf8Bytes(text)
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return /[A-Za-z0-9._~-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');
}
