/** The records of the broker for tests. @isolated It needs much memory. */
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { startInProcessBroker } from './in-process.ts';

test('records that were not read yet outlast a flush of the state', { timeout: 180_000 }, async () => {
  const broker = await startInProcessBroker();
  const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
  onTestFinished(() => client.close().then(() => broker.stop()));
  const variables = { text: 'x'.repeat(1_000_000) };
  // A command and its event have the text each, and a flush comes after 128 MiB of log.
  for (let count = 0; count < 80; count++) await client.publishMessage({ name: 'large', correlationKey: 'a', variables });
  expect((await broker.read()).filter(({ json }) => json.includes('"PUBLISHED"')).length).toBe(80);
});
