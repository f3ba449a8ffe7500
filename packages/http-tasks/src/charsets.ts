/** Turns bytes into text and back. Where that would lose a character or a byte, there is no result. */

/** The beginning of a document in which it can declare its own character set. */
export const DECLARATION_BYTES_MAX = 1024;
const XML_DECLARATION = /^<\?xml\s[^>]*?encoding\s*=\s*["']([^"']+)/;
const HTML_DECLARATION = /<meta\s[^>]*?charset\s*=\s*["']?([\w:.-]+)/i;

/** The content type without its parameters, in lower case. */
export function mediaTypeOf(contentType: string): string {
  return contentType
    .replace(/[;,].*/s, '')
    .trim()
    .toLowerCase();
}

export function isXml(mediaType: string): boolean {
  return /[/+]xml$/.test(mediaType);
}

/** The character set that the content type names, or else the beginning of an XML or HTML document (RFC 7303, 3.2). */
export function charsetOf(contentType: string, beginning: string): string | undefined {
  const named = /;\s*charset\s*=\s*["']?([^\s"';,]+)/i.exec(contentType)?.[1];
  const type = mediaTypeOf(contentType);
  if (named !== undefined) return named;
  if (isXml(type)) return XML_DECLARATION.exec(beginning)?.[1];
  return type === 'text/html' ? HTML_DECLARATION.exec(beginning)?.[1] : undefined;
}

/** The standard name of a character set. Undefined if Node does not know it. */
export function standardName(charset: string): string | undefined {
  try {
    return new TextDecoder(charset).encoding;
  } catch {
    return undefined;
  }
}

/** The text without its byte order mark. Undefined if the character set is unknown, or the bytes are not valid in it. */
export function decode(bytes: Uint8Array, charset: string): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Writes UTF-8, UTF-16, and of other character sets the characters of one byte. Undefined for a text with any other. */
export function encode(text: string, charset: string): Buffer | undefined {
  const name = standardName(charset);
  if (name === undefined || /\p{Surrogate}/u.test(text)) return undefined;
  if (name === 'utf-8') return Buffer.from(text);
  // RFC 2781, 3.3: if the name gives no byte order, the text begins with a byte order mark.
  if (charset.toLowerCase() === 'utf-16') return Buffer.from(`\ufeff${text}`, 'utf16le').swap16();
  if (name === 'utf-16le') return Buffer.from(text, 'utf16le');
  if (name === 'utf-16be') return Buffer.from(text, 'utf16le').swap16();
  const table = bytesOfCharacters(charset, name);
  const bytes = Array.from(text, (character) => table.get(character));
  return bytes.every((byte) => byte !== undefined) ? Buffer.from(bytes) : undefined;
}

/**
 * The byte of each character in a single-byte character set. Decoders treat ASCII and ISO-8859-1 as windows-1252, which has more
 * characters. A server may not, so those extra characters are left out.
 */
function bytesOfCharacters(charset: string, name: string): ReadonlyMap<string | undefined, number> {
  const isWidened = name.startsWith('windows-') && !charset.includes(name.slice('windows-'.length));
  const bytes = Array.from({ length: /ascii|ansi_x3/i.test(charset) ? 0x80 : 0x100 }, (_, byte) => byte);
  return new Map(bytes.map((byte) => [isWidened && byte < 0xa0 ? String.fromCharCode(byte) : decode(Uint8Array.of(byte), charset), byte]));
}
