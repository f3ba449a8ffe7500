/**
 * Keeps values in cookies that the browser can neither read nor change (JWE, RFC 7516). Nothing is stored in a broker, so a
 * session works on every broker that has the secret, also after a restart.
 */
import { hkdfSync } from 'node:crypto';
import { EncryptJWT, jwtDecrypt } from 'jose';
import type { SignInSettings } from './access-file.ts';

/** Largest value of a cookie, bytes. Browsers keep 4096 with its name, and nginx takes 4096 for all headers of an answer. */
export const COOKIE_BYTES_MAX = 3_400;
const KEY_BYTES = 32;

export class SessionCookies {
  readonly #key: Uint8Array;
  readonly #audience: string;
  readonly #isSecure: boolean;

  constructor({ cookieSecret, url, clientId }: SignInSettings, issuer: string) {
    this.#key = new Uint8Array(hkdfSync('sha256', cookieSecret, '', 'millrace session cookie', KEY_BYTES));
    this.#audience = `${url} ${issuer} ${clientId}`;
    this.#isSecure = url.startsWith('https:');
  }

  /** Encrypts a value for the cookie of this name. It is worthless in any other, and after `untilMs`. */
  seal(name: string, value: object, untilMs: number): Promise<string> {
    return new EncryptJWT({ value })
      .setProtectedHeader({ alg: 'dir', enc: 'A256GCM' })
      .setSubject(name)
      .setAudience(this.#audience)
      .setExpirationTime(Math.floor(untilMs / 1000))
      .encrypt(this.#key);
  }

  /** Returns the value of a cookie in the header `cookie`. Undefined: it is missing, has expired, or is not ours. */
  async open<Value>(name: string, header: string | undefined, nowMs: number): Promise<Value | undefined> {
    const start = `${this.#fullName(name)}=`;
    const sealed = header?.split(/;\s*/).find((cookie) => cookie.startsWith(start));
    return sealed === undefined ? undefined : await this.unseal<Value>(name, sealed.slice(start.length), nowMs);
  }

  /** The reverse of {@link seal}. Undefined: it has expired, or is not ours. */
  async unseal<Value>(name: string, sealed: string, nowMs: number): Promise<Value | undefined> {
    const checks = { subject: name, audience: this.#audience, currentDate: new Date(nowMs), keyManagementAlgorithms: ['dir'] };
    return await jwtDecrypt<{ value: Value }>(sealed, this.#key, checks).then(
      ({ payload }) => payload.value,
      () => undefined,
    );
  }

  /**
   * Returns a header `set-cookie`. Without `maxAgeS`, the cookie ends with the browser. `Lax` lets it come along when the issuer
   * sends the browser back, and not with the commands of other sites.
   */
  header(name: string, sealed: string, maxAgeS?: number): string {
    const attributes = ['Path=/', 'HttpOnly', 'SameSite=Lax', ...(this.#isSecure ? ['Secure'] : [])];
    return [`${this.#fullName(name)}=${sealed}`, ...attributes, ...(maxAgeS === undefined ? [] : [`Max-Age=${maxAgeS}`])].join('; ');
  }

  /** Returns a header `set-cookie` that removes a cookie. */
  removal(name: string): string {
    return this.header(name, '', 0);
  }

  /** With this prefix, no other host of the domain can set the cookie (RFC 6265bis, section 4.1.3.2). */
  #fullName(name: string): string {
    return this.#isSecure ? `__Host-${name}` : name;
  }
}
