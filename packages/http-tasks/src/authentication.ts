/** Adds credentials to a request: an API key, a password, a bearer token, or a token of OAuth 2.0 client credentials. */
import { CallError, invalid } from './call-error.ts';
import { exchange, type Rules } from './exchange.ts';
import { addQuery, basic, type HttpRequest, setHeader, urlOf } from './request.ts';
import { readBody } from './response-body.ts';
import type { JobSecrets } from './secrets.ts';
import { isObject, type Members, namesSet, textOf } from './values.ts';

const OAUTH = 'oauth-client-credentials-flow';
const TYPES_EXPECTED = `'authentication.type' to be noAuth, apiKey, basic, bearer or ${OAUTH}`;
/** A task can keep the members of the other types from an earlier choice. */
const MEMBERS: ReadonlySet<string> = new Set([
  ...['type', 'username', 'password', 'token', 'name', 'value', 'apiKeyLocation'],
  ...['oauthTokenEndpoint', 'clientId', 'clientSecret', 'scopes', 'audience', 'clientAuthentication'],
]);
const TOKENS_MAX = 1_000;
/** A token is not used in the last part of its life, ms. */
const EXPIRY_MARGIN_MS = 30_000;

/** Authenticates requests, and keeps the OAuth tokens of a worker until they expire. */
export class Authenticator {
  readonly #tokens = new Map<string, { readonly token: string; readonly untilMs: number }>();

  /** Returns the request with the credentials of the variable `authentication`. Rejects with CallError. */
  async authenticate(request: HttpRequest, given: unknown, secrets: JobSecrets, rules: Rules): Promise<HttpRequest> {
    if (given === undefined || given === null) return request;
    if (!isObject(given)) throw invalid("'authentication' to be a context with a type", 'it is none');
    const type = typeOf(given);
    if (type === 'noAuth') return request;
    const field = (name: string): string => fieldOf(given, name, secrets);
    const credential = (name: string): string => credentialOf(given, name, secrets);
    const headers = { ...request.headers };
    const url = new URL(request.url);
    // Secrets can be bound to hosts. With OAuth they go to the token endpoint, and the token to the task's host, so both must be allowed.
    secrets.checkHost(given, url);
    if (type === 'basic') secrets.hideAsCredentials(given['password']);
    if (type === 'basic') setHeader(headers, 'authorization', basic(field('username'), optional(given, 'password', secrets), secrets));
    else if (type === 'bearer') setHeader(headers, 'authorization', bearer(credential('token'), secrets));
    else if (type === OAUTH) setHeader(headers, 'authorization', bearer(await this.#token(request, given, secrets, rules), secrets));
    else if (type !== 'apiKey') throw invalid(TYPES_EXPECTED, `it is '${type}'`);
    else if (choiceOf(given, 'apiKeyLocation', ['headers', 'query']) === 'query') addQuery(url, field('name'), credential('value'));
    else setHeader(headers, field('name'), credential('value'));
    return { ...request, url, headers };
  }

  /** Drops the token of a request that the server has refused, so that the next attempt gets a new one. */
  forget({ headers }: HttpRequest): void {
    for (const [key, { token }] of this.#tokens) if (headers['authorization'] === `Bearer ${token}`) this.#tokens.delete(key);
  }

  async #token(request: HttpRequest, given: Members, secrets: JobSecrets, rules: Rules): Promise<string> {
    const asking = tokenRequest(request, given, secrets);
    const key = JSON.stringify([asking.url, asking.headers, asking.body?.toString()]);
    let entry = this.#tokens.get(key);
    if (entry === undefined || entry.untilMs <= Date.now()) {
      const { status, bytes, contentType } = await exchange(asking, rules);
      const body = readBody(bytes, contentType).value;
      const { access_token: token, expires_in: seconds, error } = isObject(body) ? body : ({} as Members);
      if (status !== 200 || typeof token !== 'string') {
        const reason = typeof error === 'string' ? `${status} ${error}` : status;
        throw new CallError('OAUTH_FAILED', `Expected an access token from ${asking.shownUrl}, but it answered ${reason} without one`);
      }
      entry = { token, untilMs: Date.now() + (Number(seconds) || 0) * 1000 - EXPIRY_MARGIN_MS };
      if (this.#tokens.size >= TOKENS_MAX) this.#tokens.clear();
      this.#tokens.set(key, entry);
    }
    secrets.redactor.hideCredential(entry.token);
    return entry.token;
  }
}

/** RFC 6749, section 4.4. */
function tokenRequest(request: HttpRequest, given: Members, secrets: JobSecrets): HttpRequest {
  const unknown = namesSet(given).filter((name) => !MEMBERS.has(name));
  if (unknown.length > 0) throw invalid("only supported members in 'authentication'", `it has ${unknown.join(', ')}: remove them`);
  const endpoint = urlOf('authentication.oauthTokenEndpoint', given['oauthTokenEndpoint'], secrets);
  if (endpoint.authorization !== undefined)
    throw invalid("'authentication.oauthTokenEndpoint' without credentials", 'it has some: use clientId and clientSecret');
  secrets.checkHost(given, endpoint.url);
  const [id, secret] = [fieldOf(given, 'clientId', secrets), credentialOf(given, 'clientSecret', secrets)];
  const isInBody = choiceOf(given, 'clientAuthentication', ['basicAuthHeader', 'credentialsBody']) === 'credentialsBody';
  const fields = Object.entries({
    grant_type: 'client_credentials',
    scope: optional(given, 'scopes', secrets),
    audience: optional(given, 'audience', secrets),
    ...(isInBody ? { client_id: id, client_secret: secret } : {}),
  });
  const headers = { accept: 'application/json', 'content-type': 'application/x-www-form-urlencoded' };
  return {
    ...request,
    ...endpoint,
    method: 'POST',
    headers: isInBody ? headers : { ...headers, authorization: basic(id, secret, secrets) },
    body: Buffer.from(new URLSearchParams(fields.filter(([, value]) => value !== '')).toString()),
    followsRedirects: false,
  };
}

/** Credentials without a type are refused, because the request would go out without them. */
function typeOf(given: Members): string {
  const set = namesSet(given);
  if (set.includes('type')) return textOf(given['type']);
  if (set.length === 0) return 'noAuth';
  throw invalid(TYPES_EXPECTED, `'authentication' has only ${set.join(', ')}: add the type`);
}

/** The first choice is the default. */
function choiceOf(given: Members, name: string, choices: readonly [string, string]): string {
  const choice = textOf(given[name] ?? '') || choices[0];
  if (!choices.includes(choice)) throw invalid(`'authentication.${name}' to be ${choices.join(' or ')}`, `it is '${choice}'`);
  return choice;
}

/** Makes the header's value, and has it redacted from responses. A short token alone could match by chance, but not after "Bearer ". */
function bearer(token: string, secrets: JobSecrets): string {
  secrets.redactor.hideBehind('Bearer ', token);
  return `Bearer ${token}`;
}

function credentialOf(given: Members, name: string, secrets: JobSecrets): string {
  secrets.hideAsCredentials(given[name]);
  return fieldOf(given, name, secrets);
}

function optional(given: Members, name: string, secrets: JobSecrets): string {
  return textOf(secrets.resolve(given[name] ?? ''));
}

function fieldOf(given: Members, name: string, secrets: JobSecrets): string {
  const value = optional(given, name, secrets);
  if (value === '') throw invalid(`a value in 'authentication.${name}'`, 'it has none');
  return value;
}
