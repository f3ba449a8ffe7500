/** A certified OpenID provider, the package `oidc-provider`, with pages of our own that load nothing from elsewhere. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
// @ts-expect-error The package has no types.
import Provider from 'oidc-provider';

export const CLIENT = { id: 'millrace-web', secret: 'a secret with spaces, + and %' };
const SCOPE = 'openid profile email';
const HOUR_S = 3_600;

/** `pageUrl`: the origin of the broker's page. */
export async function startProvider(pageUrl: string) {
  /** The groups of each person who may sign in. */
  const people = new Map<string, readonly string[]>();
  const grants: string[] = [];
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const provider = new Provider(url, {
    clients: [
      {
        client_id: CLIENT.id,
        client_secret: CLIENT.secret,
        grant_types: ['authorization_code', 'refresh_token'],
        redirect_uris: [`${pageUrl}/auth/callback`],
        post_logout_redirect_uris: [`${pageUrl}/auth/signed-out`],
      },
    ],
    jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['test'] },
    claims: { email: ['email'], profile: ['groups'] },
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    ttl: { AccessToken: 60, IdToken: 60, Interaction: HOUR_S, Grant: 48 * HOUR_S, RefreshToken: 48 * HOUR_S, Session: 48 * HOUR_S },
    findAccount: (_context: unknown, sub: string) =>
      people.has(sub) ? { accountId: sub, claims: () => ({ sub, email: sub, groups: people.get(sub) }) } : undefined,
    renderError: (context: { body: string }, problem: object) => {
      context.body = JSON.stringify(problem);
    },
    features: {
      devInteractions: { enabled: false },
      revocation: { enabled: true },
      rpInitiatedLogout: {
        logoutSource: (context: { body: string }, form: string) => {
          context.body = `<!doctype html>${form}<button form="op.logoutForm" name="logout" value="yes">End the session</button>`;
        },
      },
    },
  });
  provider.on('grant.success', (context: { oidc: { params: { grant_type: string } } }) => grants.push(context.oidc.params.grant_type));

  async function signIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method === 'GET') {
      response.setHeader('content-type', 'text/html');
      response.end('<!doctype html><form method="post"><label>Email <input name="email"></label><button>Continue</button></form>');
      return;
    }
    const accountId = new URLSearchParams(await text(request)).get('email');
    const grant = new provider.Grant({ accountId, clientId: CLIENT.id });
    grant.addOIDCScope(SCOPE);
    await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
  }

  const serve = provider.callback();
  server.on('request', (request, response) => void (request.url?.startsWith('/interaction/') ? signIn : serve)(request, response));
  return { url, people, grants, close: () => server[Symbol.asyncDispose]() };
}
