/** The REST server: Camunda's REST API below /v2, and the page for people everywhere else. */

import { isUtf8 } from 'node:buffer';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { isProblem } from '../../../core/protocol/problem.ts';
import { answerBudget } from '../../downstream/read-model/answer-budget.ts';
import type { Freshness } from '../../downstream/read-model/queries.ts';
import { audit } from '../../gateway/service/authorization/audit.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import { refusalOfQuery } from '../../gateway/service/dispatch/queries.ts';
import { type Operation, operations } from '../../gateway/service/operations/operations.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import { SilentLeader } from '../../partition/replica/silent-leader.ts';
import { listen } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Access } from '../access/access.ts';
import { challenges } from '../http/challenges.ts';
import { foreignPageProblem } from '../http/foreign-page.ts';
import { POSITION_HEADER } from '../http/position-header.ts';
import { problemDocument, RequestError, refusedRequest } from '../http/problem-document.ts';
import { urlOf } from '../http/request-url.ts';
import { ByteBudget } from '../wire/byte-budget.ts';
import { certificateNameOf, secureServer, type TlsFiles } from '../wire/listener.ts';
import { forgetWrites, noteWrite, positionsFrom, writesOf } from './connection-writes.ts';
import { sendForbidden } from './notice-page.ts';
import { type RestContext, type RestReply, type RestRequest, servedBy } from './operation.ts';
import { sendInbox, sendPageFile } from './page-files.ts';
import { asUtf8, bodyOf, INCOMPLETE_BODIES_BYTES_MAX } from './request-body.ts';
import type { SignInRoutes } from './sign-in-routes.ts';

/** A reader that takes no byte of a query's answer for so long loses its connection, ms. */
const STALLED_MS_MAX = 120_000;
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

/**
 * Answers hold what users wrote, such as a script in a BPMN file, and have the origin of the page. A browser that opens one
 * must run and load nothing.
 */
const INERT_HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
} as const;
/** Camunda's API, and the queries that only Millrace answers. */
const API = /^\/(v2|millrace\/v1)\//;
/** Server-sent events: one for every change of the read model. */
const CHANGES_PATH = '/millrace/v1/changes';

/** Header of an answer: how old it is, in milliseconds. */
const BEHIND_HEADER = 'millrace-behind-ms';
/** Header of an answer: the time of the server's clock, milliseconds since 1970. Unlike `Date`, it follows a controlled clock. */
const TIME_HEADER = 'millrace-time';
/** Header of an answer: finished instances that ended earlier may be missing. */
const COMPLETE_SINCE_HEADER = 'millrace-complete-since';
/** Header of a proxy's answer: the clusters that are not in it, as `id=cause` with commas between them. */
const MISSING_HEADER = 'millrace-missing-clusters';
/** `true` if the access rules limit the caller to some tenants or processes. */
const NARROWED_HEADER = 'millrace-narrowed';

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
  /** Further names by which browsers may call the server. */
  readonly allowedHosts?: readonly string[];
  readonly log?: Logger | undefined;
  /** Encrypts all connections. Default: none is encrypted. */
  readonly tls?: TlsFiles | undefined;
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
  const served = { ...options, bodyBudget: new ByteBudget(INCOMPLETE_BODIES_BYTES_MAX) };
  const listener: RequestListener = (request, response) => void answer(request, response, served);
  const { tls, gateway, log } = options;
  const server: Server =
    tls === undefined
      ? createServer(settings, listener)
      : await secureServer((secure) => createSecureServer({ ...settings, ...secure }, listener), tls, { timers: gateway.timers, log });
  server.maxConnections = CONNECTIONS_MAX;
  const bound = await listen(server, options.host, options.port, { log });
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

interface Served extends RestOptions {
  readonly bodyBudget: ByteBudget;
}

