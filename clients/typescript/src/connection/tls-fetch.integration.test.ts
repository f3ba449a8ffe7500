/** Queries over TLS, with real handshakes on the loopback. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { authority, clientCertificate, clientKey, serverCertificate, serverKey } from '../../test/certificates.ts';
import { createClient } from '../client.ts';
import type { ClientOptions } from '../options.ts';
import { createFetch } from './tls-fetch.ts';

const tls = { ca: authority, cert: clientCertificate, key: clientKey };
const server = createServer({ key: serverKey, cert: serverCertificate, ca: authority, requestCert: true }, (request, response) => {
  if (request.url === '/cut') request.socket.destroy();
  else if (request.url === '/empty') response.writeHead(204).end();
  else if (request.url === '/echo') void text(request).then((body) => response.writeHead(400, { method: request.method }).end(body));
  else if (request.url !== '/silent') response.end('{"state":"ACTIVE"}');
});
let restAddress: string;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  restAddress = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => server.close().closeAllConnections());

async function ask(options: ClientOptions): Promise<unknown> {
  const client = createClient({ address: restAddress, restAddress, retry: false, env: {}, ...options });
  try {
    return await client.instances.get('1');
  } finally {
    await client.close();
  }
}

it.each<[string, ClientOptions]>([
  ['the option', { tls }],
  ['the option, with the name of the server', { tls: { ...tls, serverName: 'gateway.test' } }],
  ['the option, with an IP address as the name', { tls: { ...tls, serverName: '127.0.0.1' } }],
  ['the environment', { env: { MILLRACE_TLS_CA: tls.ca, MILLRACE_TLS_CERT: tls.cert, MILLRACE_TLS_KEY: tls.key } }],
])('sends a query with the certificates of %s', async (_name, options) => {
  expect(await ask(options)).toMatchObject({ state: 'ACTIVE' });
});

it.each<[string, ClientOptions['tls'], RegExp]>([
  ['an unknown authority', true, /tls\.ca or MILLRACE_TLS_CA/],
  ['another name', { ...tls, serverName: 'other.test' }, /other\.test/],
  ['another IP address', { ...tls, serverName: '127.0.0.2' }, /127\.0\.0\.2 is not in the cert/],
  ['no certificate of its own', { ca: authority }, /cannot be reached/],
])('says why a query fails with %s', async (_name, settings, reason) => {
  await expect(ask({ tls: settings })).rejects.toThrow(reason);
});

it('still reaches a REST API that only the global fetch trusts', async () => {
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ state: 'COMPLETED' }));
  expect(await ask({ tls: { ca: clientCertificate } })).toMatchObject({ state: 'COMPLETED' });
});

it('passes on bodies, headers and aborts, and never repeats a request that may have arrived', async () => {
  const global = vi.spyOn(globalThis, 'fetch');
  const send = createFetch({ tls });
  await expect(send(`${restAddress}/cut`)).rejects.toThrow('fetch failed');
  const echo = await send(`${restAddress}/echo`, { method: 'POST', body: 'grüß' });
  expect([echo.status, echo.headers.get('method'), await echo.text()]).toEqual([400, 'POST', 'grüß']);
  expect((await send(`${restAddress}/empty`)).status).toBe(204);
  await expect(send(`${restAddress}/cut`)).rejects.toThrow('fetch failed');
  await expect(send(`${restAddress}/silent`, { signal: AbortSignal.timeout(20) })).rejects.toMatchObject({ name: 'TimeoutError' });
  expect(global).not.toHaveBeenCalled();
});
