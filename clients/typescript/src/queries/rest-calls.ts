/** Sends queries to the REST API of the cluster. */

import type { Authenticator } from '../auth/authenticator.ts';
import type { CallMetadata } from '../calls/call-metadata.ts';
import { pauseCall, timerMs, withDeadline } from '../calls/cancellation.ts';
import { callWithRetries, type RetryPolicy, retryPolicy } from '../calls/retry.ts';
import { isUntrusted } from '../connection/tls-fetch.ts';
import { closedError, type ErrorCode, MillraceError, messageOf } from '../errors/errors.ts';
import { reasonDetails } from '../errors/status-details.ts';
import type { CallOptions } from '../options.ts';
import { parseDuration } from '../values/duration.ts';
import { encodeVariables } from '../values/variables.ts';
import type { RestAddress } from './rest-address.ts';

/** How the queries of a client are sent. */
export interface RestSettings {
  readonly address: RestAddress;
  readonly authenticator: Authenticator;
  readonly fetch: typeof globalThis.fetch;
  /** Has the headers of the client. */
  readonly metadata: Pick<CallMetadata, 'headersOf'>;
  readonly retry: RetryPolicy;
  /** How long one attempt may take, ms. */
  readonly deadlineMs: number;
  /** Ends retries. A first attempt is still made, because programs may return a query and close their client before its answer. */
  readonly closing: AbortSignal;
  /** What `client.with` has set for all queries. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The settings with the defaults of `client.with`. */
export function withQueryDefaults(settings: RestSettings, { deadline, retry, headers, signal }: CallOptions): RestSettings {
  return {
    ...settings,
    deadlineMs: deadline === undefined ? settings.deadlineMs : parseDuration(deadline),
    retry: retry === undefined ? settings.retry : retryPolicy(retry),
    headers: { ...settings.headers, ...headers },
    signal: signal ?? settings.signal,
  };
}

export interface RestQuery {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly body?: object;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  /** It changes something, so it is not repeated when nobody knows whether it arrived. */
  readonly isCommand?: boolean;
}

/** The answer with its headers. */
export interface RestAnswer {
  readonly body: unknown;
  readonly headers: Headers;
}

/** Titles of problem documents that are codes of this client under another name. */
const CODES: Readonly<Record<string, ErrorCode>> = {
  INVALID_STATE: 'FAILED_PRECONDITION',
  FORBIDDEN: 'PERMISSION_DENIED',
  UNAUTHORIZED: 'UNAUTHENTICATED',
  NOT_IMPLEMENTED: 'UNIMPLEMENTED',
};
/** Codes by HTTP status, for answers without a title that is known. */
const BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'NOT_FOUND',
  429: 'RESOURCE_EXHAUSTED',
  501: 'UNIMPLEMENTED',
  503: 'UNAVAILABLE',
  504: 'DEADLINE_EXCEEDED',
};
const KNOWN_TITLES: ReadonlySet<string> = new Set([
  'NOT_FOUND',
  'INVALID_ARGUMENT',
  'RESOURCE_EXHAUSTED',
  'DEADLINE_EXCEEDED',
  'UNAVAILABLE',
]);

/** Sends a query and resolves with its answer. Rejects with MillraceError. */
export async function askRest(query: RestQuery, settings: RestSettings): Promise<RestAnswer> {
  const { method, path, body, signal = settings.signal } = query;
  const own = await settings.metadata.headersOf(`${method} ${path}`, { ...settings.headers, ...query.headers });
  const request: RestRequest = {
    name: `${method} ${path}`,
    path,
    method,
    headers: body === undefined ? own : { ...own, 'content-type': 'application/json' },
    body: body === undefined ? undefined : encodeVariables(body),
    signal,
  };
  const limits = {
    policy: settings.retry,
    deadlineMs: settings.deadlineMs,
    idempotent: query.isCommand !== true,
    pause: (spanMs: number) =>
      pauseCall(spanMs, signal, settings.closing).catch((error: unknown) => {
        throw signal?.aborted ? MillraceError.from(error, { method: request.name }) : closedError(request.name);
      }),
  };
  return callWithRetries(() => attempt(request, settings), limits);
}

/** A query as it is sent, but for its authorization. */
interface RestRequest {
  /** For errors. */
  readonly name: string;
  readonly method: RestQuery['method'];
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  readonly signal: AbortSignal | undefined;
}

