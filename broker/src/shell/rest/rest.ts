/** The REST server: Camunda's REST API below /v2, and the page for people everywhere else. */

import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { isProblem } from '../../core/protocol/problem.ts';
import type { Access } from '../access/access.ts';
import type { Caller } from '../access/caller.ts';
import { POSITION_HEADER } from '../gateway/command-call.ts';
import { MESSAGE_BYTES_MAX } from '../gateway/job-messages.ts';
import { SilentLeader } from '../partition/silent-leader.ts';
import { listen } from '../platform/listen.ts';
import type { Logger } from '../platform/logger.ts';
import type { Freshness } from '../read-model/questions.ts';
import { certificateNameOf, secureServer, type TlsFiles } from '../wire/listener.ts';
import { noteWrite, positionsFrom, writesOf } from './connection-writes.ts';
import { foreignPageProblem } from './foreign-page.ts';
import { type RestContext, type RestReply, type RestRequest } from './operation.ts';
import { sendPageFile } from './page-files.ts';
import { ASK_FOR_PASSWORD, problemDocument, RequestError, refusedRequest } from './problem-document.ts';
import { urlOf } from './request-url.ts';

/** Largest headers of a request, bytes. */
const HEADER_BYTES_MAX = 16 * 1024;
/** Longest time until the headers of a request are complete, ms. */
const HEADERS_TIMEOUT_MS = 10_000;
/** Longest time until a request is complete, ms. */
const REQUEST_TIMEOUT_MS = 60_000;
/** An idle connection is closed after this time, ms. Longer than the pools of common clients keep it. */
const KEEP_ALIVE_MS = 65_000;
/** Most open connections. */
const CONNECTIONS_MAX = 10_000;

/** Largest body of a request, bytes. It is the limit of the gRPC gateway, too. */
const BODY_BYTES_MAX = MESSAGE_BYTES_MAX;
/**
 * So much of a body that is too large is read all the same, bytes. A client sees the answer only when it has sent its
 * request; before, it sees a broken connection without a reason.
 */
const IGNORED_BYTES_MAX = 64 * 1024 * 1024;
/** Camunda's API, and the questions that only Millrace answers. */
const API = /^\/(v2|millrace\/v1)\//;
/** Server-sent events: one for every change of the read model. */
const CHANGES_PATH = '/millrace/v1/changes';

/** Header of an answer: how old it is, in milliseconds. */
const BEHIND_HEADER = 'millrace-behind-ms';
/** Header of an answer: finished instances that ended earlier may be missing. */
const COMPLETE_SINCE_HEADER = 'millrace-complete-since';

/** A running REST server. */
export interface Rest {
  /** `host:port` that the server listens on. */
  readonly address: string;
  readonly port: number;
  /**
   * Closes the server when all answers have left, at the latest after the grace period of the
   * gateway. Polls and streams end when the gateway begins to shut down.
   */
  close(): Promise<void>;
}

/** Options of {@link openRest}. */
export interface RestOptions extends RestContext {
  readonly host: string;
  /** Port to listen on. 0 takes a free one. */
  readonly port: number;
  readonly log?: Logger | undefined;
  /** Encrypts all connections. Default: none is encrypted. */
  readonly tls?: TlsFiles | undefined;
  /** Asks who calls. Default: everybody may do everything. */
  readonly access?: Access | undefined;
}

/**
 * Starts the server. Rejects with the system's error when the port cannot be used, for example with
 * the code EADDRINUSE.
 */
export async function openRest(options: RestOptions): Promise<Rest> {
  const settings = {
    maxHeaderSize: HEADER_BYTES_MAX,
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    keepAliveTimeout: KEEP_ALIVE_MS,
    noDelay: true,
  };
  const listener: RequestListener = (request, response) => void answer(request, response, options);
  const { tls, gateway, log } = options;
  const server: Server =
    tls === undefined
      ? createServer(settings, listener)
      : await secureServer((secure) => createSecureServer({ ...settings, ...secure }, listener), tls, { timers: gateway.timers, log });
  server.maxConnections = CONNECTIONS_MAX;
  const bound = await listen(server, options.host, options.port);
  return {
    ...bound,
    close: () =>
      new Promise((resolve) => {
        const { timers, shutdownGraceMs } = options.gateway;
        const cancel = timers.schedule(shutdownGraceMs, () => server.closeAllConnections());
        server.close(() => {
          cancel();
          resolve();
        });
        server.closeIdleConnections();
      }),
  };
}

