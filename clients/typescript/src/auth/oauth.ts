/**
 * OAuth 2.0 client credentials (RFC 6749, section 4.4). All calls share one token, which is fetched
 * by one request at a time.
 */

import pRetry from 'p-retry';
import { exponentialBackoffMs } from '../calls/backoff.ts';
import { closedError, invalidArgument, MillraceError } from '../errors/errors.ts';
import { type Duration, parseDuration } from '../values/duration.ts';
import type { Authenticator } from './authenticator.ts';
import { postForm, type TokenRequest, type TokenResponse } from './token-request.ts';

/** The token endpoint, and the credentials for it. */
export interface OAuthOptions {
  /** URL of the token endpoint. */
  readonly url: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** The service that the token is for. Some endpoints demand it. Default: not sent. */
  readonly audience?: string | undefined;
  /** Permissions of the token, separated by spaces. Default: not sent. */
  readonly scope?: string | undefined;
  /** The resource that the token is for (RFC 8707). Default: not sent. */
  readonly resource?: string | undefined;
  /**
   * How the secret is sent: in the form, or by HTTP Basic (RFC 6749, section 2.3.1). Default: in the
   * form, and by Basic if the endpoint refuses that.
   */
  readonly clientAuth?: 'post' | 'basic' | undefined;
  /** Authorities to trust for the endpoint besides those of the system: PEM text, bytes, or the path of a file. Default: `tls.ca`. */
  readonly ca?: Uint8Array | string | undefined;
  /** How long before its end a token is replaced; half of its life at most. Default: 30 s. */
  readonly refreshAhead?: Duration | undefined;
  /**
   * How long calls are refused without asking again after the endpoint failed. It doubles with each
   * further failure, up to ten times. Default: 1 s.
   */
  readonly failureMemory?: Duration | undefined;
  /** How long the endpoint may take to answer. Default: 10 s. */
  readonly timeout?: Duration | undefined;
}

/** What the authenticator needs from its surroundings. */
export interface OAuthPlatform {
  readonly fetch: typeof globalThis.fetch;
  readonly nowMs: () => number;
}

interface Token {
  /** Value of the `authorization` header. */
  readonly header: string;
  readonly fetchedAtMs: number;
  /** From then on a new token is fetched, while this one is still used. */
  readonly refreshAtMs: number;
  readonly endsAtMs: number;
}

interface Failure {
  readonly error: MillraceError;
  /** Until then calls are refused with the error. */
  readonly untilMs: number;
  /** Failures in a row. */
  readonly count: number;
}

/** A refused token is only replaced once it is this old. Otherwise a wrong audience would make every call fetch an equally useless one. */
const TOKEN_AGE_MIN_MS = 10_000;
/**
 * Life of a token without `expires_in`, which RFC 6749 only recommends, or with 0. A gateway may
 * refuse it earlier.
 */
const TOKEN_LIFE_DEFAULT_SECONDS = 300;
/** A failure is remembered for up to this many times `failureMemory`. */
const FAILURE_MEMORY_FACTOR_MAX = 10;
/** Quick attempts after the first failure of an endpoint that worked; waits in milliseconds. */
const QUICK_RETRIES = { retries: 2, minTimeout: 100, randomize: true, maxRetryTime: 2_000 };
/** Characters of an answer that are shown in an error. */
const SHOWN_CHARACTERS_MAX = 200;

/** Fetches tokens when they are needed, and replaces them shortly before they end. */
export class OAuthAuthenticator implements Authenticator {
  readonly #options: OAuthOptions;
  readonly #platform: OAuthPlatform;
  readonly #refreshAheadMs: number;
  readonly #failureMemoryMs: number;
  readonly #closed = new AbortController();
  /** The way of sending the secret that is tried first. */
  #clientAuth: 'post' | 'basic';
  #token: Token | undefined;
  #failure: Failure | undefined;
  /** The request that is under way. */
  #pending: Promise<string> | undefined;

