/** The ways to authenticate, each as the `authorization` header of a call. */

import type { TlsOptions } from '../connection/tls.ts';
import { invalidArgument } from '../errors/errors.ts';
import { checkNames, type NamesOf } from '../values/known-names.ts';
import type { Authenticator } from './authenticator.ts';
import { OAuthAuthenticator, type OAuthOptions } from './oauth.ts';

/**
 * A way to authenticate. A client certificate (mTLS) is part of `tls` and works with each of them.
 *
 * @example
 * createClient({ auth: { kind: 'bearer', token: () => readToken() } });
 */
export type AuthOptions =
  | { readonly kind: 'none' }
  | { readonly kind: 'basic'; readonly username: string; readonly password: string }
  | { readonly kind: 'bearer'; readonly token: string | (() => string | Promise<string>) }
  | ({ readonly kind: 'oauth' } & OAuthOptions);

type OptionsOf<K extends AuthOptions['kind']> = Extract<AuthOptions, { readonly kind: K }>;
const OPTION_NAMES: { readonly [K in AuthOptions['kind']]: NamesOf<OptionsOf<K>> } = {
  none: { kind: true },
  basic: { kind: true, username: true, password: true },
  bearer: { kind: true, token: true },
  oauth: {
    kind: true,
    url: true,
    clientId: true,
    clientSecret: true,
    audience: true,
    scope: true,
    resource: true,
    clientAuth: true,
    ca: true,
    refreshAhead: true,
    failureMemory: true,
    timeout: true,
  },
};

/**
 * Creates the authenticator of the options. Throws MillraceError INVALID_ARGUMENT for incomplete
 * ones.
 */
export function createAuthenticator(auth: AuthOptions, fetch: typeof globalThis.fetch, tls?: boolean | TlsOptions): Authenticator {
  if (Object.hasOwn(OPTION_NAMES, auth.kind)) checkNames(`options of auth with kind '${auth.kind}'`, auth, OPTION_NAMES[auth.kind]);
  switch (auth.kind) {
    case 'none':
      return fixed(undefined);
    case 'basic':
      return fixed(`Basic ${Buffer.from(`${auth.username}:${auth.password}`, 'utf8').toString('base64')}`);
    case 'bearer':
      return typeof auth.token === 'string' ? fixed(`Bearer ${auth.token}`) : fromFunction(auth.token);
    case 'oauth':
      return new OAuthAuthenticator({ ...auth, ca: auth.ca ?? (typeof tls === 'object' ? tls.ca : undefined) }, { fetch, nowMs: Date.now });
    default:
      throw invalidArgument(
        `Expected auth.kind to be none, basic, bearer or oauth, but got ${JSON.stringify((auth as { kind: unknown }).kind)}`,
      );
  }
}

function fixed(value: string | undefined): Authenticator {
  return { authorization: () => value, invalidate: () => false };
}

function fromFunction(token: () => string | Promise<string>): Authenticator {
  return { authorization: async () => `Bearer ${await token()}`, invalidate: () => false };
}
