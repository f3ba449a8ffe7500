/** Reads the input variables of an HTTP task as a request. The names are those of Camunda's element template "REST Connector". */
import { hash } from 'node:crypto';
import { validateHeaderName, validateHeaderValue } from 'node:http';
import { unescape as percentDecoded } from 'node:querystring';
import type { Job } from '@millrace/worker';
import { invalid } from './call-error.ts';
import { isHttp } from './hosts.ts';
import { CONTENT_TYPE_DEFAULT, encodeBody } from './request-body.ts';
import { inBody, inUrl } from './secret-escapes.ts';
import type { JobSecrets } from './secrets.ts';
import { bodyOf, isFromTemplate, refuseDocuments, refuseUnsupported } from './settings.ts';
import { isTrue, type Members, mapLeaves, pairsOf, textOf, withoutNulls } from './values.ts';

/** A request with its secrets resolved. */
export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  /** The URL for messages: as the model has it, without query and credentials. */
  readonly shownUrl: string;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly bodyHasSecrets: boolean;
  readonly followsRedirects: boolean;
  /** 0: no limit of its own. */
  readonly connectTimeoutMs: number;
  readonly readTimeoutMs: number;
}

const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'];
/** Hexadecimal digits of an idempotency key: as many as a UUID has. */
const KEY_LENGTH = 32;
const TIMEOUT_SECONDS_DEFAULT = 20;
/** Timers take no more than 2^31 ms, and the limit of the whole call is shorter anyway. */
const TIMEOUT_SECONDS_MAX = 86_400;
/** With `host`, a task could reach another site on an allowed server. The others describe the connection, which is ours. */
const OWN_HEADERS = new Set(['host', 'content-length', 'transfer-encoding', 'connection', 'upgrade', 'expect', 'accept-encoding']);

/** The request without its authentication. Throws CallError. */
export function requestOf(job: Job, secrets: JobSecrets): HttpRequest {
  const { variables } = job;
  refuseUnsupported(variables);
  for (const name of ['headers', 'queryParameters', 'authentication']) refuseBinary(name, variables[name]);
  const method = methodOf(job);
  const { url, shownUrl, authorization } = urlOf('url', variables['url'], secrets);
  for (const [name, value] of pairsOf('queryParameters', secrets.resolve(variables['queryParameters']))) addQuery(url, name, value);
  const headers: Record<string, string> = {};
  for (const [name, value] of pairsOf('headers', secrets.resolve(variables['headers']))) {
    const before = Object.hasOwn(headers, name.toLowerCase()) ? `${headers[name.toLowerCase()]}, ` : '';
    setHeader(headers, name, before + value);
  }
  if (authorization !== undefined) headers['authorization'] ??= authorization;
  const given = bodyOf(job, method);
  refuseDocuments(given);
  if (!(given instanceof Uint8Array)) refuseBinary('body', given);
  addIdempotencyKey(headers, job, method);
  const content =
    typeof given === 'string'
      ? secrets.resolveText(given, inBody(headers['content-type'] ?? CONTENT_TYPE_DEFAULT))
      : secrets.resolve(isTrue(variables['ignoreNullValues']) ? withoutNulls(given) : given);
  return {
    method,
    url,
    shownUrl,
    headers,
    body: content === undefined ? undefined : encodeBody(content, headers, variables['bodyEncoding']),
    bodyHasSecrets: secrets.namesIn(given).length > 0,
    followsRedirects: isTrue(variables['followRedirects'] ?? !isFromTemplate(job)),
    connectTimeoutMs: timeoutOf('connectionTimeoutInSeconds', variables),
    readTimeoutMs: timeoutOf('readTimeoutInSeconds', variables),
  };
}

/** In capitals. Throws CallError. */
export function methodOf({ variables }: Job): string {
  const method = textOf(variables['method'] ?? 'GET').toUpperCase();
  if (!METHODS.includes(method)) throw invalid(`'method' to be one of ${METHODS.join(', ')}`, `it is '${method}'`);
  return method;
}

