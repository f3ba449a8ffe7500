/** The records of the broker for tests, and waits for them. @isolated It needs much memory. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { type InProcessBroker, startInProcessBroker } from './in-process.ts';
import { collectGarbage } from './shell/platform/collect-garbage.ts';

test('records that were not read yet outlast a flush of the state', { timeout: 180_000 }, async () => {
  const broker = await startInProcessBroker();
  const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
  onTestFinished(() => client.close().then(() => broker.stop()));
  const variables = { text: 'x'.repeat(1_000_000) };
  // A command and its event have the text each, and a flush comes after 128 MiB of log.
  for (let count = 0; count < 80; count++) await client.publishMessage({ name: 'large', correlationKey: 'a', variables });
  expect((await broker.read()).filter(({ json }) => json.includes('"PUBLISHED"')).length).toBe(80);
});

async function readAll(broker: InProcessBroker): Promise<void> {
  await expect.poll(() => broker.read().then(() => broker.settled()), { timeout: 30_000 }).toBe(true);
}

const endsAtOnce = (wait: Promise<void>): Promise<boolean> => Promise.race([wait.then(() => true), nextTurn(false)]);

test('a demand that opens between a look at the demands and a wait ends that wait', async () => {
  const broker = await startInProcessBroker();
  const over = new AbortController();
  onTestFinished(() => {
    over.abort();
    return broker.stop();
  });
  expect(broker.demands()).toEqual([]);
  // This poll has opened and closed its demand when it is answered.
  const body = JSON.stringify({ type: 'none', timeout: 1_000, maxJobsToActivate: 1, requestTimeout: -1 });
  expect(await (await fetch(`http://${broker.restAddress}/v2/jobs/activation`, { method: 'POST', body })).json()).toEqual({ jobs: [] });
  await readAll(broker);
  expect(await endsAtOnce(broker.more(over.signal))).toBe(true);
  expect(await endsAtOnce(broker.more(over.signal))).toBe(false);
});

test('a wait ends with a time-out that nobody else holds, and with a signal that has aborted before', async () => {
  const broker = await startInProcessBroker();
  onTestFinished(() => broker.stop());
  await readAll(broker);
  const wait = broker.more(AbortSignal.timeout(200));
  await nextTurn();
  collectGarbage();
  await wait;
  expect(await endsAtOnce(broker.more(AbortSignal.abort()))).toBe(true);
});
