/** Converts texts to and from UTF-8, base64 and percent encoding. */

/** The UTF-8 bytes of a text. An unpaired surrogate becomes a question mark. */
function utf8Bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text.replace(/\p{Surrogate}/gu, '?'));
}

/** The base64 form (RFC 4648, with padding) of a text's UTF-8 bytes. */
export function toBase64(text: string): string {
  return utf8Bytes(text).toBase64();
}

/**
 * Decodes base64 as UTF-8 text; undefined if it is not valid base64. Invalid UTF-8 becomes
 * replacement characters.
 */
export function fromBase64(encoded: string): string | undefined {
  // Any padding is accepted, but no white space.
  const digits = /^([A-Za-z0-9+/]*)=*$/.exec(encoded)?.[1];
  if (digits === undefined || digits.length % 4 === 1) return undefined;
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.fromBase64(digits));
}

/** Percent encoding: only unreserved characters of RFC 3986 stay as they are. */
export function percentEncoded(text: string): string {
  return [...utf8Bytes(text)]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return /[A-Za-z0-9._~-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');
}