async function answer(request: IncomingMessage, response: ServerResponse, options: Served): Promise<void> {
  const url = urlOf(request);
  const { access } = options;
  try {
    const signIn = access && (await signInOf(access, options));
    if (signIn !== undefined && url.pathname.startsWith('/auth/')) return await signIn.answer(request, response, url);
    const session = request.headers.authorization === undefined ? await signIn?.callerOf(request, response) : undefined;
    const found = session ?? (await identify(request, access));
    if (!API.test(url.pathname)) return await answerPage({ request, response, url }, found, signIn, access);
    if (isProblem(found)) throw refusedRequest(found);
    // A page of another site must not send commands to a broker on the reader's machine, or with the reader's cookie.
    const foreign = foreignPageProblem(request, { allowedHosts: hostsOf(options), isIdentified: found !== undefined });
    if (foreign !== undefined) throw new RequestError(403, 'FORBIDDEN', foreign);
    if (url.pathname === CHANGES_PATH) {
      check(found, operations.changes);
      return (await import('./changes.ts')).sendChanges(response, found, options);
    }
    await answerOperation({ request, response, url, caller: found }, options);
  } catch (error) {
    const thrown = error instanceof SilentLeader ? new RequestError(503, 'UNAVAILABLE', error.message) : error;
    if (thrown instanceof RequestError && thrown.httpStatus === 401 && access !== undefined && !response.headersSent)
      response.setHeader('www-authenticate', challenges(request, access.settings));
    sendProblem(response, thrown, url.pathname, options.log);
  }
}

function hostsOf({ allowedHosts = [], access }: Served): readonly string[] {
  const signIn = access?.settings.signIn;
  return signIn === undefined ? allowedHosts : [...allowedHosts, new URL(signIn.url).hostname];
}

/** Undefined: people do not sign in. The code for it is loaded when it is first needed. */
async function signInOf(access: Access, { log, gateway: { postRefresh } }: Served): Promise<SignInRoutes | undefined> {
  const { signIn, tokens } = access.settings;
  return signIn && tokens && (await import('./sign-in-routes.ts')).signInRoutes(access, signIn, tokens, { log, postRefresh });
}

async function identify(request: IncomingMessage, access: Access | undefined): Promise<Caller | Refusal | undefined> {
  return await access?.identify({ authorization: request.headers.authorization, certificateName: certificateNameOf(request.socket) });
}

async function answerPage(
  { request, response, url }: Omit<Asked, 'caller'>,
  found: Caller | Refusal | undefined,
  signIn: SignInRoutes | undefined,
  access: Access | undefined,
): Promise<void> {
  const refusal = isProblem(found) ? found : found?.grant(operations.webPage).refusal;
  if (refusal === undefined) return await sendPageFile(request, response, url);
  if (found !== undefined && !isProblem(found) && access?.taskRulesOf(found).length) return await sendInbox(request, response, url);
  if (request.method !== 'GET' || !request.headers.accept?.includes('text/html')) throw refusedRequest(refusal);
  if (signIn === undefined || request.headers.authorization !== undefined) {
    // Only status 401 makes a browser ask for a password.
    if (isProblem(found)) throw refusedRequest(refusal);
    return sendForbidden(response, refusal.problem);
  }
  if (isProblem(found)) signIn.leadToSignIn(response, url);
  else signIn.sendForbidden(response, refusal.problem);
}

function check(caller: Caller | undefined, operation: Operation): void {
  const refusal = caller?.grant(operation).refusal;
  if (refusal !== undefined) throw refusedRequest(refusal);
}

interface Asked {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
  readonly caller: Caller | undefined;
}