async function attempt(request: RestRequest, settings: RestSettings): Promise<RestAnswer> {
  const { authenticator, deadlineMs } = settings;
  const address = await settings.address.find();
  const authorize = () => withDeadline(authenticator.authorization(), Date.now() + deadlineMs, request.signal, 'token');
  const authorization = await authorize();
  try {
    return await send(request, address, authorization, settings);
  } catch (error) {
    // The gateway did not look at a query whose token it refused. With a new token, one more attempt is always safe.
    if (!MillraceError.is(error) || error.code !== 'UNAUTHENTICATED' || !authenticator.invalidate(authorization)) throw error;
    return send(request, address, await authorize(), settings);
  }
}

async function send(
  { name, method, path, headers, body, signal }: RestRequest,
  address: string,
  authorization: string | undefined,
  settings: RestSettings,
): Promise<RestAnswer> {
  const details = { method: name, address };
  const timeout = AbortSignal.timeout(timerMs(settings.deadlineMs));
  const silence = new AbortController();
  const endWatch = settings.address.watch(address, (reason) => silence.abort(new Error(reason)));
  let response: Response;
  let text: string;
  try {
    response = await settings.fetch(`${address}${path}`, {
      method,
      headers: authorization === undefined ? headers : { ...headers, authorization },
      ...(body === undefined ? {} : { body }),
      signal: AbortSignal.any([timeout, silence.signal, ...(signal === undefined ? [] : [signal])]),
    });
    text = await response.text();
  } catch (error) {
    if (signal?.aborted)
      throw new MillraceError('CANCELLED', `${details.method} CANCELLED: the call was aborted`, { details, cause: error });
    // Another gateway may answer the next attempt.
    settings.address.failed(address);
    const code = timeout.aborted ? 'DEADLINE_EXCEEDED' : 'UNAVAILABLE';
    const reason = timeout.aborted
      ? `no answer within ${settings.deadlineMs} ms`
      : `the REST API at ${address} cannot be reached: ${causeOf(error)}`;
    throw new MillraceError(code, `${details.method} ${code}: ${reason}`, {
      retryable: true,
      details: { ...details, reason, ...(isUnsent(error) ? { notWritten: true } : {}) },
      cause: error,
    });
  } finally {
    endWatch?.();
  }
  if (response.ok) return { body: text === '' ? undefined : parsed(text), headers: response.headers };
  throw refused(response.status, text, details);
}

/** `fetch` says why a connection failed only in the cause of its error. */
function causeOf(error: unknown): string {
  const { cause } = error as { readonly cause?: unknown };
  return `${messageOf(cause ?? error)}${isUntrusted(error) ? '. Name its certificate authority in tls.ca or MILLRACE_TLS_CA' : ''}`;
}

/** Codes of Node for a connection that did not come up. */
const UNSENT_CODES: ReadonlySet<unknown> = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EHOSTUNREACH', 'ENETUNREACH', 'UND_ERR_CONNECT_TIMEOUT']);

/** Whether there was no connection, so that nothing was sent. */
function isUnsent(error: unknown): boolean {
  const { cause } = error as { readonly cause?: { readonly code?: unknown } };
  return UNSENT_CODES.has(cause?.code);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // Diagrams and other files come as they are.
    return text;
  }
}

interface ProblemDocument {
  readonly title?: unknown;
  readonly detail?: unknown;
  readonly reason?: unknown;
  readonly metadata?: { readonly retryAfterMs?: unknown } | null;
}

function refused(status: number, text: string, details: { readonly method: string; readonly address: string }): MillraceError {
  const problem = parsed(text) as ProblemDocument | string;
  const {
    title,
    detail,
    reason: name,
    metadata,
  }: ProblemDocument = typeof problem === 'object' && problem !== null ? problem : { detail: text };
  const known = typeof title === 'string' ? (KNOWN_TITLES.has(title) ? (title as ErrorCode) : CODES[title]) : undefined;
  const code = known ?? BY_STATUS[status] ?? 'UNKNOWN';
  const reason = typeof detail === 'string' && detail !== '' ? detail : `HTTP status ${status}`;
  return new MillraceError(code, `${details.method} ${code}: ${reason}`, {
    retryable: code === 'RESOURCE_EXHAUSTED' || code === 'UNAVAILABLE',
    details: { ...details, reason, ...(typeof name === 'string' && reasonDetails(name, metadata?.retryAfterMs)) },
  });
}