async function answer(request: IncomingMessage, response: ServerResponse, options: RestOptions): Promise<void> {
  const url = urlOf(request);
  try {
    const caller = await callerOf(request, options.access);
    if (!API.test(url.pathname)) return await sendPageFile(request, response, url);
    // A page of another site must not send commands to a broker on the reader's machine.
    const foreign = foreignPageProblem(request);
    if (foreign !== undefined) throw new RequestError(403, 'FORBIDDEN', foreign);
    if (url.pathname === CHANGES_PATH) {
      check(caller, 'changes');
      return (await import('./changes.ts')).sendChanges(response, options);
    }
    await answerOperation({ request, response, url, caller }, options);
  } catch (error) {
    const thrown = error instanceof SilentLeader ? new RequestError(503, 'UNAVAILABLE', error.message) : error;
    sendProblem(response, thrown, url.pathname, options.log);
  }
}

/** Returns who makes a request. Throws a RequestError if that is not clear; the browser then asks for a password. */
async function callerOf(request: IncomingMessage, access: Access | undefined): Promise<Caller | undefined> {
  const { authorization } = request.headers;
  const found = await access?.identify({ authorization, certificateName: certificateNameOf(request.socket) });
  if (isProblem(found)) throw refusedRequest(found);
  return found;
}

function check(caller: Caller | undefined, method: string): void {
  const refusal = caller?.refusal(method);
  if (refusal !== undefined) throw refusedRequest(refusal);
}

interface Asked {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
  readonly caller: Caller | undefined;
}

async function answerOperation({ request, response, url, caller }: Asked, options: RestOptions): Promise<void> {
  // Loaded with the first request, because most brokers of tests never get one.
  const [{ findOperation }, body] = await Promise.all([import('./api.ts'), bodyOf(request)]);
  const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'GET');
  const { operation, path } = findOperation(method, url.pathname);
  check(caller, operation.id);
  // A connection that stays open would delay the shutdown.
  if (options.gateway.shuttingDown.aborted) response.setHeader('connection', 'close');
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  const asked: RestRequest = {
    path,
    query: url.searchParams,
    caller,
    header: (name) => request.headers[name]?.toString(),
    signal: gone.signal,
    written: writesOf(request.socket),
    answeredWith: (freshness) => tellFreshness(response, freshness),
  };
  const reply = await operation.run(asked, body, options);
  noteWrite(request.socket, positionsFrom(reply.headers?.[POSITION_HEADER] ?? '') ?? []);
  send(response, reply);
}

/** Sets the headers about the age of an answer. Several answers are as old as the oldest one. */
function tellFreshness(response: ServerResponse, { behindMs, completeSince }: Freshness): void {
  if (response.headersSent) return;
  response.setHeader(BEHIND_HEADER, Math.max(Math.round(behindMs), Number(response.getHeader(BEHIND_HEADER) ?? 0)));
  if (completeSince !== null) response.setHeader(COMPLETE_SINCE_HEADER, completeSince);
}

/** Reads the body. Throws a RequestError when it is too large. */
async function bodyOf(request: IncomingMessage): Promise<Uint8Array> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    size += part.length;
    if (size <= BODY_BYTES_MAX) parts.push(part);
    else parts.length = 0;
    if (size > IGNORED_BYTES_MAX) break;
  }
  if (size > BODY_BYTES_MAX) throw new RequestError(413, 'CONTENT_TOO_LARGE', `the body has more than ${BODY_BYTES_MAX} bytes`);
  return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
}

function send(response: ServerResponse, { httpStatus, headers = {}, contentType = 'application/json', body, sent }: RestReply): void {
  const type = body === undefined ? {} : { 'content-type': contentType, 'content-length': Buffer.byteLength(body) };
  response.writeHead(httpStatus ?? (body === undefined ? 204 : 200), { 'cache-control': 'no-store', ...headers, ...type });
  if (sent !== undefined) response.on('finish', sent);
  response.end(body);
}

function sendProblem(response: ServerResponse, thrown: unknown, path: string, log: Logger | undefined): void {
  const isGone = response.destroyed;
  if (!(thrown instanceof RequestError) && !isGone)
    log?.error({ path, error: String(thrown) }, 'a REST request failed by a fault of the broker');
  if (response.headersSent || isGone) return void response.destroy();
  const error = thrown instanceof RequestError ? thrown : new RequestError(500, 'INTERNAL', `internal error: ${String(thrown)}`);
  // The rest of a body that is too large is not read, so the connection cannot be used again.
  if (error.httpStatus === 413) response.setHeader('connection', 'close');
  if (error.httpStatus === 401) response.setHeader('www-authenticate', ASK_FOR_PASSWORD);
  send(response, { httpStatus: error.httpStatus, contentType: 'application/problem+json', body: problemDocument(error, path) });
}
