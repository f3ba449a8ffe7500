/** What an HTTP task sends, and what becomes of the response. */
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { failedWith, localServer, workerFor } from './local-server.suite.ts';

test('sends method, query, headers and body', async () => {
  const server = await localServer();
  await workerFor(server)({
    method: 'post',
    url: `${server.url}/orders?a=x%2Fy`,
    queryParameters: { q: 'a b&c', ids: [1, 2], none: null },
    headers: { 'X-Count': 3, Host: 'other.example', 'Content-Length': 1 },
    body: { id: 9007199254740993n, note: null },
  });
  expect(server.seen).toMatchObject([
    {
      method: 'POST',
      url: '/orders?a=x%2Fy&q=a%20b%26c&ids=1&ids=2',
      headers: { 'x-count': '3', host: server.host, 'content-type': 'application/json' },
      body: '{"id":9007199254740993,"note":null}',
    },
  ]);
});

test.each([
  [{ body: { a: 1, b: { c: null } }, ignoreNullValues: true }, '{"a":1,"b":{}}'],
  [{ body: '<a/>', headers: { 'Content-Type': 'text/xml' } }, '<a/>'],
  [{ body: { a: 'x y', b: 2 }, headers: { 'content-type': 'application/x-www-form-urlencoded' } }, 'a=x+y&b=2'],
  [{ body: { a: 1 }, method: 'GET' }, ''],
])('encodes the body of %j', async (variables, body) => {
  const server = await localServer();
  await workerFor(server)({ method: 'PUT', ...variables });
  expect(server.seen[0]?.body).toBe(body);
});

test('POST and PATCH carry a key that is the same for each attempt, and differs for another request', async () => {
  const server = await localServer();
  const work = workerFor(server);
  for (const body of [{ amount: 1 }, { amount: 1 }, { amount: 2 }]) await work({ method: 'POST', body });
  await work({ method: 'PATCH' });
  await work({ method: 'POST', headers: { 'Idempotency-Key': 'order-7' } });
  await work({ method: 'POST' }, { idempotencyHeader: 'X-Request-Id' });
  const [first, again, other, patch, ...rest] = server.seen.map(({ headers }) => headers['idempotency-key']);
  for (const key of [first, other, patch]) expect(key).toMatch(/^[\da-f]{32}$/);
  expect([again, ...rest]).toEqual([first, 'order-7', undefined]);
  expect(other).not.toBe(first);
});

test('sends the job id in the header that the task names, unless the request has its own', async () => {
  const server = await localServer();
  const [work, asked] = [workerFor(server), { idempotencyHeader: 'Idempotency-Key' }];
  await work();
  await work({}, asked);
  await work({ headers: { 'idempotency-KEY': 'order-7' } }, asked);
  expect(server.seen.map(({ headers }) => headers['idempotency-key'])).toEqual([undefined, '1', 'order-7']);
});

test('a multipart body can be read as a form', async () => {
  const server = await localServer();
  await workerFor(server)({ method: 'POST', body: { 'a"b': 'ü' }, headers: { 'content-type': 'multipart/form-data' } });
  const headers = { 'content-type': server.seen[0]?.headers['content-type'] ?? '' };
  expect([...(await new Response(server.seen[0]?.body, { headers }).formData())]).toEqual([['a"b', 'ü']]);
});

test('the result variable has the response, and the result expression picks from it', async () => {
  const server = await localServer((_, response) => response.writeHead(201, { 'X-Id': '7' }).end('{"id":9007199254740993,"c":10}'));
  const resultExpression = '={id: response.body.id, f: body.c * 1.8 + 32, header: headers.`X-Id`}';
  expect(await workerFor(server)({}, { resultVariable: 'all', resultExpression })).toMatchObject({
    kind: 'complete',
    variables: { all: { status: 201, reason: 'Created', body: { c: 10 } }, id: 9007199254740993n, f: 50, header: '7' },
  });
});

test.each([
  [{ 'content-type': 'text/plain; charset=iso-8859-1' }, Buffer.from([0xfc]), 'ü'],
  [{ 'content-encoding': 'gzip' }, gzipSync('[1]'), [1]],
  [{}, Buffer.alloc(0), null],
])('reads a body with %j', async (headers, bytes, body) => {
  const server = await localServer((_, response) => response.writeHead(200, headers).end(bytes));
  expect(await workerFor(server)({}, { resultVariable: 'r' })).toMatchObject({ variables: { r: { body } } });
});

test('a status of 400 or more fails the job with the backoff of the model', async () => {
  const server = await localServer((_, response) => response.writeHead(503).end('{"why":"busy"}'));
  expect(await workerFor(server)({}, { retryBackoff: 'PT1M30S' })).toMatchObject({
    ...failedWith('503'),
    message: `GET ${server.url} answered 503 Service Unavailable`,
    backoff: 90_000,
    variables: { error: { variables: { response: { body: { why: 'busy' } } } } },
  });
});

