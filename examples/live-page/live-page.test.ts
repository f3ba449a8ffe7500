/** The route of the example, with the real engine in this process. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { type Client, MillraceError } from '@millrace/client';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { storyServer, tellStories } from './server.mjs';

test('a page gets all words, also after a reload, and the rest after a lost connection', async () => {
  const broker = await createTestBroker({ history: true });
  const [running, server] = [tellStories(broker.client, 1).run(), storyServer(broker.client)];
  onTestFinished(async () => {
    server.close().closeAllConnections();
    await running.drain();
    await broker.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const page = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const words = async (headers = {}) => {
    const text = await (await fetch(`${page.url}/events`, { headers })).text();
    return [...text.matchAll(/id: (.*)\ndata: .*"text":"(.*?)"/g)].map(([, id, word]) => ({ id, word }));
  };
  const [live, reloaded] = [await words(), await words()];
  for (const all of [live, reloaded]) expect(all.map(({ word }) => word).join('')).toMatch(/^The broker keeps .* you like. $/);
  expect((await words({ 'last-event-id': live.at(-3)?.id })).map(({ word }) => word)).toEqual(['you ', 'like. ']);
}, 60_000);

test.each([
  ['UNAVAILABLE', true, 200],
  ['NOT_FOUND', false, 502],
] as const)('a page reconnects only after an error that passes: %s', async (code, retryable, status) => {
  const events = (): never => {
    throw new MillraceError(code, 'no events', { retryable });
  };
  const server = storyServer({ runs: { events } } as unknown as Client);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  expect((await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${randomUUID()}/events`)).status).toBe(status);
});
