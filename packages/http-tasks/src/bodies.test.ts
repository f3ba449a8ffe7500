/** A body arrives unchanged in both directions, or is refused. */
import { deflateRawSync, deflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { failedWith, localServer, workerFor } from './local-server.suite.ts';

const GOT = { resultExpression: '={got: response.body}' };
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

async function answering(type: string, bytes: string | Buffer, status = 200, env = {}) {
  return workerFor(await localServer((_, response) => response.writeHead(status, type ? { 'content-type': type } : {}).end(bytes)), {
    env,
  });
}

test.each<[string, string | Buffer, unknown]>([
  ['text/plain', '1.10', '1.10'],
  ['text/plain', '1234e56', '1234e56'],
  ['text/plain', 'null', 'null'],
  ['', '"quoted"', '"quoted"'],
  ['text/csv', '[1]', '[1]'],
  ['application/x-ndjson', '{"a":1}\n', '{"a":1}\n'],
  ['text/plain', ' {"a":1}', { a: 1 }],
  ['application/problem+json', '7', 7],
  ['application/json', 'not JSON', 'not JSON'],
  ['application/json', '\ufeff[0.0, 1.10, 0.10000000000000001, 1234e56, -1e64]', [0, 1.1, 0.1, 1.234e59, -1e64]],
  ['application/json', '[18446744073709551615, 18446744073709551616]', [18446744073709551615n, '18446744073709551616']],
  ['application/json', '[12345678901234567.89, 1e400, 1e-400, "1e400"]', ['12345678901234567.89', '1e400', '1e-400', '1e400']],
  ['text/plain; charset=windows-1252', latin1('5 \x80'), '5 €'],
  ['text/plain; charset="Shift_JIS"', latin1('\x93\xfa'), '日'],
  ['text/plain; charset=unheard-of', 'plain', 'plain'],
  ['text/plain', Buffer.from('\ufeffü', 'utf16le'), 'ü'],
  ['application/xml', latin1('<?xml version="1.0" encoding="ISO-8859-1"?><ü/>'), '<?xml version="1.0" encoding="ISO-8859-1"?><ü/>'],
  ['text/html', latin1('<meta charset=latin1>ü'), '<meta charset=latin1>ü'],
])('a response in %s: %s', async (type, bytes, got) => {
  expect(await (await answering(type, bytes))({}, GOT)).toMatchObject({ kind: 'complete', variables: { got } });
});

test.each([
  ['application/pdf', '%PDF\xff\xfe\x80'],
  ['application/pdf', '%PDF'],
  ['application/octet-stream', '\xef\xbb\xbfa'],
  ['', '\x89PNG'],
])('a file in %s is kept whole, as base64', async (type, content) => {
  expect(await (await answering(type, latin1(content)))({}, { resultVariable: 'r' })).toMatchObject({
    variables: { r: { body: btoa(content), bodyEncoding: 'base64' } },
  });
});

test.each(['text/plain', 'application/json', 'text/plain; charset=unheard-of'])(
  'a broken text in %s is refused if it is read',
  async (type) => {
    const run = await answering(type, latin1('"Müller"'));
    expect(await run({}, GOT)).toMatchObject(failedWith('UNREADABLE_RESPONSE', 0));
    expect(await run({}, { resultExpression: '={s: response.status}' })).toMatchObject({ variables: { s: 200 } });
    expect(await run({ documentReturnFormat: { choice: 'TEXT', encoding: 'ISO-8859-1' } }, GOT)).toMatchObject({
      variables: { got: '"Müller"' },
    });
    expect(await (await answering(type, latin1('ü'), 503))({}, GOT)).toMatchObject(failedWith('503'));
  },
);

test.each([200, 500])('base64 does not carry a secret out, with status %i', async (status) => {
  const run = await answering('application/pdf', latin1('\xffblue-heron-42'), status, { SECRET_KEY: 'blue-heron-42' });
  expect(await run({}, GOT)).toMatchObject(
    status === 200 ? failedWith('SECRET_IN_RESPONSE', 0) : { variables: { error: { variables: { response: { body: null } } } } },
  );
});

test.each<[string, unknown, string]>([
  ['text/xml; charset=ISO-8859-1', '<a>ü</a>', '<a>\xfc</a>'],
  ['text/xml', '<?xml version="1.0" encoding="ISO-8859-15"?>€', '<?xml version="1.0" encoding="ISO-8859-15"?>\xa4'],
  ['application/json; charset=windows-1252', { a: '€' }, '{"a":"\x80"}'],
  ['text/plain; charset=UTF-16', 'ü', '\xfe\xff\0\xfc'],
  ['text/plain; charset=utf-16le', 'ü', '\xfc\0'],
  ['application/x-www-form-urlencoded; charset=ISO-8859-1', { 'a b': 'ü&\n' }, 'a+b=%FC%26%0A'],
  ['application/x-www-form-urlencoded', { a: 'ü~' }, 'a=%C3%BC%7E'],
  ['multipart/form-data; charset=ISO-8859-1', { a: 'ü' }, expect.stringContaining('charset=ISO-8859-1\r\n\r\n\xfc\r\n')],
])('a request in %s', async (type, body, sent) => {
  const server = await localServer();
  await workerFor(server)({ method: 'POST', headers: { 'Content-Type': type }, body });
  expect(server.seen[0]?.bytes().toString('latin1')).toEqual(sent);
});

test.each<[string, unknown, string]>([
  ['text/plain; charset=ISO-8859-1', '5 €', 'ISO-8859-1'],
  ['text/plain; charset=US-ASCII', 'ü', 'US-ASCII'],
  ['text/plain; charset=Shift_JIS', '日', 'Shift_JIS'],
  ['text/plain; charset=unheard-of', 'a', 'is unknown'],
  ['text/plain', '\ud800', 'surrogate'],
  ['application/soap+xml', { a: 1 }, 'to be a string'],
])('a request that %s cannot carry is not sent', async (type, body, message) => {
  const server = await localServer();
  expect(await workerFor(server)({ method: 'POST', headers: { 'Content-Type': type }, body })).toMatchObject({
    ...failedWith('INVALID_INPUT', 0),
    message: expect.stringContaining(message),
  });
  expect(server.seen).toEqual([]);
});

test('a file in base64 is sent as its bytes, and never as text by mistake', async () => {
  const server = await localServer();
  const upload = { method: 'PUT', headers: { 'Content-Type': 'application/pdf' }, body: btoa('%PDF\0\xff') };
  const run = workerFor(server);
  expect(await run(upload)).toMatchObject(failedWith('INVALID_INPUT', 0));
  expect(await run({ ...upload, body: '%PDF', bodyEncoding: 'base64' })).toMatchObject(failedWith('INVALID_INPUT', 0));
  await run({ ...upload, bodyEncoding: 'base64' });
  await run({ ...upload, bodyEncoding: 'text' });
  await run({ ...upload, headers: { ...upload.headers, 'Content-Transfer-Encoding': 'base64' } });
  expect(server.seen.map((one) => one.bytes().toString('latin1'))).toEqual(['%PDF\0\xff', upload.body, upload.body]);
});

test('numbers in a query, a header and a form have no exponent', async () => {
  const server = await localServer();
  const numbers = { a: 1e-8, b: -1.25e-7, c: 1.5e21, d: 19.9 };
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded', a: 1e-8 };
  await workerFor(server)({ method: 'POST', headers, queryParameters: numbers, body: numbers });
  const sent = 'a=0.00000001&b=-0.000000125&c=1500000000000000000000&d=19.9';
  expect(server.seen).toMatchObject([{ url: `/?${sent}`, body: sent, headers: { a: '0.00000001' } }]);
});

test.each([
  ['application/json', latin1('{"a":"ü"}')],
  ['application/json; charset=utf-8', '{"a":"ü"}'],
])('JSON in %s is parsed, with the encoding of the task if it names none', async (type, bytes) => {
  const run = await answering(type, bytes);
  expect(await run({ documentReturnFormat: { encoding: 'windows-1252' } }, GOT)).toMatchObject({ variables: { got: { a: 'ü' } } });
});

test.each([deflateSync, deflateRawSync])('deflate is read with and without its header', async (compress) => {
  const server = await localServer((_, response) => response.writeHead(200, { 'content-encoding': 'deflate' }).end(compress('[1]')));
  expect(await workerFor(server)({}, GOT)).toMatchObject({ variables: { got: [1] } });
});

test('an unsigned integer of 64 bits can be read from the text', async () => {
  const run = await answering('application/json', '{"id":18446744073709551615}');
  expect(await run({ documentReturnFormat: { choice: 'TEXT' } }, { resultExpression: '={id: string(from json(body).id)}' })).toMatchObject({
    variables: { id: '18446744073709551615' },
  });
});

test.each([undefined, 'application/pdf'])('a binary body is sent as its bytes, with the content type %s', async (type) => {
  const [server, body] = [await localServer(), latin1('-%PDF\x00\xff').subarray(1)];
  await workerFor(server)({ method: 'PUT', body, headers: { 'Content-Type': type ?? null }, ignoreNullValues: true });
  expect(server.seen.map(({ bytes, headers }) => [bytes(), headers['content-type']])).toEqual([[body, type ?? 'application/octet-stream']]);
});

test.each(['body', 'headers', 'queryParameters', 'authentication'])('a binary value inside %s is refused', async (name) => {
  const server = await localServer();
  const outcome = await workerFor(server)({ method: 'POST', [name]: { files: [latin1('abc')] } });
  expect(outcome).toMatchObject({ kind: 'fail', retries: 0, message: expect.stringContaining(`no binary value inside '${name}'`) });
  expect(server.seen).toEqual([]);
});

test('an expression may test a binary variable, but not copy it', async () => {
  const work = workerFor(await localServer());
  const run = (resultExpression: string) => work({ method: 'GET', pdf: latin1('abc') }, { resultExpression });
  expect(await run('={has: pdf != null}')).toMatchObject({ kind: 'complete', variables: { has: true } });
  await expect(run('={copy: pdf}')).rejects.toThrow('copy no binary value');
});
