/** Queries obey the settings of their client, as its commands do. */
import { once } from 'node:events';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { startStubGateway } from '../../test/stub-gateway.ts';
import { createClient } from '../client.ts';
import type { ClientOptions } from '../options.ts';

afterEach(() => vi.useRealTimers());

/** A client whose REST API answers as `answer` says. */
function clientWith(answer: (request: Request) => Response | Promise<Response>, options: ClientOptions = {}) {
  const requests: Request[] = [];
  const fetch: typeof globalThis.fetch = async (url, init) => {
    const request = new Request(url, init);
    // Not a clone: the signal of a Request stops following the caller's once the Request is collected.
    requests.push(request);
    return answer(request);
  };
  return { requests, client: createClient({ env: {}, restAddress: 'http://rest.example', fetch, ...options }) };
}

const empty = () => Response.json({ items: [], page: { totalItems: 0 } });

test('they have the headers of the client, and those of `with`', async () => {
  const { client, requests } = clientWith(empty, { headers: () => ({ 'x-team': 'a', 'x-user': 'nobody' }) });
  await client.with({ headers: { 'x-user': 'ada' } }).statistics('errors');
  expect([requests[0]?.headers.get('x-team'), requests[0]?.headers.get('x-user')]).toEqual(['a', 'ada']);
});

test('deadline, retry and signal of `with` count for them', async () => {
  const silent = async ({ signal }: Request): Promise<Response> => {
    if (!signal.aborted) await once(signal, 'abort');
    throw signal.reason as Error;
  };
  const { client, requests } = clientWith(silent);
  await expect(client.with({ deadline: '20ms', retry: false }).instances.get('1')).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  expect(requests).toHaveLength(1);
  const signal = AbortSignal.timeout(20);
  await expect(client.with({ signal }).instances.get('1')).rejects.toMatchObject({ code: 'CANCELLED' });
});

test('a token that the gateway refuses is replaced, as for commands', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  let tokens = 0;
  const { client } = clientWith(
    ({ url, headers }) => {
      if (url.includes('token')) return Response.json({ access_token: `t${(tokens += 1)}`, expires_in: 86_400 });
      const isKnown = headers.get('authorization') === `Bearer t${Date.now() < revokedAtMs ? 1 : 2}`;
      return isKnown ? empty() : Response.json({ title: 'UNAUTHORIZED' }, { status: 401 });
    },
    { auth: { kind: 'oauth', url: 'http://idp.example/token', clientId: 'a', clientSecret: 'b' } },
  );
  const revokedAtMs = Date.now() + 60_000;
  await client.statistics('errors');
  vi.setSystemTime(revokedAtMs);
  await client.statistics('errors');
  expect(tokens).toBe(2);
});

test('a token that never comes does not hold a query for ever', async () => {
  const { client } = clientWith(empty, { auth: { kind: 'bearer', token: () => new Promise(() => {}) }, deadline: '20ms', retry: false });
  await expect(client.statistics('errors')).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
});

test('variables of a batch operation keep the digits of large integers', async () => {
  const { client, requests } = clientWith(() => Response.json({ batchOperationKey: '1', total: 0 }));
  await client.batchOperations.start({ type: 'ADD_VARIABLE', instances: {}, plan: { variables: { id: 12345678901234567890n } } });
  expect(await requests[0]?.text()).toContain('{"id":12345678901234567890}');
});

test.each(['CANCELLED', 'CLOSED'])('a query that waits for its next attempt ends with %s', async (code) => {
  const stop = new AbortController();
  const { client, requests } = clientWith(() => {
    setImmediate(() => (code === 'CLOSED' ? void client.close() : stop.abort()));
    return Response.json({}, { status: 503 });
  });
  const asked = client.with({ signal: stop.signal, retry: { backoff: { from: '1h', to: '1h' }, budget: '2h' } }).instances.get('1');
  await expect(asked).rejects.toMatchObject({ name: 'MillraceError', code });
  expect(requests).toHaveLength(1);
});

test('a query of a closed client still gets its first attempt', async () => {
  const { client } = clientWith(empty);
  await client.close();
  expect(await client.statistics('errors')).toMatchObject({ items: [] });
});

test('a deadline names what did not come, over REST and gRPC', async () => {
  const never = () => new Promise<never>(() => {});
  const causes = { 'an access token': { auth: { kind: 'bearer', token: never } }, 'the headers': { headers: never } } as const;
  for (const [awaited, options] of Object.entries(causes)) {
    const gateway = await startStubGateway({});
    onTestFinished(() => gateway.stop());
    const { client } = clientWith(empty, { ...options, address: gateway.address, deadline: '20ms', retry: false });
    await expect(client.statistics('errors')).rejects.toThrow(`Expected ${awaited}`);
    await expect(client.topology()).rejects.toThrow(`Expected ${awaited}`);
    await client.close();
  }
});