  constructor(options: OAuthOptions, platform: OAuthPlatform) {
    this.#clientAuth = options.clientAuth ?? 'post';
    if (!['post', 'basic'].includes(this.#clientAuth))
      throw invalidArgument(
        `Expected auth.clientAuth or MILLRACE_OAUTH_CLIENT_AUTH to be post or basic, but got ${JSON.stringify(options.clientAuth)}`,
      );
    this.#options = options;
    this.#platform = platform;
    this.#refreshAheadMs = parseDuration(options.refreshAhead ?? '30s');
    this.#failureMemoryMs = parseDuration(options.failureMemory ?? '1s');
  }

  authorization(): string | undefined | Promise<string> {
    const nowMs = this.#platform.nowMs();
    const token = this.#token;
    if (token !== undefined && nowMs < token.refreshAtMs) return token.header;
    const remembered = this.#failure !== undefined && nowMs < this.#failure.untilMs ? this.#failure.error : undefined;
    if (remembered === undefined) this.#pending ??= this.#renew();
    // A token that is still valid is used while the next one is fetched, and when that fails.
    if (token !== undefined && nowMs < token.endsAtMs) {
      this.#pending?.catch(() => {});
      return token.header;
    }
    return remembered === undefined || this.#pending !== undefined ? this.#pending : Promise.reject(remembered);
  }

  invalidate(authorization: string | undefined): boolean {
    if (this.#token === undefined || this.#token.header !== authorization) return this.#token !== undefined;
    if (this.#platform.nowMs() - this.#token.fetchedAtMs < TOKEN_AGE_MIN_MS) return false;
    this.#token = undefined;
    return true;
  }

  close(): void {
    this.#closed.abort(closedError('token'));
  }

  async #renew(): Promise<string> {
    try {
      this.#token = await pRetry(() => this.#fetchToken(), {
        ...QUICK_RETRIES,
        signal: this.#closed.signal,
        // An endpoint that is known to be down is asked once for each `failureMemory`.
        shouldRetry: ({ error }) => this.#failure === undefined && error instanceof MillraceError && error.retryable,
      });
      this.#failure = undefined;
      return this.#token.header;
    } catch (thrown) {
      const count = (this.#failure?.count ?? 0) + 1;
      const firstMs = this.#failureMemoryMs;
      const memoryMs = exponentialBackoffMs({ firstMs, maxMs: firstMs * FAILURE_MEMORY_FACTOR_MAX }, count - 1);
      const error = MillraceError.from(thrown, { method: 'token' });
      this.#failure = { error, untilMs: this.#platform.nowMs() + memoryMs, count };
      throw error;
    } finally {
      this.#pending = undefined;
    }
  }

  async #fetchToken(): Promise<Token> {
    const { status, text } = await this.#authenticate();
    if (!isSuccess(status)) throw endpointError(status, text);
    const answer = readAnswer(text);
    const nowMs = this.#platform.nowMs();
    const lifeMs = answer.lifeSeconds * 1_000;
    const aheadMs = Math.min(this.#refreshAheadMs, lifeMs / 2);
    return { header: `Bearer ${answer.token}`, fetchedAtMs: nowMs, refreshAtMs: nowMs + lifeMs - aheadMs, endsAtMs: nowMs + lifeMs };
  }

  /** Sends the secret in the way that worked last, and in the other one if that is refused. */
  async #authenticate(): Promise<TokenResponse> {
    const first = await postForm(tokenRequest(this.#options, this.#clientAuth), this.#platform.fetch, this.#closed.signal);
    if (this.#options.clientAuth !== undefined || (first.status !== 400 && first.status !== 401)) return first;
    const other = this.#clientAuth === 'post' ? 'basic' : 'post';
    const second = await postForm(tokenRequest(this.#options, other), this.#platform.fetch, this.#closed.signal);
    if (isSuccess(second.status)) this.#clientAuth = other;
    // A 400 says more than a 401: it names what is wrong besides the secret, such as the scope.
    return second.status === 401 || second.status === first.status ? first : second;
  }
}

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

function tokenRequest(options: OAuthOptions, clientAuth: 'post' | 'basic'): TokenRequest {
  const { url, clientId, clientSecret, ca } = options;
  const form = new URLSearchParams({ grant_type: 'client_credentials' });
  const headers: Record<string, string> = { 'content-type': 'application/x-www-form-urlencoded', accept: 'application/json' };
  if (clientAuth === 'basic') {
    const encoded = [clientId, clientSecret].map((text) => new URLSearchParams({ '': text }).toString().slice(1));
    headers['authorization'] = `Basic ${btoa(encoded.join(':'))}`;
  } else {
    form.set('client_id', clientId);
    form.set('client_secret', clientSecret);
  }
  for (const name of ['audience', 'scope', 'resource'] as const) if (options[name] !== undefined) form.set(name, options[name]);
  return { url, headers, body: form.toString(), ca, timeoutMs: parseDuration(options.timeout ?? '10s') };
}

function endpointError(httpStatus: number, text: string): MillraceError {
  const reason = `Expected the token endpoint to give a token, but it answered ${httpStatus}: ${text.slice(0, SHOWN_CHARACTERS_MAX)}`;
  const isTransient = httpStatus === 429 || httpStatus >= 500;
  return new MillraceError(isTransient ? 'UNAVAILABLE' : 'UNAUTHENTICATED', reason, {
    retryable: isTransient,
    details: { reason, notWritten: true },
  });
}

function readAnswer(text: string): { token: string; lifeSeconds: number } {
  try {
    const answer = JSON.parse(text) as { access_token?: unknown; expires_in?: unknown };
    const lifeSeconds = Number(answer.expires_in);
    if (typeof answer.access_token === 'string' && answer.access_token !== '')
      return { token: answer.access_token, lifeSeconds: lifeSeconds > 0 ? lifeSeconds : TOKEN_LIFE_DEFAULT_SECONDS };
  } catch {
    // An answer that is no JSON is refused like one without a token.
  }
  const reason = 'Expected the token endpoint to answer with access_token, but it did not';
  throw new MillraceError('UNAUTHENTICATED', reason, { details: { reason, notWritten: true } });
}
