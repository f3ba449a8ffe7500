/**
 * Tokens: one request at a time, replaced in time, failures remembered; and each way to
 * authenticate on the wire.
 */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { authority, serverCertificate, serverKey } from '../../test/certificates.ts';
import { fault, startStubGateway } from '../../test/stub-gateway.ts';
import { createClient } from '../client.ts';
import { optionsFromEnvironment } from '../environment.ts';
import { OAuthAuthenticator } from './oauth.ts';

const options = { url: 'http://tokens.invalid/token', clientId: 'me', clientSecret: 's', audience: 'zeebe' };

/**
 * A token endpoint that gives these answers one after another and repeats the last one, with a
 * clock that does not move.
 */
function endpoint(...answers: (() => Response | Promise<Response>)[]) {
  const outside = {
    now: 1_000_000,
    nowMs: () => outside.now,
    bodies: [] as string[],
    fetch: vi.fn<typeof globalThis.fetch>(async (_url, init) => {
      outside.bodies.push(String(init?.body));
      const answer = answers.length > 1 ? answers.shift() : answers[0];
      if (answer === undefined) throw new Error('no answer left');
      return answer();
    }),
  };
  return outside;
}

const token =
  (name: string, seconds = 300) =>
  () =>
    Response.json({ access_token: name, expires_in: seconds });
const refusal = (status: number) => () => new Response('no', { status });

