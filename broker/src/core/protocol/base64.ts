/** Base64 with padding (RFC 4648, section 4). */

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const PADDING = 0x3d;
const decoder = new TextDecoder('utf-8');

/** The base64 text of some bytes. */
export function encodeBase64(bytes: ArrayLike<number>): string {
  // A journal has megabytes, and a text that grows by one character would take ten times as long.
  const codes = new Uint8Array(Math.ceil(bytes.length / 3) * 4);
  for (let index = 0, at = 0; index < bytes.length; index += 3, at += 4) {
    const bits = ((bytes[index] ?? 0) << 16) | ((bytes[index + 1] ?? 0) << 8) | (bytes[index + 2] ?? 0);
    codes[at] = DIGITS.charCodeAt(bits >> 18);
    codes[at + 1] = DIGITS.charCodeAt((bits >> 12) & 63);
    codes[at + 2] = index + 1 < bytes.length ? DIGITS.charCodeAt((bits >> 6) & 63) : PADDING;
    codes[at + 3] = index + 2 < bytes.length ? DIGITS.charCodeAt(bits & 63) : PADDING;
  }
  return decoder.decode(codes);
}

/** The bytes of a base64 text; the padding may be missing. Undefined if the text is no base64. */
export function decodeBase64(text: string): readonly number[] | undefined {
  const digits = text.replace(/=+$/, '');
  if (!/^[A-Za-z0-9+/]*$/.test(digits) || digits.length % 4 === 1) return undefined;
  const bytes: number[] = [];
  let bits = 0;
  let count = 0;
  for (const digit of digits) {
    bits = ((bits << 6) | DIGITS.indexOf(digit)) & 0xfff;
    count += 6;
    if (count >= 8) {
      count -= 8;
      bytes.push((bits >> count) & 0xff);
    }
  }
  return bytes;
}
