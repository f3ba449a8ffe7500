/** Decodes the bytes of an XML file by its byte order mark, or else by its declaration (XML 1.0 section 4.3.3). */
import { decodeStoredText, decodeText, encodingOf } from '../../protocol/decode-text.ts';
import { isProblem, type Problem } from '../../protocol/problem.ts';

/** Longest start of a file in which the declaration is searched, in bytes. */
const DECLARATION_BYTES_MAX = 200;
/**
 * More byte order marks than release 0.6.0 can skip (two of UTF-8, or one of UTF-16). Such a file is refused, because that release must
 * still read all deployed files after a rollback.
 */
const SURPLUS_MARKS = /^(?:(?:\xef\xbb\xbf){3}|(?:\xff\xfe){2}|(?:\xfe\xff){2})/;

/**
 * The encodings that a file may declare, in lower case, with their labels for `TextDecoder`. `TextDecoder` knows more, but the list is
 * fixed so that every broker reads a stored file alike. A stored file that declares another encoding is read as UTF-8.
 */
const DECLARABLE: ReadonlyMap<string, string> = new Map([
  ...['', 'utf-8', 'utf8', 'us-ascii', 'ascii'].map((name) => [name, 'utf-8'] as const),
  // A file whose declaration can be read as ASCII is not UTF-16. Programs write this declaration
  // into texts that are then saved as UTF-8.
  ...['utf-16', 'utf-16le', 'utf-16be', 'unicode'].map((name) => [name, 'utf-8'] as const),
  ...['iso-8859-1', 'iso8859-1', 'latin1', 'windows-1252', 'cp1252'].map((name) => [name, 'windows-1252'] as const),
  ...['iso-8859-15', 'iso8859-15', 'latin-9'].map((name) => [name, 'iso-8859-15'] as const),
]);

/** Decodes a file that will be deployed. Unknown encodings and invalid bytes are problems. */
export function decodeXml(bytes: Uint8Array): string | Problem {
  if (SURPLUS_MARKS.test(startOf(bytes))) return { problem: 'Expected one byte order mark, but the file has several: save it in UTF-8' };
  const declared = declaredEncoding(bytes);
  const encoding = DECLARABLE.get(declared.toLowerCase());
  if (encoding === undefined) {
    const known = 'UTF-8, UTF-16, ISO-8859-1, ISO-8859-15 or Windows-1252';
    return { problem: `Expected a file in ${known}, but it declares the encoding '${declared}': save it in UTF-8` };
  }
  const text = decodeText(bytes, encoding);
  return isProblem(text) ? { problem: `Expected a file in ${encodingOf(bytes, encoding).toUpperCase()}, but it ${text.problem}` } : text;
}

/** Decodes a file that is already deployed. */
export function decodeStoredXml(bytes: Uint8Array): string {
  return decodeStoredText(bytes, DECLARABLE.get(declaredEncoding(bytes).toLowerCase()));
}

/** The encoding in the XML declaration. Empty if there is none, or if the file begins with a byte order mark, which then decides. */
function declaredEncoding(bytes: Uint8Array): string {
  return /^<\?xml\s[^>]*?\sencoding\s*=\s*["']([^"'>]*)["']/.exec(startOf(bytes))?.[1] ?? '';
}

/** One character for each byte. */
function startOf(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes.subarray(0, DECLARATION_BYTES_MAX));
}