test.each([
  [404, 'if error.code = "404" then bpmnError("GONE", "no order") else null', { kind: 'error', code: 'GONE', message: 'no order' }],
  [404, 'bpmnError(error.code, error.message, error.variables.response.body)', { kind: 'error', code: '404', variables: { ok: false } }],
  [500, 'if error.code = "404" then bpmnError("GONE") else null', failedWith('500')],
  [429, 'jobError("slow down", {}, job.retries, @"PT30S")', { kind: 'fail', message: 'slow down', retries: 3, backoff: 30_000 }],
  [400, 'jobError("wrong")', { kind: 'fail', retries: 0 }],
  [404, 'ignoreError({found: false})', { kind: 'complete', variables: { found: false } }],
  [200, 'if not(response.body.ok) and r.status = 200 then bpmnError("NOT_OK") else {}', { kind: 'error', code: 'NOT_OK' }],
  [200, 'if is defined(error) then bpmnError(error.code, error.message) else null', { kind: 'complete' }],
])('%i with the error expression %s', async (status, expression, expected) => {
  const server = await localServer((_, response) => response.writeHead(status).end('{"ok":false}'));
  expect(await workerFor(server)({}, { errorExpression: `=${expression}`, resultVariable: 'r' })).toMatchObject(expected);
});

test('expressions read the variables of the job, but not the error of an earlier attempt', async () => {
  const server = await localServer((_, response) => response.end('[2]'));
  const headers = {
    resultExpression: '={pages: union(pages, body)}',
    errorExpression: '=if error != null then bpmnError("OLD") else null',
  };
  expect(await workerFor(server)({ pages: [1], error: { code: '503' } }, headers)).toMatchObject({ variables: { pages: [1, 2] } });
});

test('a header that is not valid stops the job before the call', async () => {
  const server = await localServer();
  await expect(workerFor(server)({}, { resultExpression: '={a: ' })).rejects.toThrow("'resultExpression' is not valid FEEL");
  await expect(workerFor(server)({}, { retryBackoff: 'soon' })).rejects.toThrow('a duration such as PT30S');
  expect(server.seen).toEqual([]);
});

test('an expression that gives something else is an incident', async () => {
  const run = workerFor(await localServer());
  await expect(run({}, { resultExpression: '=status' })).rejects.toThrow('to give a context or null, but it gives 200');
  await expect(run({}, { errorExpression: '=bpmnEror("A", "b")' })).rejects.toThrow("'bpmnEror'");
  await expect(run({}, { errorExpression: '=bpmnError(null)' })).rejects.toThrow('bpmnError with a code');
});

test.each([
  [{ url: null }, "'url' to be a URL"],
  [{ url: 'orders' }, "it is 'orders'"],
  [{ method: 'CONNECT' }, "'method' to be one of"],
  [{ headers: { a: 'b\r\nc: d' } }, "the header 'a'"],
  [{ queryParameters: 'a=b' }, "'queryParameters' to be a context"],
  [{ readTimeoutInSeconds: 'soon' }, 'a number of seconds'],
  [{ storeResponse: true }, 'no document store'],
  [{ authentication: { type: 'ntlm' } }, "it is 'ntlm'"],
  [{ authentication: { type: 'bearer' } }, "'authentication.token'"],
])('%j is an incident at once', async (variables, message) => {
  const server = await localServer();
  expect(await workerFor(server)(variables)).toMatchObject({
    ...failedWith('INVALID_INPUT', 0),
    message: expect.stringContaining(message),
  });
  expect(server.seen).toEqual([]);
});

test.each([false, true])('a server that goes silent times out; after its headers: %s', async (sendsHeaders) => {
  const server = await localServer((_, response) => sendsHeaders && response.write('['));
  expect(await workerFor(server)({ readTimeoutInSeconds: 0.05 })).toMatchObject(failedWith('TIMEOUT'));
});

test('a body that breaks off is no result', async () => {
  const server = await localServer((_, response) => response.write('12', () => response.destroy()));
  expect(await workerFor(server)()).toMatchObject(failedWith('CONNECTION_FAILED'));
});

test('a lost job ends its call, without the error expression', async () => {
  const lost = new AbortController();
  const server = await localServer(() => lost.abort(new Error('lost')));
  await expect(workerFor(server)({}, { errorExpression: '=bpmnError("ANY")' }, lost.signal)).rejects.toThrow('lost');
});

test.each([
  [{}, Buffer.alloc(100, 'a'), { kind: 'complete' }],
  [{}, Buffer.alloc(101, 'a'), failedWith('RESPONSE_TOO_LARGE', 0)],
  [{ 'content-encoding': 'gzip' }, gzipSync(Buffer.alloc(10_000)), failedWith('RESPONSE_TOO_LARGE', 0)],
])('the limit of responses, case %#', async (headers, bytes, expected) => {
  const server = await localServer((_, response) => response.writeHead(200, headers).end(bytes));
  expect(await workerFor(server, { responseBytesMax: 100 })()).toMatchObject(expected);
});
