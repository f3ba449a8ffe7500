/** Header fields of requests, and which of them HTTP/2 allows (RFC 9113, section 8.2). */

/** One header field. Names are in lower case; each UTF-16 unit is one byte. */
export interface HeaderField {
  readonly name: string;
  readonly value: string;
  /** Why no request may have this field. It is computed once, because HPACK's table reuses a field in many requests. */
  readonly fault?: string | undefined;
}

/** Names may hold only these characters, so no upper case. */
const NAME = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/;
const INVALID_VALUE = /[\0\r\n]/;
/** Fields of HTTP/1 connections. */
const CONNECTION_FIELDS: ReadonlySet<string> = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

/** Makes a field and checks it. */
export function createField(name: string, value: string): HeaderField {
  return { name, value, fault: faultOf(name, value) };
}

function faultOf(name: string, value: string): string | undefined {
  if (!NAME.test(name) || CONNECTION_FIELDS.has(name) || (name === 'te' && value !== 'trailers')) return `the field ${name} is not allowed`;
  return INVALID_VALUE.test(value) ? `the value of ${name} is not valid` : undefined;
}
