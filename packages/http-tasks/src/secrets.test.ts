/** Secrets reach the server, and never come back. */
import { expect, test } from 'vitest';
import { failedWith, localServer, type Seen, workerFor } from './local-server.suite.ts';

const KEY = 'tulip/"7 $&+ü~rose';
const env = { SECRET_KEY: KEY, SECRET_PIN: '4711', PASSWORD: 'tulip' };
const key = '{{secrets.KEY}}';
const basic = Buffer.from(`ada:${KEY}`).toString('base64');

test.each([
  [{ type: 'bearer', token: key }, { headers: { authorization: expect.stringMatching(/^Bearer tulip/) } }],
  [{ type: 'basic', username: 'ada', password: key }, { headers: { authorization: `Basic ${basic}` } }],
  [{ type: 'apiKey', apiKeyLocation: 'headers', name: 'X-Key', value: '{{ secrets.PIN }}' }, { headers: { 'x-key': '4711' } }],
  [{ type: 'apiKey', apiKeyLocation: 'query', name: 'k', value: key }, { url: expect.stringMatching(/^\/\?k=tulip%2F/) }],
])('%j is sent, and is not in the echo', async (authentication, sent) => {
  const server = await localServer();
  const ended = JSON.stringify(
    await workerFor(server, { env })(
      { authentication },
      { resultExpression: '={echo: [body.url, body.headers.authorization, body.headers.`x-key`]}' },
    ),
  );
  expect(server.seen).toMatchObject([sent]);
  expect(ended).toContain('[redacted]');
  expect(ended).not.toMatch(new RegExp(`tulip|rose|4711|${basic.slice(0, 20)}`));
});

test.each([200, 500])('an echo of path, query and body with status %i has no secret, also for expressions', async (status) => {
  const server = await localServer((request, response) =>
    response.writeHead(status, request.url, { 'x-url': request.url }).end(JSON.stringify(request)),
  );
  const variables = { method: 'POST', url: `${server.url}/${key}?a=${key}`, queryParameters: { b: key }, body: { [key]: [key] } };
  const ended = await workerFor(server, { env })(variables, {
    resultVariable: 'r',
    resultExpression: '={s: replace(body.body, "u", "-")}',
  });
  expect(JSON.parse(server.seen[0]?.body ?? '')).toEqual({ [KEY]: [KEY] });
  expect(JSON.stringify(ended)).toContain('[redacted]');
  expect(JSON.stringify(ended)).not.toMatch(/t.lip|rose/i);
});

test('a secret comes back neither as a number, nor in a later job, nor as the path of a secret URL', async () => {
  const server = await localServer(({ url }, response) => response.end(JSON.stringify({ pin: 4711, stored: KEY, url })));
  const run = workerFor(server, { env: { ...env, SECRET_HOOK: `${server.url}/hooks/T0/B1` } });
  const headers = { resultExpression: '=body' };
  expect(await run({}, headers)).toMatchObject({ variables: { pin: 4711, stored: '[redacted]' } });
  expect(await run({ url: '{{secrets.HOOK}}' }, headers)).toMatchObject({ variables: { url: '[redacted]' } });
  const refused = await run({ headers: { pin: '{{secrets.PIN}}' } }, headers);
  expect(refused).toMatchObject(failedWith('SECRET_IN_RESPONSE', 0));
  expect(JSON.stringify(refused).replaceAll(server.host, '')).not.toContain('4711');
});

test('a very long secret and an escaped one are found', async () => {
  const long = 'k7'.repeat(40_000);
  const server = await localServer((_, response) => response.end(`<p>tulip\\/&quot;7+%24&amp;&#43;\\u00FC~rose</p>${long}`));
  expect(await workerFor(server, { env: { ...env, SECRET_LONG: long } })({}, { resultExpression: '={page: body}' })).toMatchObject({
    variables: { page: expect.stringMatching(/^<p>\[redacted\]<\/p>(\[redacted\])+$/) },
  });
});

