/** Writes the body of a request as its content type says, or refuses it. */
import { randomUUID } from 'node:crypto';
import { invalid } from './call-error.ts';
import { charsetOf, DECLARATION_BYTES_MAX, encode, isXml, mediaTypeOf, standardName } from './charsets.ts';
import { BINARY_TYPE } from './response-body.ts';
import { pairsOf, textOf } from './values.ts';

export const CONTENT_TYPE_DEFAULT = 'application/json';

/** Sets the content type if it is missing or needs a boundary. Throws CallError. */
export function encodeBody(content: unknown, headers: Record<string, string>, bodyEncoding: unknown): Buffer {
  if (content instanceof Uint8Array) {
    headers['content-type'] ??= 'application/octet-stream';
    return Buffer.from(content.buffer, content.byteOffset, content.byteLength);
  }
  headers['content-type'] ??= CONTENT_TYPE_DEFAULT;
  const type = mediaTypeOf(headers['content-type']);
  const charset = charsetOf(headers['content-type'], typeof content === 'string' ? content.slice(0, DECLARATION_BYTES_MAX) : '') ?? 'utf-8';
  if (typeof content === 'string') return fileOf(content, headers, bodyEncoding) ?? bytesOf(content, charset);
  if (type === 'application/x-www-form-urlencoded') {
    const fields = pairsOf('body', content).map((pair) => pair.map((text) => formEncoded(bytesOf(text, charset))).join('='));
    return Buffer.from(fields.join('&'));
  }
  if (type === 'multipart/form-data') return multipart(content, headers);
  if (isXml(type) || /^multipart\/|csv$/.test(type) || (Array.isArray(content) && /ndjson$|jsonl$/.test(type)))
    throw invalid(`'body' to be a string for the content type ${type}`, 'it is none: build the text in FEEL, or change Content-Type');
  return bytesOf(textOf(content), charset);
}

/** The bytes that a base64 text stands for; undefined if the text itself is the body. */
function fileOf(text: string, headers: Record<string, string>, bodyEncoding: unknown): Buffer | undefined {
  const packed = text.replace(/[\r\n]/g, '');
  const isBase64 = packed.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(packed);
  if (bodyEncoding === 'base64') {
    if (!isBase64) throw invalid("'body' to be base64, as 'bodyEncoding' says", 'it is not');
    return Buffer.from(packed, 'base64');
  }
  const type = mediaTypeOf(headers['content-type'] ?? '');
  const isMeant = bodyEncoding === 'text' || Object.values(headers).some((value) => /\bbase64$/i.test(value));
  if (isBase64 && packed !== '' && BINARY_TYPE.test(type) && !isMeant)
    throw invalid(
      `'bodyEncoding' to say how a body in base64 is sent as ${type}`,
      'it does not: map "base64" to it to send the bytes of the file, or "text" to send the text as it is',
    );
  return undefined;
}

function bytesOf(text: string, charset: string): Buffer {
  const bytes = encode(text, charset);
  if (bytes !== undefined) return bytes;
  const name = standardName(charset);
  if (name === 'utf-8') throw invalid("'body' to be valid Unicode", 'it has half of a surrogate pair');
  const found = name === undefined ? 'that character set is unknown' : 'it has characters that the worker cannot write in it';
  throw invalid(`'body' to be a text in ${charset}`, `${found}: declare charset=UTF-8`);
}

/** As `URLSearchParams` does, which writes only UTF-8. */
function formEncoded(bytes: Buffer): string {
  const escaped = (byte: string): string => (byte === ' ' ? '+' : `%${Buffer.from(byte, 'latin1').toString('hex').toUpperCase()}`);
  return bytes.toString('latin1').replace(/[^\w*.-]/g, escaped);
}

function multipart(content: unknown, headers: Record<string, string>): Buffer {
  const boundary = randomUUID();
  const charset = charsetOf(headers['content-type'] ?? '', '');
  // RFC 7578, 4.5: each part names its character set.
  const partType = charset === undefined || standardName(charset) === 'utf-8' ? '' : `Content-Type: text/plain; charset=${charset}\r\n`;
  headers['content-type'] = `multipart/form-data; boundary=${boundary}`;
  const parts = pairsOf('body', content).flatMap(([name, value]) => [
    Buffer.from(
      `--${boundary}\r\nContent-Disposition: form-data; name="${name.replace(/["\r\n]/g, encodeURIComponent)}"\r\n${partType}\r\n`,
    ),
    bytesOf(value, charset ?? 'utf-8'),
    Buffer.from('\r\n'),
  ]);
  return Buffer.concat([...parts, Buffer.from(`--${boundary}--\r\n`)]);
}
