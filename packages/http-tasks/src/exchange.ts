/**
 * Sends the request of an HTTP task and follows its redirects. Every connection of the worker is opened here, after a check against the
 * operator's list of allowed hosts.
 */
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { brotliDecompress, inflateRaw, unzip } from 'node:zlib';
import { CallError } from './call-error.ts';
import { beginRequest } from './connection.ts';
import type { Hosts } from './hosts.ts';
import type { Proxies } from './proxies.ts';
import type { Redactor } from './redactor.ts';
import type { HttpRequest } from './request.ts';

/** A response as it has arrived. */
export interface RawResponse {
  readonly status: number;
  readonly reason: string;
  /** Names are spelt as the server sent them. A repeated header is joined by commas, but `Set-Cookie` is a list then. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly contentType: string;
  /** The body, decompressed. */
  readonly bytes: Buffer;
}

/** What applies to all requests of a job. */
export interface Rules {
  readonly hosts: Hosts;
  readonly proxies: Proxies;
  readonly redactor: Redactor;
  readonly responseBytesMax: number;
  readonly signal: AbortSignal;
}

const REDIRECTS_MAX = 5;
const REDIRECTS: ReadonlySet<number | undefined> = new Set([301, 302, 303, 307, 308]);
/** The headers that another origin gets. Any other can be a credential. */
const HARMLESS_HEADERS: ReadonlySet<string> = new Set(['accept', 'accept-language', 'content-type', 'user-agent']);

/** Returns the last response, whatever its status is. Rejects with CallError. */
export async function exchange(first: HttpRequest, rules: Rules): Promise<RawResponse> {
  let request = first;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const { message, bytes } = await send(request, rules);
    const { location } = message.headers;
    if (!request.followsRedirects || !REDIRECTS.has(message.statusCode) || location === undefined)
      return responseOf(message, await decompressed(message, bytes, rules.responseBytesMax));
    request = redirected(request, message.statusCode, location);
  }
  throw new CallError('TOO_MANY_REDIRECTS', `Expected at most ${REDIRECTS_MAX} redirects, but ${first.shownUrl} leads to more`);
}

/** The next request, with the method that the Fetch standard gives it. */
function redirected(request: HttpRequest, status: number | undefined, location: string): HttpRequest {
  if (!URL.canParse(location, request.url.href))
    throw new CallError('INVALID_RESPONSE', `Expected a URL in the redirect of ${request.shownUrl}, but it has none`);
  const url = new URL(location, request.url);
  const isSameOrigin = url.origin === request.url.origin;
  const becomesGet = status === 303 ? request.method !== 'HEAD' : request.method === 'POST' && (status === 301 || status === 302);
  if (!isSameOrigin && !becomesGet && request.bodyHasSecrets)
    throw new CallError(
      'SECRET_NOT_ALLOWED',
      `Expected secrets to stay with ${request.shownUrl}, but it redirects the body to another server`,
    );
  const headers = Object.entries(request.headers).filter(
    ([name]) => (isSameOrigin || HARMLESS_HEADERS.has(name)) && !(becomesGet && name === 'content-type'),
  );
  return {
    ...request,
    ...(becomesGet ? { method: 'GET', body: undefined, bodyHasSecrets: false } : {}),
    url,
    shownUrl: isSameOrigin ? request.shownUrl : `${url.protocol}//${url.host} (a redirect of ${request.shownUrl})`,
    headers: Object.fromEntries(headers),
  };
}

