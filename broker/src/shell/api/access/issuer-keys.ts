/**
 * The public keys of an issuer of tokens. The key set of `jose` drops its keys when they are old, also when no new ones can
 * be had, so a short outage of the issuer would lock everybody out.
 */
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { TokenSettings } from './access-file.ts';

/** Keys of this age are fetched again, without making a caller wait, ms. */
const REFRESH_MS = 5 * 60_000;
/** Keys are used for so long after the first fetch that failed, ms. The issuer may have withdrawn one meanwhile. */
const OUTAGE_MS_MAX = 24 * 60 * 60_000;
/** Shortest time between two fetches that tokens cause, ms. Without it, anybody could flood the issuer by sending unknown key ids. */
const COOLDOWN_MS = 2_000;
/** Longest wait for one answer of the issuer, ms. */
export const ISSUER_MS_MAX = 5_000;

/** The issuer does not give its keys, so it is not known whether a token is valid. */
export class IssuerUnavailable extends Error {
  override readonly name = 'IssuerUnavailable';
}

export class IssuerKeys {
  readonly #settings: Pick<TokenSettings, 'issuer' | 'keys'>;
  readonly #clock: Clock;
  readonly #log: Logger | undefined;
  #keys: JWTVerifyGetKey | undefined;
  #fetchedMs = Number.NEGATIVE_INFINITY;
  #askedMs = Number.NEGATIVE_INFINITY;
  #outage: { readonly sinceMs: number; readonly reason: string } | undefined;
  #fetching: Promise<void> | undefined;

  constructor(settings: Pick<TokenSettings, 'issuer' | 'keys'>, clock: Clock, log?: Logger) {
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
  }

  /** Returns the key of a token. Rejects with {@link IssuerUnavailable}, or with an error of `jose` if there is no such key. */
  readonly keyOf: JWTVerifyGetKey = async (header, token) => {
    const ageMs = this.#clock.monotonicMs() - this.#fetchedMs;
    // After a long idle time, the issuer gets the chance to withdraw a key before it is used again.
    if (this.#usable() === undefined || (ageMs > OUTAGE_MS_MAX && this.#outage === undefined)) await this.#ask();
    else if (ageMs > REFRESH_MS) void this.#ask();
    const known = this.#usable();
    if (known === undefined) throw new IssuerUnavailable(this.#outage?.reason);
    try {
      return await known(header, token);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
    }
    // The issuer may have begun to sign with a new key.
    await this.#ask();
    if (this.#outage !== undefined) throw new IssuerUnavailable(this.#outage.reason);
    return await (this.#keys ?? known)(header, token);
  };

  /** Fetches the keys, or joins the fetch that runs. It never rejects. */
  refresh(): Promise<void> {
    this.#fetching ??= this.#fetch().finally(() => {
      this.#fetching = undefined;
    });
    return this.#fetching;
  }

  #usable(): JWTVerifyGetKey | undefined {
    return this.#outage !== undefined && this.#clock.monotonicMs() - this.#outage.sinceMs > OUTAGE_MS_MAX ? undefined : this.#keys;
  }

  #ask(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (this.#fetching !== undefined || nowMs - this.#askedMs < COOLDOWN_MS) return this.#fetching;
    // The first fetch starts no cooldown, because the issuer may rotate its keys right after it.
    if (this.#keys !== undefined || this.#outage !== undefined) this.#askedMs = nowMs;
    return this.refresh();
  }

  async #fetch(): Promise<void> {
    const { issuer, keys } = this.#settings;
    try {
      this.#keys = createLocalJWKSet((await jsonAt(keys ?? (await keysAddressOf(issuer)))) as JSONWebKeySet);
      this.#fetchedMs = this.#clock.monotonicMs();
      if (this.#outage !== undefined) this.#log?.info({ issuer }, 'the issuer of tokens gives its keys again');
      this.#outage = undefined;
    } catch (error) {
      const reason = reasonOf(error);
      if (this.#outage === undefined)
        this.#log?.warn({ issuer, reason }, 'the issuer of tokens does not give its keys; those that are known stay in use for a day');
      this.#outage = { sinceMs: this.#outage?.sinceMs ?? this.#clock.monotonicMs(), reason };
    }
  }
}

async function keysAddressOf(issuer: string): Promise<string> {
  const address = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { jwks_uri: found } = (await jsonAt(address)) as { readonly jwks_uri?: unknown };
  if (typeof found !== 'string') throw new Error(`${address} names no jwks_uri`);
  return found;
}

async function jsonAt(address: string): Promise<unknown> {
  const answer = await fetch(address, { signal: AbortSignal.timeout(ISSUER_MS_MAX) });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${address} answers with status ${answer.status}`);
  return JSON.parse(text);
}

/** `fetch` says only "fetch failed"; a closed port or an unknown authority is in its cause. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error && error.cause.message !== '' ? `${error.message}: ${error.cause.message}` : error.message;
}
