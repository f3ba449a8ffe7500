/** What every request to the REST server can rely on: problems, limits, and jobs that are not lost. */
import { request } from 'node:http';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type InProcessBroker, startInProcessBroker } from '../../../in-process.ts';

let broker: InProcessBroker;

beforeAll(async () => {
  broker = await startInProcessBroker();
});
afterAll(() => broker.stop());

async function call(method: string, path: string, body?: string, headers: Record<string, string> = {}): Promise<[number, string, unknown]> {
  const response = await fetch(`http://${broker.restAddress}${path}`, { method, headers, ...(body === undefined ? {} : { body }) });
  const text = await response.text();
  return [response.status, response.headers.get('content-type') ?? '', text === '' ? undefined : JSON.parse(text)];
}

test.each([
  ['GET', '/v2/nothing', 404, 'there is no /v2/nothing'],
  ['PUT', '/v2/topology', 405, 'use GET'],
  ['POST', '/v2/users/search', 501, 'POST /v2/users/search is not supported'],
  ['POST', '/v2/jobs/abc/completion', 400, "'abc' in the path is not a key"],
  ['POST', '/v2/process-instances', 400, "either 'processDefinitionId' or 'processDefinitionKey'"],
  ['POST', '/v2/jobs/2251799813685999/completion', 404, 'Expected to complete job'],
  ['GET', '/no-such-page.js', 404, 'the REST API is below /v2'],
])('%s %s answers %i as a problem document', async (method, path, status, detail) => {
  const [httpStatus, type, problem] = await call(method, path);
  expect([httpStatus, type]).toEqual([status, 'application/problem+json']);
  expect(problem).toMatchObject({ type: 'about:blank', status, instance: path, detail: expect.stringContaining(detail) });
});

test.each(['restAddress', 'managementAddress'] as const)('%s: an address without a meaning does not end the broker', async (port) => {
  const [host = '', number] = broker[port].split(':');
  const answer = await new Promise<string>((resolve, reject) => {
    const socket = connect(Number(number), host, () => socket.write('GET // HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n'));
    socket.on('data', (bytes) => resolve(bytes.toString())).on('error', reject);
    socket.on('close', () => reject(new Error('there was no answer')));
  });
  expect(answer).toMatch(/^HTTP\/1\.1 [2-4]\d\d /);
});

test.each([4, 40])('a body above %i MiB is refused with a reason, and the next request succeeds', async (size) => {
  const [status, , problem] = await call('POST', '/v2/messages/publication', 'x'.repeat(size * 1024 * 1024 + 1));
  expect([status, problem]).toEqual([413, expect.objectContaining({ detail: 'the body has more than 4194304 bytes' })]);
  expect((await call('GET', '/v2/license'))[0]).toBe(200);
});

test('a page of another site cannot send commands', async () => {
  expect((await call('POST', '/v2/signals/broadcast', '{"signalName":"x"}', { 'sec-fetch-site': 'cross-site' }))[0]).toBe(403);
});

test('a page of another site whose name leads to this machine gets nothing', async () => {
  const port = broker.restAddress.split(':').at(-1);
  const statusFor = (host: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const sent = request(`http://${broker.restAddress}/v2/license`, { headers: { host } }, (response) => {
        response.resume();
        resolve(response.statusCode);
      });
      sent.on('error', reject).end();
    });
  for (const host of [`evil.example:${port}`, 'evil.example:9000', 'evil.example']) expect(await statusFor(host)).toBe(403);
  for (const host of [`localhost:${port}`, `127.0.0.1:${port}`, 'localhost:9000']) expect(await statusFor(host)).toBe(200);
});

test('the OpenAPI document describes every operation', async () => {
  const [, , document] = await call('GET', '/v2/openapi.json');
  expect(document).toMatchObject({ openapi: '3.1.0', paths: { '/jobs/{jobKey}/completion': { post: { operationId: 'completeJob' } } } });
});

test('a worker that hangs up during its poll does not get the next job', async () => {
  // The poll outlasts the test, so only the hang-up can close its demand.
  const body = JSON.stringify({ type: 'lost', timeout: 60_000, maxJobsToActivate: 1, requestTimeout: 600_000 });
  // A connection that an earlier test has left open may be about to close.
  const opened = request(`http://${broker.restAddress}/v2/jobs/activation`, { method: 'POST', agent: false });
  const ends: unknown[] = [];
  opened.on('error', (error) => ends.push(error)).on('response', ({ statusCode }) => ends.push(statusCode));
  opened.end(body);
  const wait = async (count: number): Promise<void> => {
    while (broker.demands().length !== count) {
      if (count > 0) expect(ends, 'the poll has ended before its demand was seen').toEqual([]);
      await broker.read();
      await broker.more(AbortSignal.timeout(5_000));
    }
  };
  await wait(1);
  opened.destroy();
  await wait(0);
  expect(broker.demands()).toEqual([]);
});
