/** A duration beyond the range of Node's timers must not end at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, createClient } from '@millrace/client';
import { relayOutbox } from '@millrace/outbox';
import { webhook } from '@millrace/webhook';
import { expect, onTestFinished, test, vi } from 'vitest';

const LONG = '30d';
const client = { enqueue: vi.fn<Client['enqueue']>() } as never;

test('a query and its token request wait for their answers', async () => {
  const asking = createClient({
    env: {},
    restAddress: 'http://rest.example',
    deadline: LONG,
    retry: false,
    auth: { kind: 'oauth', url: 'http://token.example', clientId: 'a', clientSecret: 'b', timeout: LONG },
    fetch: (url, init) => sleep(20, Response.json({ access_token: 'a', state: 'ACTIVE' }), { signal: new Request(url, init).signal }),
  });
  onTestFinished(() => asking.close());
  expect(await asking.instances.get('1')).toMatchObject({ state: 'ACTIVE' });
});

test('a relay pauses after an empty batch', async () => {
  const query = vi.fn<() => Promise<{ rows: never[] }>>().mockResolvedValue({ rows: [] });
  const relay = relayOutbox({ pool: { query }, client, pollInterval: LONG });
  await sleep(50);
  await relay.stop();
  expect(query).toHaveBeenCalledTimes(1);
});

test('a webhook waits for a slow body', async () => {
  const body = new ReadableStream<Uint8Array>({
    async start(controller) {
      controller.enqueue(await sleep(50, Buffer.from('{}')));
      controller.close();
    },
  });
  const handle = webhook(client, { verify: () => true, job: () => undefined, timeout: LONG });
  const init = { method: 'POST', body, duplex: 'half' } as const;
  expect((await handle(new Request('http://localhost/hook', init))).status).toBe(200);
});