describe('oauth', () => {
  it('fetches one token for any number of callers', async () => {
    const outside = endpoint(token('a'));
    const oauth = new OAuthAuthenticator(options, outside);
    const headers = await Promise.all(Array.from({ length: 20 }, async () => oauth.authorization()));
    expect(new Set(headers)).toEqual(new Set(['Bearer a']));
    expect(oauth.authorization()).toBe('Bearer a');
    expect(outside.fetch).toHaveBeenCalledTimes(1);
    expect(Object.fromEntries(new URLSearchParams(outside.bodies[0]))).toEqual({
      grant_type: 'client_credentials',
      client_id: 'me',
      client_secret: 's',
      audience: 'zeebe',
    });
  });

  it.each([0, undefined, null, 'soon'])('uses a token whose expires_in is %s', async (life) => {
    const outside = endpoint(() => Response.json({ access_token: 'a', expires_in: life }));
    const oauth = new OAuthAuthenticator(options, outside);
    await expect(oauth.authorization()).resolves.toBe('Bearer a');
    expect(oauth.authorization()).toBe('Bearer a');
    outside.now += 269_000;
    await oauth.authorization();
    expect(outside.fetch).toHaveBeenCalledTimes(1);
    outside.now += 31_000;
    await oauth.authorization();
    expect(outside.fetch).toHaveBeenCalledTimes(2);
  });

  it('replaces a token before it ends, without making anybody wait', async () => {
    const outside = endpoint(token('a'), token('b'));
    const oauth = new OAuthAuthenticator(options, outside);
    await oauth.authorization();
    outside.now += 269_000;
    expect(oauth.authorization()).toBe('Bearer a');
    expect(outside.fetch).toHaveBeenCalledTimes(1);
    outside.now += 2_000;
    expect(oauth.authorization()).toBe('Bearer a');
    await vi.waitFor(() => expect(oauth.authorization()).toBe('Bearer b'), 5_000);
    expect(outside.fetch).toHaveBeenCalledTimes(2);
  });

  it('remembers a failure, longer each time, and forgets it with success', async () => {
    const outside = endpoint(refusal(503), refusal(503), refusal(503), refusal(503), token('a'));
    const oauth = new OAuthAuthenticator(options, outside);
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'UNAVAILABLE', retryable: true });
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    expect(outside.fetch).toHaveBeenCalledTimes(3);
    outside.now += 1_000;
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    outside.now += 1_999;
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    expect(outside.fetch).toHaveBeenCalledTimes(4);
    outside.now += 1;
    await expect(oauth.authorization()).resolves.toBe('Bearer a');
  });

  it('hides a short fault of the endpoint, but does not repeat a refusal', async () => {
    const flaky = endpoint(refusal(503), () => Promise.reject(new TypeError('fetch failed')), token('a'));
    await expect(new OAuthAuthenticator(options, flaky).authorization()).resolves.toBe('Bearer a');
    const refusing = endpoint(refusal(401));
    await expect(new OAuthAuthenticator({ ...options, clientAuth: 'post' }, refusing).authorization()).rejects.toThrow('401');
    expect(refusing.fetch).toHaveBeenCalledTimes(1);
  });

  it('sends the secret by Basic when the form is refused, and stays with that', async () => {
    const outside = endpoint(refusal(401), token('a'), token('b'));
    const oauth = new OAuthAuthenticator({ ...options, clientId: 'm e', clientSecret: 'ü:+' }, outside);
    await expect(oauth.authorization()).resolves.toBe('Bearer a');
    outside.now += 300_000;
    await expect(oauth.authorization()).resolves.toBe('Bearer b');
    const basic = `Basic ${btoa('m+e:%C3%BC%3A%2B')}`;
    expect(outside.fetch.mock.calls.map(([, init]) => new Headers(init?.headers).get('authorization'))).toEqual([null, basic, basic]);
    expect(outside.bodies[2]).toBe('grant_type=client_credentials&audience=zeebe');
  });

  it('trusts the authority that it is given, and no unknown one', async () => {
    const server = createTlsServer({ cert: serverCertificate, key: serverKey }, (_request, response) =>
      response.end('{"access_token":"a"}'),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/token`;
    const ask = async (ca?: string) => new OAuthAuthenticator({ ...options, url, ca }, { fetch, nowMs: Date.now }).authorization();
    try {
      await expect(ask(authority)).resolves.toBe('Bearer a');
      await expect(ask()).rejects.toThrow('auth.ca');
    } finally {
      server.close();
    }
  });

  it("reads the variables of Camunda's clients, with their default audience", () => {
    const id = { CAMUNDA_CLIENT_ID: 'a', CAMUNDA_CLIENT_SECRET: 'b' };
    const env = { ...id, CAMUNDA_AUTHORIZATION_SERVER_URL: 'u', CAMUNDA_TOKEN_RESOURCE: 'r', CAMUNDA_CA_CERTIFICATE_PATH: 'ca.pem' };
    expect(optionsFromEnvironment({ ...env, CAMUNDA_DEFAULT_TENANT_ID: 'north', CAMUNDA_OVERRIDE_AUTHORITY: 'g' })).toMatchObject({
      auth: { url: 'u', audience: 'zeebe.camunda.io', resource: 'r', ca: 'ca.pem' },
      tls: { ca: 'ca.pem', serverName: 'g' },
      tenantId: 'north',
    });
    expect(optionsFromEnvironment({ ...id, MILLRACE_OAUTH_URL: 'u' }).auth).toMatchObject({ audience: undefined });
  });

  it('uses a token to its end while the endpoint is down', async () => {
    const outside = endpoint(token('a'), refusal(500));
    const oauth = new OAuthAuthenticator(options, outside);
    await oauth.authorization();
    outside.now += 299_000;
    expect(oauth.authorization()).toBe('Bearer a');
    await vi.waitFor(() => expect(outside.fetch).toHaveBeenCalledTimes(2), 5_000);
    outside.now += 2_000;
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  });

  it.each([
    ['a refusal', refusal(401), 'UNAUTHENTICATED', false],
    ['a broken answer', () => new Response('<html>'), 'UNAUTHENTICATED', false],
    ['no connection', () => Promise.reject(new Error('ECONNREFUSED')), 'UNAVAILABLE', true],
  ])('tells %s apart', async (_name, answer, code, retryable) => {
    await expect(new OAuthAuthenticator(options, endpoint(answer)).authorization()).rejects.toMatchObject({ code, retryable });
  });

  it('gives up an old token the gateway refuses, but not a fresh one', async () => {
    const outside = endpoint(token('a'), token('b'));
    const oauth = new OAuthAuthenticator(options, outside);
    await oauth.authorization();
    expect(oauth.invalidate('Bearer a')).toBe(false);
    outside.now += 10_000;
    expect(oauth.invalidate('Bearer a')).toBe(true);
    await expect(oauth.authorization()).resolves.toBe('Bearer b');
    expect(oauth.invalidate('Bearer a')).toBe(true);
  });
});

describe('authentication of calls', () => {
  it('sends each kind as the header the field expects', async () => {
    const seen: string[] = [];
    const stub = await startStubGateway({
      unary: {
        completeJob(_request, metadata) {
          seen.push(String(metadata.get('authorization')[0]));
          return {};
        },
      },
    });
    const kinds = [
      { kind: 'none' },
      { kind: 'basic', username: 'demo', password: 'päss' },
      { kind: 'bearer', token: 't' },
      { kind: 'bearer', token: async () => 'u' },
    ] as const;
    for (const auth of kinds) {
      const client = createClient({ address: stub.address, env: {}, auth });
      await client.completeJob({ jobKey: '1' });
      await client.close();
    }
    stub.stop();
    expect(seen).toEqual(['undefined', `Basic ${Buffer.from('demo:päss').toString('base64')}`, 'Bearer t', 'Bearer u']);
  });

  it('asks a gateway that says UNAUTHENTICATED once, and a token endpoint once', async () => {
    let tokens = 0;
    const endpoint = createServer((_request, response) => {
      tokens += 1;
      response.end(JSON.stringify({ access_token: 'wrong', expires_in: 300 }));
    });
    await new Promise<void>((resolve) => endpoint.listen(0, '127.0.0.1', resolve));
    const stub = await startStubGateway({ unary: { topology: () => Promise.reject(fault('UNAUTHENTICATED')) } });
    const url = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/token`;
    const client = createClient({ address: stub.address, env: {}, auth: { kind: 'oauth', url, clientId: 'me', clientSecret: 's' } });
    await expect(client.topology()).rejects.toMatchObject({ code: 'UNAUTHENTICATED', retryable: false });
    expect([tokens, stub.calls.get('topology')]).toEqual([1, 1]);
    await client.close();
    stub.stop();
    endpoint.close();
  });
});

describe('closing', () => {
  it('ends a request for a token that has no answer', async () => {
    const tokens = createServer().listen(0, '127.0.0.1');
    await once(tokens, 'listening');
    onTestFinished(() => tokens.close().closeAllConnections());
    const address = `127.0.0.1:${(tokens.address() as AddressInfo).port}`;
    const auth = { kind: 'oauth', ...options, url: `http://${address}/token`, timeout: '1h' } as const;
    const client = createClient({ address, env: {}, deadline: '1h', auth });
    const ended = client.topology().catch((error: unknown) => error);
    const [, response] = (await once(tokens, 'request')) as [unknown, ServerResponse];
    await Promise.all([once(response, 'close'), client.close()]);
    expect(await ended).toMatchObject({ code: 'CLOSED' });
  });

  it('neither repeats a failed request nor starts another', async () => {
    const outside = endpoint(refusal(503));
    const oauth = new OAuthAuthenticator(options, outside);
    const pending = oauth.authorization();
    oauth.close();
    await expect(pending).rejects.toMatchObject({ code: 'CLOSED' });
    outside.now += 60_000;
    await expect(oauth.authorization()).rejects.toMatchObject({ code: 'CLOSED' });
    expect(outside.fetch).toHaveBeenCalledTimes(1);
  });
});