/** Lets a server recognize the retry of a method that is not idempotent (RFC 9110, section 9.2.2). A key of the task's own stays. */
function addIdempotencyKey(headers: Record<string, string>, job: Job, method: string): void {
  const named = job.headers['idempotencyHeader']?.trim();
  const id = job.id ?? job.key;
  if (named) {
    if (!Object.hasOwn(headers, named.toLowerCase())) setHeader(headers, named, id);
  } else if (method === 'POST' || method === 'PATCH') {
    // Two installations can have the same job id, and a server would answer the request of one with the result of the other.
    const { url, queryParameters, body } = job.variables;
    const content = body instanceof Uint8Array ? hash('sha256', body) : body;
    headers['idempotency-key'] ??= hash('sha256', textOf([id, url, queryParameters ?? null, content ?? null])).slice(0, KEY_LENGTH);
  }
}

/** A codec gives binary values, for which JSON, forms and headers have no agreed text. */
function refuseBinary(name: string, value: unknown): void {
  mapLeaves(value, (leaf) => {
    if (leaf instanceof Uint8Array)
      throw invalid(`no binary value inside '${name}'`, "it has one: map it to 'body' itself, or store it as a text in base64");
    return leaf;
  });
}

interface Target extends Pick<HttpRequest, 'url' | 'shownUrl'> {
  /** The header for the user and password that the URL had. */
  readonly authorization?: string;
}

/** Reads the variable `name` as a URL. */
export function urlOf(name: string, given: unknown, secrets: JobSecrets): Target {
  const expected = `'${name}' to be a URL that begins with http:// or https://`;
  if (typeof given !== 'string') throw invalid(expected, `it is ${given === undefined || given === null ? 'null' : 'no string'}`);
  const shownUrl = given.replace(/\/\/[^/]*@/, '//').replace(/[?#].*/s, '');
  const text = secrets.resolveText(given, inUrl);
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !isHttp(url)) throw invalid(expected, `it is '${shownUrl}'`);
  if (url.username === '' && url.password === '') return { url, shownUrl };
  const userInfo = /\/\/([^/?#]*)@/.exec(given)?.[1];
  if (userInfo !== undefined && secrets.namesIn(userInfo).length === 0)
    throw invalid(`'${name}' without credentials`, 'it has some: put them in a secret, or use basic authentication');
  const [username, password] = [percentDecoded(url.username), percentDecoded(url.password)];
  // User and password can be parts of one secret (the URL), and a server may echo the password alone.
  secrets.redactor.hideCredential(password || username);
  [url.username, url.password] = ['', ''];
  return { url, shownUrl, authorization: basic(username, password, secrets) };
}

/** The header of basic authentication. Its value is redacted from now on. */
export function basic(username: string, password: string, secrets: JobSecrets): string {
  secrets.redactor.hideCredential(`${username}:${password}`);
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

/** Appends a parameter. `searchParams` would encode the query that the URL already has anew. */
export function addQuery(url: URL, name: string, value: string): void {
  const pair = new URLSearchParams([[name, value]]).toString().replaceAll('+', '%20');
  url.search = url.search === '' ? pair : `${url.search}&${pair}`;
}

/** Sets a header, unless it is one that the worker sets itself. */
export function setHeader(headers: Record<string, string>, name: string, value: string): void {
  try {
    validateHeaderName(name);
    validateHeaderValue(name, value);
  } catch {
    throw invalid('headers without line breaks and special characters', `the header '${name}' has some`);
  }
  if (!OWN_HEADERS.has(name.toLowerCase())) headers[name.toLowerCase()] = value;
}

function timeoutOf(name: string, variables: Members): number {
  const text = textOf(variables[name] ?? '');
  const seconds = text === '' ? TIMEOUT_SECONDS_DEFAULT : Number(text);
  if (!(seconds >= 0)) throw invalid(`'${name}' to be a number of seconds`, `it is '${text}'`);
  return Math.ceil(Math.min(seconds, TIMEOUT_SECONDS_MAX) * 1000);
}
