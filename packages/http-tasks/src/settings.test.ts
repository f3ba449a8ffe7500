/**
 * Tasks as Camunda's REST connector takes them: https://docs.camunda.io/docs/components/connectors/protocol/rest/ and, for secrets and
 * error expressions, https://docs.camunda.io/docs/components/connectors/use-connectors/
 */
import { expect, test } from 'vitest';
import { failedWith, localServer, workerFor } from './local-server.suite.ts';

const TEMPLATE = { elementTemplateId: 'io.camunda.connectors.HttpJson.v2' };
const env = { SECRET_TOKEN: 'a-long-token' };
const oauth = { type: 'oauth-client-credentials-flow', clientId: 'a', clientSecret: 'b' };

test.each([
  [{ clientTls: { clientCertificate: 'x', trustedCertificate: null } }, 'sets clientTls.clientCertificate:'],
  [{ documentReturnFormat: { choice: 'DOCUMENT' } }, "'documentReturnFormat.choice'"],
  [{ documentReturnFormat: { choice: 'TEXT', encoding: 'unheard-of' } }, "'documentReturnFormat.encoding'"],
  [{ authenticationConfiguration: null }, "'authenticationConfiguration'"],
  [{ authenticationConfiguration: { authentication: {}, region: 'eu' } }, 'also has region'],
  [{ authentication: { type: 'apiKey', name: 'a', value: 'b', apiKeyLocation: 'cookie' } }, "'authentication.apiKeyLocation'"],
  [{ authentication: { ...oauth, resource: 'shop' } }, 'it has resource'],
  [{ method: 'POST', body: { file: { 'camunda.document.type': 'camunda' } } }, 'camunda.document.type'],
  [{ method: 'DELETE', body: 'a letter', authentication: { type: 'noAuth' } }, "'sendBodyWithDelete'"],
])('%j is refused by name before the call', async (variables, name) => {
  const server = await localServer();
  expect(await workerFor(server)(variables)).toMatchObject({ ...failedWith('INVALID_INPUT', 0), message: expect.stringContaining(name) });
  expect(server.seen).toEqual([]);
});

test('so is an expression that creates a document', async () => {
  const server = await localServer();
  await expect(workerFor(server)({}, { resultExpression: '={file: createDocument(body)}' })).rejects.toThrow('createDocument');
  expect(server.seen).toEqual([]);
});

test.each([
  [{}, {}, 'text'],
  [{ authentication: { type: 'noAuth' } }, TEMPLATE, ''],
  [{ authentication: { type: 'noAuth' }, sendBodyWithDelete: true }, TEMPLATE, 'text'],
  [{ sendBodyWithDelete: false, clientTls: { clientCertificate: '' } }, {}, ''],
])('the body of DELETE with %j and %j', async (variables, headers, body) => {
  const server = await localServer();
  await workerFor(server)({ method: 'DELETE', body: 'text', ...variables }, headers);
  expect(server.seen).toMatchObject([{ body }]);
});

test.each([
  ['secrets.TOKEN', 'a-long-token'],
  ['Key secrets.TOKEN/orders.', 'Key a-long-token/orders.'],
  ['camunda.secrets.TOKEN', 'a-long-token'],
  ['secrets.txt', 'secrets.txt'],
  ['my.secrets.TOKEN, topsecrets.TOKEN', 'my.secrets.TOKEN, topsecrets.TOKEN'],
])('%s is sent as %s', async (key, sent) => {
  const server = await localServer();
  await workerFor(server, { env })({ headers: { key } });
  expect(server.seen[0]?.headers['key']).toBe(sent);
});

test('a reusable credential is used, and a secret without braces is checked like any other', async () => {
  const [server, other] = [await localServer(), await localServer()];
  const run = workerFor(server, { env, allowedHosts: [server.host, other.host], secretHosts: [`TOKEN=${server.host}`] });
  const bearer = (token: string) => ({ authenticationConfiguration: { authentication: { type: 'bearer', token } } });
  expect(await run(bearer('secrets.TOKNE'))).toMatchObject(failedWith('SECRET_MISSING', 0));
  expect(await run({ ...bearer('secrets.TOKEN'), url: other.url })).toMatchObject(failedWith('SECRET_NOT_ALLOWED', 0));
  expect(JSON.stringify(await run(bearer('secrets.TOKEN'), { resultVariable: 'r' }))).toContain('Bearer [redacted]');
  expect([server.seen, other.seen]).toMatchObject([[{ headers: { authorization: 'Bearer a-long-token' } }], []]);
});

test('a task of a template follows a redirect only if it asks for that', async () => {
  const run = workerFor(await localServer(({ url }, response) => response.writeHead(url === '/' ? 302 : 200, { Location: '/a' }).end()));
  const headers = { ...TEMPLATE, resultExpression: '={s: status, to: headers.Location}' };
  expect(await run({}, headers)).toMatchObject({ variables: { s: 302, to: '/a' } });
  expect(await run({ followRedirects: true }, headers)).toMatchObject({ variables: { s: 200 } });
});

test.each([
  ['if error.code = "408" then bpmnError("SLOW") else bpmnError("OTHER")', {}, 'SLOW'],
  ['if error.code = "CONNECTION_FAILED" then bpmnError("BROKEN") else null', TEMPLATE, 'BROKEN'],
  ['bpmnError(error.code)', TEMPLATE, '408'],
  ['bpmnError(error.code)', {}, 'CONNECTION_FAILED'],
])('a broken connection with %s and %j', async (expression, headers, code) => {
  const run = workerFor(await localServer((_, response) => response.destroy()));
  expect(await run({}, { ...headers, errorExpression: `=${expression}` })).toMatchObject({ kind: 'error', code });
});

test.each([
  ['bpmnError(errorCode: "A", errorMessage: "b")', { kind: 'error', code: 'A', message: 'b' }],
  ['bpmnError(code: "A", message: "b", variables: {errorCode: 1})', { kind: 'error', code: 'A', variables: { errorCode: 1 } }],
  ['jobError(errorMessage: "b", variables: {}, retries: 2, retryBackoff: @"PT5S")', { message: 'b', retries: 2, backoff: 5_000 }],
  ['jobError("b", {}, 2, backoff(3, @"PT1S", 2, @"PT1M", 0))', { backoff: 4_000 }],
  ['jobError("b", {}, 2, backoff(30, 100, 2, 900, 0))', { backoff: 900 }],
  ['jobError("b", {}, 2, backoff)', { backoff: 7_000 }],
])('the error expression %s', async (expression, expected) => {
  const run = workerFor(await localServer((_, response) => response.writeHead(500).end()));
  expect(await run({ backoff: 'PT7S' }, { errorExpression: `=${expression}` })).toMatchObject(expected);
});