function send(request: HttpRequest, rules: Rules): Promise<{ message: IncomingMessage; bytes: Buffer }> {
  const { hosts, proxies, redactor, responseBytesMax } = rules;
  const { url, shownUrl, method, body, connectTimeoutMs, readTimeoutMs } = request;
  const server = hosts.serverOf(url, shownUrl);
  const proxy = proxies.proxyFor(server);
  if (proxy?.credentials !== undefined) redactor.hideIfDistinct(proxy.credentials);
  const isSecure = server.protocol === 'https:' || proxy?.url.protocol === 'https:';
  const failed = new AbortController();
  const signal = AbortSignal.any([rules.signal, failed.signal]);
  const headers = { 'user-agent': 'millrace-http-tasks', ...request.headers, ...(body && { 'content-length': body.length }) };
  return new Promise((resolve, reject) => {
    const outgoing = beginRequest(server, proxy, { method, path: url.pathname + url.search, headers, signal });
    const fail = (error: NodeJS.ErrnoException): void => {
      reject(
        error instanceof CallError ? error : connectionFailure(error, proxy ? `${shownUrl} through the proxy ${proxy.url.host}` : shownUrl),
      );
      clearTimeout(connecting);
      // First without an error: a socket that is on its way back to the pool has no listener for one.
      outgoing.destroy();
      failed.abort();
    };
    const late = (what: string, ms: number) => () =>
      fail(new CallError('TIMEOUT', `Expected ${what} ${shownUrl} within ${ms / 1000} s, but the time ran out`));
    const connecting = connectTimeoutMs === 0 ? undefined : setTimeout(late('a connection to', connectTimeoutMs), connectTimeoutMs);
    const connected = (): void => {
      clearTimeout(connecting);
      outgoing.setTimeout(readTimeoutMs, late('data from', readTimeoutMs));
    };
    outgoing.on('socket', (socket) =>
      outgoing.reusedSocket ? connected() : socket.once(isSecure ? 'secureConnect' : 'connect', connected),
    );
    outgoing.on('error', fail).on('close', () => clearTimeout(connecting));
    outgoing.on('response', (message) => {
      const chunks: Buffer[] = [];
      let size = 0;
      message.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > responseBytesMax) fail(tooLarge(responseBytesMax));
        else chunks.push(chunk);
      });
      message.on('error', fail).on('end', () => resolve({ message, bytes: Buffer.concat(chunks) }));
    });
    outgoing.end(body);
  });
}

function connectionFailure({ code, name }: NodeJS.ErrnoException, shown: string): CallError {
  // Only the code: the message of a system error has the host, which can be a part of a secret.
  const reason = `Expected a response from ${shown}, but the connection failed: ${code ?? name}`;
  const isTls = /CERT|SSL|TLS|SIGNATURE|EPROTO/.test(code ?? '');
  return new CallError('CONNECTION_FAILED', reason, isTls ? 'SSL_HANDSHAKE_FAILED' : undefined);
}

function tooLarge(bytesMax: number): CallError {
  const remedy = 'ask the server for less, or raise --max-response-bytes';
  return new CallError('RESPONSE_TOO_LARGE', `Expected a response of at most ${bytesMax} bytes, but it has more: ${remedy}`);
}

/** Some servers compress without being asked. */
async function decompressed({ headers }: IncomingMessage, bytes: Buffer, bytesMax: number): Promise<Buffer> {
  const encoding = headers['content-encoding']?.toLowerCase() ?? 'identity';
  if (encoding === 'identity' || bytes.length === 0) return bytes;
  // Some servers send deflate without its zlib header (RFC 9110, 8.4.1.2). The first byte of that header, or of gzip's, tells.
  const isRaw = encoding === 'deflate' && bytes.readUInt8(0) % 16 !== 8 && bytes[0] !== 0x1f;
  try {
    return await (encoding === 'br' ? promisify(brotliDecompress) : promisify(isRaw ? inflateRaw : unzip))(bytes, {
      maxOutputLength: bytesMax,
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(bytesMax);
    throw new CallError('INVALID_RESPONSE', `Expected a body in gzip, deflate or br, but that in '${encoding}' cannot be read`);
  }
}

function responseOf(message: IncomingMessage, bytes: Buffer): RawResponse {
  const spelling = new Map(message.rawHeaders.filter((_, at) => at % 2 === 0).map((name) => [name.toLowerCase(), name]));
  const headers = Object.entries(message.headersDistinct).map(([name, values = []]) => {
    return [spelling.get(name) ?? name, name === 'set-cookie' && values.length > 1 ? values : values.join(', ')] as const;
  });
  const { statusCode: status = 0, statusMessage: reason = '' } = message;
  return { status, reason, headers: Object.fromEntries(headers), contentType: message.headers['content-type'] ?? '', bytes };
}
