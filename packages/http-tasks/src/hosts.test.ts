/** The allow-list, also after redirects. A refused host is a second local server, which must see nothing. */
import { expect, test } from 'vitest';
import { Hosts, hostPattern } from './hosts.ts';
import { failedWith, localServer, workerFor } from './local-server.suite.ts';

test.each([
  ['API.shop.example', 'https://api.shop.example/a', true],
  ['api.shop.example', 'http://api.shop.example:8080', false],
  ['api.shop.example', 'http://api.shop.example.other.example', false],
  ['api.shop.example:443', 'https://api.shop.example', true],
  ['https://api.shop.example', 'http://api.shop.example', false],
  ['*.shop.example', 'https://a.b.shop.example', true],
  ['*.shop.example', 'https://shop.example', false],
  ['*.shop.example', 'https://myshop.example', false],
  ['[::1]:81', 'http://[0:0::1]:81', true],
])('the pattern %s and %s', (pattern, url, matches) => {
  expect(hostPattern(pattern)(new URL(url))).toBe(matches);
});

test.each([
  [[], [], 'add --allow-host'],
  [['*'], [], "but got '*'"],
  [['shop.example/path'], [], 'Expected a host'],
  [['shop.example'], ['*=http://other.example'], 'add --allow-host other.example'],
  [['shop.example'], ['*=http://shop.example/path'], 'without a path'],
])('the list %j with mappings %j is refused', (allowed, mappings, message) => {
  expect(() => new Hosts(allowed, mappings)).toThrow(message);
});

test('a host outside the list is not called: as the URL, by a redirect, or for a token', async () => {
  const refused = await localServer();
  const server = await localServer((_, response) => response.writeHead(302, { location: refused.url }).end());
  const run = workerFor(server);
  const oauth = { type: 'oauth-client-credentials-flow', oauthTokenEndpoint: refused.url, clientId: 'a', clientSecret: 'b' };
  for (const variables of [{ url: refused.url }, {}, { authentication: oauth }])
    expect(await run(variables)).toMatchObject({ ...failedWith('HOST_NOT_ALLOWED', 0), message: expect.stringContaining(refused.host) });
  expect(await run({ url: `http://${server.host}@${refused.host}` })).toMatchObject(failedWith('INVALID_INPUT', 0));
  expect([server.seen.length, refused.seen.length]).toEqual([1, 0]);
});

test('a mapping sends the requests of a host to another server', async () => {
  const [named, server] = [await localServer(), await localServer()];
  await workerFor(server, { hostMappings: [`${named.host}=${server.url}`] })({ url: `${named.url}//a?b=c` });
  expect([named.seen, server.seen]).toMatchObject([[], [{ url: '//a?b=c' }]]);
});

test.each([
  [302, 'GET', ''],
  [303, 'GET', ''],
  [307, 'POST', '{"a":1}'],
])('a redirect %i within the server keeps the headers', async (status, method, body) => {
  const server = await localServer(({ url }, response) => response.writeHead(url === '/' ? status : 200, { location: '/next' }).end());
  await workerFor(server)({ method: 'POST', body: { a: 1 }, headers: { 'x-key': 'k' } });
  expect(server.seen[1]).toMatchObject({ url: '/next', method, body, headers: { 'x-key': 'k' } });
});

test('another allowed server gets neither credentials nor a body with secrets', async () => {
  const other = await localServer();
  const server = await localServer((_, response) => response.writeHead(307, { location: other.url }).end());
  const run = workerFor(server, { allowedHosts: [server.host, other.host], env: { SECRET_KEY: 'open-sesame' } });
  expect(await run({ method: 'POST', body: { key: '{{secrets.KEY}}' } })).toMatchObject(failedWith('SECRET_NOT_ALLOWED', 0));
  await run({ headers: { 'x-key': '{{secrets.KEY}}' }, authentication: { type: 'bearer', token: '{{secrets.KEY}}' } });
  expect(other.seen).toHaveLength(1);
  expect(JSON.stringify(other.seen)).not.toContain('open-sesame');
});

test('redirects end, and can be turned off', async () => {
  const server = await localServer((_, response) => response.writeHead(302, { location: '/' }).end());
  expect(await workerFor(server)()).toMatchObject(failedWith('TOO_MANY_REDIRECTS', 0));
  expect(server.seen).toHaveLength(6);
  expect(await workerFor(server)({ followRedirects: false }, { resultExpression: '={s: status}' })).toMatchObject({
    variables: { s: 302 },
  });
});
