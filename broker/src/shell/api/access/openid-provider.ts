/** Speaks OpenID Connect with the issuer on behalf of a person: the authorization code flow with PKCE. */
import { decodeJwt } from 'jose';
import * as openid from 'openid-client';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { SignInSettings, TokenSettings } from './access-file.ts';
import { CLOCK_TOLERANCE_S } from './bearer-token.ts';
import { ISSUER_MS_MAX, reasonOf } from './issuer-keys.ts';
import { type Claims, GOOGLE, groupsOf, type Identity, identityOf } from './token-claims.ts';

/** What ties the answer of the issuer to the browser that asked. */
export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** What the issuer says about a person. */
export interface Grant extends Identity {
  readonly subject: string;
  readonly refreshToken?: string | undefined;
  readonly idToken?: string | undefined;
}

interface Refreshed {
  readonly grant: Grant;
  /** False: the issuer rotated the refresh token and then stopped answering, so only that token is new in `grant`. */
  readonly isConfirmed: boolean;
}

/** A person cannot be signed in. */
export class SignInError extends Error {
  override readonly name = 'SignInError';
  /** The issuer has answered, and said no. Otherwise it could not be asked. */
  readonly isRefused: boolean;

  constructor(message: string, isRefused: boolean) {
    super(message);
    this.isRefused = isRefused;
  }
}

type Tokens = openid.TokenEndpointResponse & openid.TokenEndpointResponseHelpers;

/** All methods reject with a {@link SignInError}. */
export class OpenIdProvider {
  readonly #settings: SignInSettings;
  readonly #tokens: TokenSettings;
  #configuration: Promise<openid.Configuration> | undefined;

  constructor(settings: SignInSettings, tokens: TokenSettings) {
    this.#settings = settings;
    this.#tokens = tokens;
  }

  /** Returns where the browser goes to sign in. The issuer sends it back to `callback`. */
  begin(callback: string): Promise<{ readonly location: string; readonly attempt: Attempt }> {
    return this.#ask(async (configuration) => {
      const attempt = { state: openid.randomState(), nonce: openid.randomNonce(), verifier: openid.randomPKCECodeVerifier() };
      const { href } = openid.buildAuthorizationUrl(configuration, {
        redirect_uri: callback,
        ...scopeParameters(this.#settings.scopes, configuration.serverMetadata()),
        state: attempt.state,
        nonce: attempt.nonce,
        code_challenge: await openid.calculatePKCECodeChallenge(attempt.verifier),
        code_challenge_method: 'S256',
      });
      return { location: href, attempt };
    });
  }

  /** Exchanges the code in the address that the browser came back to. */
  finish(address: URL, { state, nonce, verifier }: Attempt): Promise<Grant> {
    return this.#ask(async (configuration) => {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
      return await this.#grantOf(configuration, await openid.authorizationCodeGrant(configuration, address, checks));
    });
  }

  /** Asks whether a person is still signed in, and what their groups are now. */
  refresh(before: Grant, refreshToken: string): Promise<Refreshed> {
    return this.#ask(async (configuration) => {
      const tokens = await openid.refreshTokenGrant(configuration, refreshToken);
      const kept = { ...before, refreshToken: tokens.refresh_token ?? refreshToken };
      // A new ID token is optional (OpenID Connect Core, section 12.2).
      if (tokens.id_token === undefined) return { grant: kept, isConfirmed: true };
      const grant = await this.#grantOf(configuration, tokens).catch((error: unknown) => {
        if (!isUnreachable(error)) throw error;
      });
      if (grant === undefined) return { grant: kept, isConfirmed: false };
      if (grant.subject !== before.subject) throw new SignInError('the issuer answers for another person', true);
      return { grant: { ...grant, refreshToken: kept.refreshToken }, isConfirmed: true };
    });
  }

  /** Revokes the refresh token. Returns the URL at which the browser signs out of the issuer, if the issuer has one. */
  end({ refreshToken, idToken }: Partial<Grant>, afterwards: string): Promise<string | undefined> {
    return this.#ask(async (configuration) => {
      const { revocation_endpoint: revocation, end_session_endpoint: endSession } = configuration.serverMetadata();
      // A failed revocation is ignored, because the session ends in this browser all the same.
      if (refreshToken !== undefined && revocation !== undefined)
        await openid.tokenRevocation(configuration, refreshToken, { token_type_hint: 'refresh_token' }).catch(() => undefined);
      if (endSession === undefined) return undefined;
      const hint = idToken === undefined ? {} : { id_token_hint: idToken };
      return openid.buildEndSessionUrl(configuration, { post_logout_redirect_uri: afterwards, ...hint }).href;
    });
  }

  /** Issuers spread the claims: Keycloak has roles only in the access token, Okta has groups only in the user info. */
  async #grantOf(configuration: openid.Configuration, tokens: Tokens): Promise<Grant> {
    const idClaims = tokens.claims();
    if (idClaims === undefined) throw new SignInError('the issuer gave no ID token', true);
    const settings = { ...this.#tokens, clientId: [] };
    let claims: Claims = { ...this.#accessClaims(tokens.access_token), ...idClaims };
    const isComplete = !isProblem(identityOf(claims, settings)) && groupsOf(claims, settings.groups).length > 0;
    if (!isComplete && configuration.serverMetadata().userinfo_endpoint !== undefined)
      claims = { ...(await openid.fetchUserInfo(configuration, tokens.access_token, idClaims.sub).catch(refusedAsEmpty)), ...claims };
    const identity = identityOf(claims, settings);
    if (isProblem(identity)) throw new SignInError(`the ID token cannot be used: ${identity.problem}`, true);
    return { ...identity, subject: idClaims.sub, refreshToken: tokens.refresh_token, idToken: tokens.id_token };
  }

  /** The token comes straight from the issuer, so it needs no check. It may be opaque, or for another service. */
  #accessClaims(token: string): Claims {
    try {
      const claims = decodeJwt(token);
      return claims.iss === this.#tokens.issuer ? claims : {};
    } catch {
      return {};
    }
  }

  async #ask<T>(use: (configuration: openid.Configuration) => Promise<T>): Promise<T> {
    try {
      this.#configuration ??= this.#discover().catch((error: unknown) => {
        this.#configuration = undefined;
        throw error;
      });
      return await use(await this.#configuration);
    } catch (error) {
      throw error instanceof SignInError ? error : signInError(error, this.#tokens.issuer);
    }
  }

  #discover(): Promise<openid.Configuration> {
    const { clientId, clientSecret } = this.#settings;
    const issuer = new URL(this.#tokens.issuer);
    const execute = [openid.enableNonRepudiationChecks, ...(issuer.protocol === 'http:' ? [openid.allowInsecureRequests] : [])];
    const client = { [openid.clockTolerance]: CLOCK_TOLERANCE_S };
    return openid.discovery(issuer, clientId, client, authenticationWith(clientSecret), { execute, timeout: ISSUER_MS_MAX / 1000 });
  }
}

