/** An OpenID Connect issuer on loopback, for tests. It checks what a real one checks: client, redirect address and PKCE. */
import { createHash, randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type CryptoKey, exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose';

export const CLIENT = { id: 'web', secret: 'secret of web' } as const;

export class MockIssuer {
  url = '';
  /** Every request then gets the status 503. */
  isDown = false;
  /** Only requests for this path get the status 503. */
  downPath: string | undefined;
  /** A refresh need not give an ID token (OpenID Connect Core, section 12.2). */
  refreshesIdToken = true;
  /**
   * It names Google's page for signing in, which no test opens. That refuses the scope `offline_access`, and gives a returning person a refresh
   * token only for `access_type=offline` with `prompt=consent` (https://github.com/kubernetes-sigs/headlamp/issues/7558).
   */
  isGoogle = false;
  /** As Google: it compares Basic as it stands (https://github.com/panva/oauth4webapi/issues/165). */
  literalClient: string | undefined;
  /** Refresh tokens that were used a second time, for which an issuer revokes the grant (RFC 9700, section 4.14.2). */
  reuses = 0;
  /** The claims of whoever signs in next, and of the next refresh. */
  person: Readonly<Record<string, object>> = { id: { email: 'ada@example.test', groups: ['operators'] } };
  /** Paths of all requests. */
  readonly requests: string[] = [];
  /** Each can be used once. */
  readonly refreshTokens = new Set<string>();
  readonly #codes = new Map<string, URLSearchParams>();
  readonly #server = createServer((request, response) => void this.#answer(request, response));
  #key: { readonly privateKey: CryptoKey; readonly jwk: JWK & { readonly kid: string } } | undefined;

  async start(): Promise<this> {
    await this.rotateKey();
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    this.url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** Withdraws the key, and signs with a new one. */
  async rotateKey(): Promise<void> {
    const { publicKey, privateKey } = await generateKeyPair('RS256');
    this.#key = { privateKey, jwk: { ...(await exportJWK(publicKey)), kid: randomUUID() } };
  }

  token(claims: object, expires = '1h'): Promise<string> {
    if (this.#key === undefined) throw new Error('the issuer is not started');
    return new SignJWT({ iss: this.url, aud: 'millrace', sub: 'a1b2', ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: this.#key.jwk.kid })
      .setIssuedAt()
      .setExpirationTime(expires)
      .sign(this.#key.privateKey);
  }

  /** Plays the person who signs in at `location`. Returns the address that their browser is sent back to. */
  signIn(location: string): URL {
    const asked = new URL(location).searchParams;
    if (this.isGoogle && asked.get('scope')?.includes('offline_access')) throw new Error('invalid_scope');
    const code = randomUUID();
    this.#codes.set(code, asked);
    return new URL(`${asked.get('redirect_uri')}?code=${code}&state=${asked.get('state')}`);
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const form = new URLSearchParams(await text(request));
    this.requests.push(request.url ?? '');
    const body = this.isDown || request.url === this.downPath ? undefined : await this.#bodyFor(request, form);
    response.writeHead(body === undefined ? 503 : 'error' in body ? 400 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(body ?? {}));
  }

  async #bodyFor({ url: path, headers }: IncomingMessage, form: URLSearchParams): Promise<object> {
    if (path === '/keys') return { keys: [this.#key?.jwk] };
    if (path === '/userinfo') return { sub: 'a1b2', ...this.person['userinfo'] };
    if (path === '/revocation') return { isRevoked: this.refreshTokens.delete(form.get('token') ?? '') };
    if (path === '/token') {
      const basic = atob(headers.authorization?.slice('Basic '.length) ?? '');
      const decoded = new URLSearchParams(`client=${basic}`).get('client');
      const isClient = this.literalClient === undefined ? decoded === `${CLIENT.id}:${CLIENT.secret}` : basic === this.literalClient;
      return isClient ? await this.#grant(form) : { error: 'invalid_client' };
    }
    const endpoints = ['authorization', 'token', 'userinfo', 'revocation', 'end_session'].map((name) => [
      `${name}_endpoint`,
      `${this.url}/${name}`,
    ]);
    const google = this.isGoogle ? { authorization_endpoint: 'https://accounts.google.com/o/oauth2/v2/auth' } : {};
    return { issuer: this.url, jwks_uri: `${this.url}/keys`, ...Object.fromEntries(endpoints), ...google };
  }

  async #grant(form: URLSearchParams): Promise<object> {
    const asked = this.#codes.get(form.get('code') ?? '');
    this.#codes.delete(form.get('code') ?? '');
    const challenge = createHash('sha256')
      .update(form.get('code_verifier') ?? '')
      .digest('base64url');
    const isCodeRight = asked?.get('code_challenge') === challenge && asked.get('redirect_uri') === form.get('redirect_uri');
    if (!isCodeRight && !this.refreshTokens.delete(form.get('refresh_token') ?? '')) {
      if (form.has('refresh_token')) this.reuses++;
      return { error: 'invalid_grant' };
    }
    const refreshToken = randomUUID();
    this.refreshTokens.add(refreshToken);
    const isOffline = asked?.get('access_type') === 'offline' && asked.get('prompt') === 'consent';
    const idToken = await this.token({ aud: CLIENT.id, nonce: asked?.get('nonce') ?? undefined, ...this.person['id'] });
    return {
      token_type: 'Bearer',
      refresh_token: this.isGoogle && !isOffline ? undefined : refreshToken,
      access_token: await this.token({ ...this.person['access'] }),
      id_token: isCodeRight || this.refreshesIdToken ? idToken : undefined,
    };
  }
}
