/** Finds out who calls: by a password, a bearer token, or the certificate of the client. */
import { createHash } from 'node:crypto';
import { createRemoteJWKSet, errors, type JWTVerifyGetKey, jwtVerify } from 'jose';
import { isProblem } from '../../core/protocol/problem.ts';
import { type Refusal, refuse } from '../gateway/refusal.ts';
import type { Clock } from '../platform/clock.ts';
import type { Credentials } from '../wire/calls.ts';
import { status } from '../wire/status.ts';
import type { AccessSettings, TokenSettings } from './access-file.ts';
import { Caller } from './caller.ts';
import { isPassword, NO_HASH } from './password.ts';

/** How long a checked password or token is not checked again, ms. A token at most until it expires. */
const REMEMBERED_MS = 60_000;
/** Most callers that are remembered. */
const REMEMBERED_MAX = 10_000;
/** Most passwords and tokens that are checked at the same time: each password takes 50 ms of a core. */
const CHECKS_MAX = 32;
const CLOCK_TOLERANCE_S = 30;
/** Longest wait for the description of the issuer, ms. */
const ISSUER_MS_MAX = 5_000;

/** Errors of `jose` that are about the answer of the issuer, and not about the token. */
const ISSUER_CODES: ReadonlySet<string> = new Set([errors.JWKSTimeout.code, errors.JWKSInvalid.code, errors.JOSEError.code]);

interface Remembered {
  readonly caller: Caller;
  readonly untilMs: number;
}

/** Who may connect, and what they may do. */
export class Access {
  readonly #settings: AccessSettings;
  readonly #clock: Clock;
  readonly #remembered = new Map<string, Remembered>();
  readonly #byCertificate = new Map<string, Caller>();
  #keys: Promise<JWTVerifyGetKey> | undefined;
  #checks = 0;

  constructor(settings: AccessSettings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  /** Returns the caller, at once if they are remembered. A header is stronger than a certificate. */
  identify({ authorization, certificateName }: Credentials): Caller | Refusal | Promise<Caller | Refusal> {
    if (authorization === undefined || authorization === '') {
      if (certificateName !== undefined) return this.#ofCertificate(certificateName);
      return refuse(status.UNAUTHENTICATED, 'the broker asks who calls: send a password or a token, or use a certificate');
    }
    const id = createHash('sha256').update(authorization).digest('base64');
    const known = this.#remembered.get(id);
    if (known !== undefined && known.untilMs > this.#clock.nowMs()) return known.caller;
    if (this.#checks >= CHECKS_MAX)
      return refuse(status.RESOURCE_EXHAUSTED, 'too many passwords and tokens are checked at the moment; retry later');
    return this.#check(id, authorization);
  }

  #ofCertificate(name: string): Caller {
    const known = this.#byCertificate.get(name) ?? new Caller(name, [], this.#settings.rules);
    if (this.#byCertificate.size < REMEMBERED_MAX) this.#byCertificate.set(name, known);
    return known;
  }

  async #check(id: string, authorization: string): Promise<Caller | Refusal> {
    this.#checks++;
    try {
      const [scheme = '', value = ''] = authorization.split(' ');
      const found = scheme.toLowerCase() === 'basic' ? await this.#ofPassword(value) : await this.#ofToken(scheme, value);
      if (isProblem(found)) return found;
      const [oldest] = this.#remembered.size >= REMEMBERED_MAX ? this.#remembered.keys() : [];
      if (oldest !== undefined) this.#remembered.delete(oldest);
      this.#remembered.delete(id);
      this.#remembered.set(id, found);
      return found.caller;
    } finally {
      this.#checks--;
    }
  }

  async #ofPassword(value: string): Promise<Remembered | Refusal> {
    const text = Buffer.from(value, 'base64').toString();
    const colon = text.indexOf(':');
    const name = text.slice(0, Math.max(colon, 0));
    const hash = Object.hasOwn(this.#settings.users, name) ? this.#settings.users[name] : undefined;
    const isRight = await isPassword(text.slice(colon + 1), hash ?? NO_HASH);
    if (!isRight || hash === undefined) return refuse(status.UNAUTHENTICATED, 'the name or the password is wrong');
    return { caller: new Caller(name, [], this.#settings.rules), untilMs: this.#clock.nowMs() + REMEMBERED_MS };
  }

  async #ofToken(scheme: string, token: string): Promise<Remembered | Refusal> {
    const { tokens, rules } = this.#settings;
    if (scheme.toLowerCase() !== 'bearer' || tokens === undefined)
      return refuse(status.UNAUTHENTICATED, `the broker does not take the authorization '${scheme}'`);
    try {
      const { issuer, audience } = tokens;
      const currentDate = new Date(this.#clock.nowMs());
      const checks = { issuer, audience, currentDate, clockTolerance: CLOCK_TOLERANCE_S, requiredClaims: ['exp', tokens.name] };
      const { payload } = await jwtVerify(token, await this.#issuerKeys(tokens), checks);
      const groups = payload[tokens.groups];
      const caller = new Caller(String(payload[tokens.name]), Array.isArray(groups) ? groups.map(String) : [], rules);
      return { caller, untilMs: Math.min(this.#clock.nowMs() + REMEMBERED_MS, (payload.exp ?? 0) * 1000) };
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (error instanceof errors.JOSEError && !ISSUER_CODES.has(error.code))
        return refuse(status.UNAUTHENTICATED, `the token is not valid: ${reason}`);
      // Clients throw a token away that is not valid, and this one may be.
      return refuse(status.UNAVAILABLE, `tokens cannot be checked, because the issuer ${tokens.issuer} does not give its keys: ${reason}`);
    }
  }

  /** An issuer that does not answer is asked again by the next token. */
  #issuerKeys(tokens: TokenSettings): Promise<JWTVerifyGetKey> {
    this.#keys ??= keysOf(tokens).catch((error: unknown) => {
      this.#keys = undefined;
      throw error;
    });
    return this.#keys;
  }
}

/** Returns the public keys of the issuer. They are fetched when a token needs them. */
async function keysOf({ issuer, keys }: TokenSettings): Promise<JWTVerifyGetKey> {
  if (keys !== undefined) return createRemoteJWKSet(new URL(keys));
  const address = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const answer = await fetch(address, { signal: AbortSignal.timeout(ISSUER_MS_MAX) });
  const { jwks_uri: found } = (await answer.json()) as { readonly jwks_uri?: unknown };
  if (typeof found !== 'string') throw new Error(`${address} names no jwks_uri`);
  return createRemoteJWKSet(new URL(found));
}