/**
 * Google refuses the scope `offline_access`. It gives a refresh token for `access_type=offline`, and only when it asks for consent
 * (https://developers.google.com/identity/protocols/oauth2/web-server#offline).
 */
function scopeParameters(scopes: readonly string[], server: openid.ServerMetadata): Record<string, string> {
  const others = scopes.filter((scope) => scope !== 'offline_access');
  if (others.length === scopes.length || !server.authorization_endpoint?.startsWith(`${GOOGLE}/`)) return { scope: scopes.join(' ') };
  return { scope: others.join(' '), access_type: 'offline', prompt: 'consent' };
}

/** Basic is the default of OpenID Connect Discovery, and the only way that every issuer must take (RFC 6749, section 2.3.1). */
function authenticationWith(secret: string | undefined): openid.ClientAuth {
  if (secret === undefined) return openid.None();
  return (server, ...rest) => {
    const takesBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true;
    return (takesBasic ? basicWith(secret) : openid.ClientSecretPost(secret))(server, ...rest);
  };
}

/**
 * The library also escapes `-`, `.` and `_`, which Google does not decode. Only what a form must escape is escaped here,
 * so an issuer that decodes and one that does not read the usual ids and secrets alike.
 */
function basicWith(secret: string): openid.ClientAuth {
  return (_server, client, _body, headers) =>
    headers.set('authorization', `Basic ${btoa(`${encodeURIComponent(client.client_id)}:${encodeURIComponent(secret)}`)}`);
}

function refusedAsEmpty(error: unknown): Claims {
  if (isUnreachable(error)) throw error;
  return {};
}

function isUnreachable(error: unknown): boolean {
  const { code, status, cause } = error as {
    readonly code?: string;
    readonly status?: number;
    readonly cause?: { readonly status?: number };
  };
  const httpStatus = status ?? cause?.status ?? 0;
  return error instanceof TypeError || code === 'OAUTH_TIMEOUT' || httpStatus >= 500 || httpStatus === 429;
}

function signInError(error: unknown, issuer: string): SignInError {
  if (isUnreachable(error)) return new SignInError(`the issuer ${issuer} does not answer: ${reasonOf(error)}`, false);
  if (error instanceof openid.ResponseBodyError || error instanceof openid.AuthorizationResponseError)
    return new SignInError(`the issuer refuses: ${[error.error, error.error_description ?? []].flat().join(', ')}`, true);
  if (error instanceof openid.WWWAuthenticateChallengeError)
    return new SignInError("the issuer refuses the broker: check 'clientId' and 'clientSecret' of --access", true);
  return new SignInError(`the answer of the issuer ${issuer} cannot be used: ${reasonOf(error)}`, true);
}
