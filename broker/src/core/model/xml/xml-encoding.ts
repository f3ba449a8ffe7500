/**
 * Decodes the bytes of an XML file by its byte order mark and declaration (XML 1.0 section 4.3.3
 * and appendix F). The tables are our own, because the platform decodes Windows-1252 differently in
 * different versions, and a log must give the same result everywhere.
 */
import { isProblem, type Problem } from '../../protocol/problem.ts';
import { textOf, utf8, utf16 } from '../../protocol/text-encoding.ts';

type Decode = (bytes: Uint8Array) => string | undefined;

/** Longest start of a file in which the declaration is searched, in bytes. */
const DECLARATION_BYTES_MAX = 200;

const lenientUtf8 = new TextDecoder('utf-8');

/** Windows-1252 from 0x80 to 0x9F. The five unused bytes become control characters. */
const WINDOWS_1252 = '€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008DŽ\u008F\u0090‘’“”•–—˜™š›œ\u009DžŸ';

/** The characters of ISO-8859-15 that differ from ISO-8859-1. */
const LATIN_9: ReadonlyMap<number, string> = new Map([
  [0xa4, '€'],
  [0xa6, 'Š'],
  [0xa8, 'š'],
  [0xb4, 'Ž'],
  [0xb8, 'ž'],
  [0xbc, 'Œ'],
  [0xbd, 'œ'],
  [0xbe, 'Ÿ'],
]);

/**
 * Decoders by the declared encoding in lower case. Files that declare ISO-8859-1 are usually
 * Windows-1252, which has more characters.
 */
const DECODERS: ReadonlyMap<string, Decode> = new Map<string, Decode>([
  ...['', 'utf-8', 'utf8', 'us-ascii', 'ascii'].map((name) => [name, utf8] as const),
  // A file whose declaration can be read as ASCII is not UTF-16. Programs write this declaration
  // into texts that are then saved as UTF-8.
  ...['utf-16', 'utf-16le', 'utf-16be', 'unicode'].map((name) => [name, utf8] as const),
  ...['iso-8859-1', 'iso8859-1', 'latin1', 'windows-1252', 'cp1252'].map((name) => [name, windows1252] as const),
  ...['iso-8859-15', 'iso8859-15', 'latin-9'].map((name) => [name, latin9] as const),
]);

/** Decodes a file that will be deployed. Unknown encodings and invalid bytes are problems. */
export function decodeXml(bytes: Uint8Array): string | Problem {
  const marked = markedDecoder(bytes);
  const declared = marked === undefined ? declaredEncoding(bytes) : '';
  const decode = marked ?? DECODERS.get(declared.toLowerCase());
  if (decode === undefined) {
    const known = 'UTF-8, UTF-16, ISO-8859-1, ISO-8859-15 or Windows-1252';
    return { problem: `Expected a file in ${known}, but it declares the encoding '${declared}': save it in UTF-8` };
  }
  const text = decode(bytes);
  if (text !== undefined) return text;
  const which = declared === '' ? 'UTF-8, as it declares no encoding' : `its declared encoding ${declared}`;
  return { problem: `Expected a file in ${which}, but its bytes are not: save it in UTF-8, or declare the encoding that it has` };
}

/**
 * Decodes a file that is already deployed. Earlier versions accepted invalid bytes; they become
 * replacement characters.
 */
export function decodeStoredXml(bytes: Uint8Array): string {
  const decoded = decodeXml(bytes);
  return isProblem(decoded) ? lenientUtf8.decode(bytes) : decoded;
}

/** The decoder for a byte order mark, or for a zero byte beside the first `<`. */
function markedDecoder(bytes: Uint8Array): Decode | undefined {
  const [first, second, third] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return utf8;
  if ((first === 0xff && second === 0xfe) || (first === 0x3c && second === 0)) return (all) => utf16(all, 0, 1);
  if ((first === 0xfe && second === 0xff) || (first === 0 && second === 0x3c)) return (all) => utf16(all, 1, 0);
  return undefined;
}

function declaredEncoding(bytes: Uint8Array): string {
  const start = String.fromCharCode(...bytes.subarray(0, DECLARATION_BYTES_MAX));
  return /^<\?xml\s[^>]*?\sencoding\s*=\s*["']([^"'>]*)["']/.exec(start)?.[1] ?? '';
}

function windows1252(bytes: Uint8Array): string {
  return textOf(bytes.length, (index) => {
    const byte = bytes[index] ?? 0;
    return byte >= 0x80 && byte < 0xa0 ? WINDOWS_1252.charCodeAt(byte - 0x80) : byte;
  });
}

function latin9(bytes: Uint8Array): string {
  return textOf(bytes.length, (index) => LATIN_9.get(bytes[index] ?? 0)?.charCodeAt(0) ?? bytes[index] ?? 0);
}
