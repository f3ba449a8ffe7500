/** What an outbox and a webhook make of a command that the codec cannot write. None of these commands reaches a broker. */
import { rmSync } from 'node:fs';
import { createClient } from '@millrace/client';
import { webhook } from '@millrace/webhook';
import { expect, onTestFinished, test } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { deliver } from '../../../packages/outbox/src/deliver.ts';
import { freePort } from '../exporters/target.ts';

const variables = JSON.stringify({ customerId: 17, iban: IBAN });

async function erasedSubject() {
  const { codec, keys, keyFolder } = temporaryCodec();
  const client = createClient({ address: `127.0.0.1:${await freePort()}`, codec });
  onTestFinished(() => client.close());
  await keys.delete('17');
  return { client, unmountKeys: () => rmSync(keyFolder, { recursive: true }) };
}

test.each(['job', 'instance', 'message'])('the tries of a %s row end for an erased subject, and not for a missing store', async (kind) => {
  const { client, unmountKeys } = await erasedSubject();
  const row = { id: 'a', kind, name: 'pay', variables, options: '{}', tries: 1, age_ms: 0, unsure_ms: null };
  const send = () => deliver(client, row, Date.now() + 50_000);
  expect(await send()).toMatchObject({ is_final: true, is_unwritten: true });
  unmountKeys();
  expect(await send()).toMatchObject({ is_final: false, is_unwritten: true });
});

test('a webhook asks for no retry for an erased subject, but for a missing store', async () => {
  const { client, unmountKeys } = await erasedSubject();
  const handle = webhook(client, { verify: () => true, onError() {}, job: (event) => ({ job: 'pay', id: 'a', variables: event }) });
  const post = async () => (await handle(new Request('http://localhost/hook', { method: 'POST', body: variables }))).status;
  expect(await post()).toBe(422);
  unmountKeys();
  expect(await post()).toBe(503);
});
