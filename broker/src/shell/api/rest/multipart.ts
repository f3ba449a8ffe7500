/**
 * Reads multipart/form-data (RFC 7578) from a body that is in memory. Libraries for it do not read
 * the file names of Camunda's Java client: a name beyond Latin-1 comes as a broken `filename` and a
 * quoted `filename*`, which Busboy drops together with its file.
 */
import { invalidRequest } from '../http/problem-document.ts';

/** A file or a value in a form. */
export interface FormPart {
  readonly name: string;
  /** Undefined for a plain value. */
  readonly fileName: string | undefined;
  readonly content: Buffer;
}

/** Most parts of one form. */
const PARTS_MAX = 1000;
/** Longest header of a part, bytes. */
const PART_HEADER_BYTES_MAX = 16 * 1024;
const CRLF = '\r\n';

/** Returns the parts in order. Throws a RequestError when the body is not valid. */
export function readForm(body: Uint8Array, contentType: string): readonly FormPart[] {
  const boundary = /^multipart\/form-data\b.*;\s*boundary=(?:"([^"]+)"|([^\s;]+))/i.exec(contentType);
  if (boundary === null) throw invalidRequest(`the content type is '${contentType}': use multipart/form-data with a boundary`);
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  const delimiter = `--${boundary[1] ?? boundary[2]}`;
  // The Java client writes names in ISO-8859-1, and says so here. Browsers and curl write UTF-8, and name no character set.
  const charset = /;\s*charset="?([^\s;"]+)/i.exec(contentType)?.[1] ?? 'utf-8';
  const parts: FormPart[] = [];
  let at = bytes.indexOf(delimiter);
  while (at >= 0) {
    const start = at + delimiter.length;
    if (bytes.toString('latin1', start, start + 2) === '--') return parts;
    const headerEnd = bytes.indexOf(CRLF + CRLF, start);
    at = bytes.indexOf(CRLF + delimiter, headerEnd);
    if (headerEnd < 0 || at < 0 || headerEnd - start > PART_HEADER_BYTES_MAX) break;
    if (parts.length === PARTS_MAX) throw invalidRequest(`the form has too many parts (limit ${PARTS_MAX})`);
    parts.push(partOf(headerText(bytes.subarray(start, headerEnd), charset), bytes.subarray(headerEnd + 4, at)));
    at += CRLF.length;
  }
  throw invalidRequest('the form ends early: its last boundary is missing');
}

function headerText(header: Buffer, charset: string): string {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(header);
  } catch {
    throw invalidRequest(`a name in the form is no text in '${charset}': send UTF-8, or name its charset in the content type`);
  }
}

function partOf(header: string, content: Buffer): FormPart {
  const disposition = /^content-disposition:([^\r\n]*)/im.exec(header)?.[1] ?? '';
  const name = parameter(disposition, 'name');
  if (name === undefined) throw invalidRequest('a part of the form has no name');
  return { name, fileName: extendedParameter(disposition, 'filename') ?? parameter(disposition, 'filename'), content };
}

/** Reads `name="value"`. */
function parameter(disposition: string, name: string): string | undefined {
  const found = new RegExp(`;\\s*${name}=(?:"((?:[^"\\\\]|\\\\.)*)"|([^\\s;]+))`, 'i').exec(disposition);
  return (found?.[1] ?? found?.[2])?.replace(/\\(["\\])/g, '$1');
}

/** Reads `name*=UTF-8''value` of RFC 8187, also in quotes. */
function extendedParameter(disposition: string, name: string): string | undefined {
  const found = new RegExp(`;\\s*${name}\\*="?UTF-8'[^']*'([^";\\s]+)`, 'i').exec(disposition);
  try {
    return found?.[1] === undefined ? undefined : decodeURIComponent(found[1]);
  } catch {
    return undefined;
  }
}