test('messages name a secret URL by its placeholder', async () => {
  const [refused, server] = [await localServer(), await localServer()];
  const run = workerFor(server, { env: { SECRET_URL: `${refused.url}/x`, SECRET_KEY: KEY } });
  expect(await run({ url: '{{secrets.URL}}' })).toMatchObject({ message: expect.stringContaining('but {{secrets.URL}} is none') });
  expect(await run({ url: key })).toMatchObject({ message: expect.stringContaining(`it is '${key}'`) });
  expect(refused.seen).toEqual([]);
});

test('only variables with the prefix are secrets', async () => {
  const server = await localServer();
  expect(await workerFor(server, { env })({ headers: { a: '{{secrets.PASSWORD}}' } })).toMatchObject({
    ...failedWith('SECRET_MISSING', 0),
    message: expect.stringContaining('SECRET_PASSWORD'),
  });
  expect(server.seen).toEqual([]);
  expect(() => workerFor(server, { secretPrefix: '' })).toThrow('the whole environment');
});

test('a bound secret goes to its host only', async () => {
  const [own, other] = [await localServer(), await localServer()];
  const run = workerFor(other, { env, allowedHosts: [own.host, other.host], secretHosts: [`KEY=${own.host}`] });
  const oauth = { type: 'oauth-client-credentials-flow', oauthTokenEndpoint: other.url, clientId: 'a', clientSecret: key };
  for (const variables of [
    { queryParameters: { key } },
    { authentication: { type: 'bearer', token: key } },
    { url: own.url, authentication: oauth },
  ])
    expect(await run(variables)).toMatchObject(failedWith('SECRET_NOT_ALLOWED', 0));
  expect(await run({ url: own.url, queryParameters: { key } })).toMatchObject({ kind: 'complete' });
  expect(other.seen).toEqual([]);
  expect(() => workerFor(own, { env, secretHosts: [`KYE=${own.host}`] })).toThrow('SECRET_KYE');
});

test('an OAuth token is kept until the server refuses it, and is a secret too', async () => {
  let issued = 0;
  const server = await localServer(({ url, headers, body }, response) => {
    if (url !== '/token') return response.writeHead(url === '/expired' ? 401 : 200).end(headers.authorization);
    if (new URLSearchParams(body).get('client_secret') !== KEY) return response.writeHead(401).end('{"error":"invalid_client"}');
    return response.end(JSON.stringify({ access_token: `token-${++issued}`, expires_in: 3600 }));
  });
  const run = workerFor(server, { env });
  const authentication = {
    type: 'oauth-client-credentials-flow',
    oauthTokenEndpoint: `${server.url}/token`,
    clientId: 'shop',
    clientSecret: key,
    scopes: 'read',
    clientAuthentication: 'credentialsBody',
  };
  expect(await run({ authentication }, { resultExpression: '={body: body}' })).toMatchObject({ variables: { body: 'Bearer [redacted]' } });
  await run({ authentication, url: `${server.url}/expired` });
  await run({ authentication });
  expect(server.seen[0]?.body).toContain('grant_type=client_credentials&scope=read&client_id=shop');
  expect(server.seen.flatMap(({ headers }) => headers.authorization ?? [])).toEqual(['Bearer token-1', 'Bearer token-1', 'Bearer token-2']);
  expect(await run({ authentication: { ...authentication, clientSecret: 'wrong' } })).toMatchObject({
    ...failedWith('OAUTH_FAILED'),
    message: expect.stringContaining('401 invalid_client'),
  });
});

const HARD = 's3cr3t+Zq/9x&Kü"77 #?%41\\@:<=';
const hard = '{{secrets.HARD}}';
const typed = (type: string, body: unknown) => ({ method: 'POST', headers: { 'Content-Type': type }, body });
const FORM = 'application/x-www-form-urlencoded';
const query = ({ url }: Seen) => new URL(url, 'http://x').searchParams.get('k');
const form = ({ body }: Seen) => new URLSearchParams(body).get('k');
const json = ({ body }: Seen) => (JSON.parse(body) as { k: string }).k;
const password = ({ headers }: Seen) =>
  Buffer.from(headers.authorization?.slice(6) ?? '', 'base64')
    .toString()
    .replace('ada:', '');
