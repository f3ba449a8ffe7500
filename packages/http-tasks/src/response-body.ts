/** Reads the body of an HTTP task's response as its content type says: as JSON or as text. Any other body is kept intact, as base64. */
import { isAscii } from 'node:buffer';
import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js';
import { parseJson } from '@millrace/client/internal';
import { charsetOf, DECLARATION_BYTES_MAX, decode, isXml, mediaTypeOf, standardName } from './charsets.ts';

/** How the task wants a text to be read. */
export interface TextFormat {
  /** The body is a string, whatever its content type is. */
  readonly isForced: boolean;
  /** If the text is forced, it overrides the response's character set. Otherwise it applies only if the response names none. */
  readonly charset: string | undefined;
}

export interface Body {
  /** A JSON value, a text, or bytes as base64; null if there are none. */
  readonly value: unknown;
  readonly isBase64?: true;
  /** Set to the expected character set, if the body should be text but is not valid in it. */
  readonly brokenCharset?: string;
}

const JSON_TYPE = /[/+](?:x-)?json$/;
/** Servers send JSON under these types by mistake, or have a JSON type of their own, such as `application/x-amz-json-1.1`. */
const LOOSE_TYPE = /^$|^text\/(?:plain|html)$|octet-stream$|javascript$|urlencoded$|(?<!nd)json(?!l|-seq)/;
export const BINARY_TYPE =
  /^(?:image|audio|video|font)\/|[/+.-](?:pdf|g?zip|tar|protobuf|msgpack|cbor|wasm|msword)$|officedocument|opendocument/;
const STRINGS_AND_NUMBERS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
/** So many digits identify a double. */
const DOUBLE_DIGITS_MAX = 17;

export function readBody(bytes: Buffer, contentType: string, format?: TextFormat): Body {
  const asText = format?.isForced ? format : undefined;
  if (bytes.length === 0) return { value: asText === undefined ? null : '' };
  const type = mediaTypeOf(contentType);
  const isText = asText !== undefined || type.startsWith('text/') || JSON_TYPE.test(type) || isXml(type);
  const whole = (): Body => ({ value: bytes.toString('base64'), isBase64: true });
  if (!isText && BINARY_TYPE.test(type)) return whole();
  const charset = charsetFor(bytes, contentType, isText, format);
  const isPlain = standardName(charset) === undefined && isAscii(bytes) && !bytes.includes(0);
  const text = decode(bytes, isPlain ? 'utf-8' : charset);
  if (text === undefined) return isText ? { ...whole(), brokenCharset: charset } : whole();
  const value = asText === undefined && isMeantAsJson(type, text) ? jsonOf(text) : undefined;
  if (value !== undefined) return { value };
  // In a file of an unknown type, a byte order mark is data.
  return isText || (getBOMEncoding(bytes) === null && !text.includes('\0')) ? { value: text } : whole();
}

function charsetFor(bytes: Buffer, contentType: string, isText: boolean, format: TextFormat | undefined): string {
  const declared = charsetOf(contentType, bytes.toString('latin1', 0, DECLARATION_BYTES_MAX));
  if (!isText) return declared ?? 'utf-8';
  return getBOMEncoding(bytes) ?? (format?.isForced ? format.charset : undefined) ?? declared ?? format?.charset ?? 'utf-8';
}

function isMeantAsJson(mediaType: string, text: string): boolean {
  return JSON_TYPE.test(mediaType) || (LOOSE_TYPE.test(mediaType) && /^\s*[[{]/.test(text));
}

/** Undefined if the text is no JSON. A number that a variable cannot hold becomes a string with its digits. */
function jsonOf(text: string): unknown {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  return parseJson(text.replace(STRINGS_AND_NUMBERS, (token) => (token.startsWith('"') || fits(token) ? token : `"${token}"`)));
}

/** Variables hold integers of 64 bits and doubles. */
function fits(token: string): boolean {
  if (/^-?\d+$/.test(token)) return token.length < 19 || (token.length <= 20 && BigInt(token) >= -(2n ** 63n) && BigInt(token) < 2n ** 64n);
  const [digits, number] = [digitsOf(token), Number(token)];
  if (digits === '' || digits === digitsOf(String(number))) return true;
  // Some servers write a double with more digits than it needs: 0.10000000000000001.
  return digits.length <= DOUBLE_DIGITS_MAX && digits === digitsOf(number.toPrecision(digits.length));
}

/** The significant digits of a number. */
function digitsOf(token: string): string {
  const digits = token.replace(/e.*|[-.]/gi, '');
  return digits.slice(Math.max(0, digits.search(/[1-9]/)), digits.split('').findLastIndex((digit) => digit !== '0') + 1);
}