async function answerOperation({ request, response, url, caller }: Asked, options: Served): Promise<void> {
  const gone = new AbortController();
  if (response.closed) gone.abort();
  else response.on('close', () => gone.abort());
  // Loaded with the first request, because most brokers of tests never get one.
  const [{ findOperation }, body] = await Promise.all([import('./api.ts'), bodyOf(request, options.bodyBudget)]);
  const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'GET');
  const { operation, path } = findOperation(method, url.pathname);
  const taskRules = (caller && options.access?.taskRulesOf(caller)) ?? [];
  const ownTasks = taskRules.length === 0 ? undefined : await import('./own-tasks.ts');
  const isForOwnTasks = ownTasks?.isForOwnTasks(operation) === true;
  if (!isForOwnTasks) check(caller, servedBy(operation));
  audit(options.log, servedBy(operation), caller, { path: url.pathname });
  // A connection that stays open would delay the shutdown.
  if (options.gateway.shuttingDown.aborted) response.setHeader('connection', 'close');
  const asked: RestRequest = {
    path,
    query: url.searchParams,
    caller,
    taskRules,
    header: (name) => request.headers[name]?.toString(),
    signal: gone.signal,
    written: writesOf(request.socket),
    forgetWritten: () => forgetWrites(request.socket),
    answeredWith: (freshness) => setFreshnessHeaders(response, freshness),
  };
  const content = operation.bodyType === undefined ? asUtf8(body) : body;
  const reply = await (isForOwnTasks && caller !== undefined
    ? ownTasks.answerForOwnTasks({ operation, request: asked, body: content, context: options, caller, taskRules })
    : operation.run(asked, content, options));
  noteWrite(request.socket, positionsFrom(reply.headers?.[POSITION_HEADER] ?? '') ?? []);
  response.setHeader(TIME_HEADER, options.gateway.clock.nowMs());
  if (reply.stream !== undefined) return await reply.stream(response.setHeaders(new Map(Object.entries(INERT_HEADERS))));
  if (method === 'GET' || url.pathname.endsWith('/search')) reserveUntilSent(response, reply);
  send(response, reply);
}

/**
 * Charges an answer to a memory budget until it is sent, because a slow reader keeps it in memory. Only queries are charged and may be
 * refused, because they have changed nothing.
 */
function reserveUntilSent(response: ServerResponse, { body = '' }: RestReply): void {
  if (response.destroyed) return;
  const release = answerBudget.reserve(body.length);
  if (typeof release !== 'function') throw refusedRequest(refusalOfQuery(release));
  response.setTimeout(STALLED_MS_MAX).once('close', release);
}

/** Sets the headers about the age of an answer. Several answers are as old as the oldest one. */
function setFreshnessHeaders(response: ServerResponse, { behindMs, completeSince, missingClusters = [], isNarrowed }: Freshness): void {
  if (response.headersSent) return;
  response.setHeader(BEHIND_HEADER, Math.max(Math.round(behindMs), Number(response.getHeader(BEHIND_HEADER) ?? 0)));
  if (completeSince !== null) response.setHeader(COMPLETE_SINCE_HEADER, completeSince);
  if (isNarrowed) response.setHeader(NARROWED_HEADER, 'true');
  const known = response.getHeader(MISSING_HEADER)?.toString().split(',') ?? [];
  const missing = new Set([...known, ...missingClusters.map(({ clusterId, cause }) => `${clusterId}=${cause}`)]);
  if (missing.size > 0) response.setHeader(MISSING_HEADER, [...missing].join(','));
}

function send(response: ServerResponse, { httpStatus, headers = {}, contentType = 'application/json', body, sent }: RestReply): void {
  const type = body === undefined ? {} : { 'content-type': withTrueCharset(contentType, body), 'content-length': Buffer.byteLength(body) };
  response.writeHead(httpStatus ?? (body === undefined ? 204 : 200), { ...INERT_HEADERS, ...headers, ...type });
  if (sent !== undefined) response.on('finish', sent);
  response.end(body);
}

/** A deployed file is served as it was saved. Without a charset, XML parsers go by its own declaration (RFC 7303, section 3.2). */
function withTrueCharset(contentType: string, body: string | Uint8Array): string {
  return typeof body === 'string' || isUtf8(body) ? contentType : contentType.replace('; charset=utf-8', '');
}

function sendProblem(response: ServerResponse, thrown: unknown, path: string, log: Logger | undefined): void {
  const isGone = response.destroyed;
  if (!(thrown instanceof RequestError) && !isGone)
    log?.error({ path, error: String(thrown) }, 'a REST request failed by a fault of the broker');
  if (response.headersSent || isGone) return void response.destroy();
  const error = thrown instanceof RequestError ? thrown : new RequestError(500, 'INTERNAL', `internal error: ${String(thrown)}`);
  if (error.retryAfterMs !== undefined) response.setHeader('retry-after', Math.ceil(error.retryAfterMs / 1000));
  // After status 413, the rest of the body may be unread, so the connection cannot be used again.
  if (error.httpStatus === 413) response.setHeader('connection', 'close');
  send(response, { httpStatus: error.httpStatus, contentType: 'application/problem+json', body: problemDocument(error, path) });
}