const xml = ({ body }: Seen) =>
  /^<k>([^<]*)<\/k>$/.exec(body)?.[1]?.replace(/&(?:#(\d+);)?/g, (_, code) => String.fromCharCode(Number(code)));

test.each<[string, object, (seen: Seen) => unknown]>([
  [`http://HOST/e?k=${hard}&z=1`, {}, query],
  [`http://HOST?k=${hard}`, {}, query],
  [`http://HOST/e/${hard}/z`, {}, ({ url }) => decodeURIComponent(url.split('/')[2] ?? '')],
  [`{{secrets.BASE}}/e?k=${hard}`, {}, query],
  [`{{secrets.ASK}}${hard}`, {}, query],
  [`http://{{secrets.SERVER}}/e?k=${hard}`, {}, query],
  [`http://ada:${hard}@HOST/e`, {}, password],
  ['http://{{secrets.PAIR}}@HOST/e', {}, password],
  ['{{secrets.LOGIN}}', {}, password],
  ['http://HOST/form', typed(FORM, { k: hard }), form],
  ['http://HOST/form-text', typed(FORM, `a=1&k=${hard}`), form],
  ['http://HOST/whole-form', typed(FORM, '{{secrets.FORM}}'), form],
  ['http://HOST/json-text', { method: 'POST', body: `{"a":"\\"","n":{{secrets.PIN}},"b":"${hard}","k":"${hard}"}` }, json],
  ['http://HOST/whole-json', typed('application/ld+json', '{{secrets.JSON}}'), json],
  ['http://HOST/xml', typed('text/xml', `<k>${hard}</k>`), xml],
  ['http://HOST/text', typed('text/plain', `"${hard}"`), ({ body }) => body.slice(1, -1)],
])('a secret arrives whole, and its echo is redacted: %s', async (url, variables, read) => {
  const server = await localServer((request, response) => response.end(JSON.stringify({ request, read: read(request) })));
  const encoded = encodeURIComponent(HARD);
  const all = {
    SECRET_HARD: HARD,
    SECRET_PIN: '4711',
    SECRET_BASE: `${server.url}/v1`,
    SECRET_ASK: `${server.url}/e?k=`,
    SECRET_SERVER: server.host,
    SECRET_PAIR: `ada:${HARD}`,
    SECRET_LOGIN: `http://ada:${encoded}@${server.host}/e`,
    SECRET_FORM: `k=${encoded}`,
    SECRET_JSON: JSON.stringify({ k: HARD }),
  };
  const used = Object.entries(all).filter(([name]) => JSON.stringify([url, variables]).includes(`secrets.${name.slice(7)}`));
  const run = workerFor(server, { env: Object.fromEntries(used) });
  const ended = await run({ url: url.replace('HOST', server.host), ...variables }, { resultExpression: '={echo: body.request}' });
  expect(server.seen.map(read)).toEqual([HARD]);
  expect(ended).toMatchObject({ kind: 'complete' });
  expect(JSON.stringify(ended)).not.toMatch(/s3cr3t|Zq|YWRhOnMz/);
});

test('the password of a secret URL is redacted on its own', async () => {
  const server = await localServer((request, response) => response.end(password(request)));
  const run = workerFor(server, { env: { SECRET_URL: `http://ada:t%2Fulip@${server.host}` } });
  expect(await run({ url: '{{secrets.URL}}' }, { resultExpression: '={b: body}' })).toMatchObject({ variables: { b: '[redacted]' } });
});

test('credentials without a type are an incident, and an empty authentication is none', async () => {
  const server = await localServer();
  const run = workerFor(server, { env });
  expect(await run({ authentication: { token: key } })).toMatchObject({
    ...failedWith('INVALID_INPUT', 0),
    message: expect.stringContaining("'authentication' has only token: add the type"),
  });
  expect(server.seen).toEqual([]);
  expect(await run({ authentication: { type: null, token: null } })).toMatchObject({ kind: 'complete' });
});
