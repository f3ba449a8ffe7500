/** What needs neither a database nor a broker. */
import { outbox } from '@millrace/outbox';
import { expect, test } from 'vitest';
import { temporaryCodec } from '../../codec/src/stores.suite.ts';
import { deliver } from '../../outbox/src/deliver.ts';

test.each([{ attempts: 0 }, { priority: 2 ** 31 }, { backoff: { from: 2_000, to: 1_000 } }])(
  '%j is refused before the commit',
  async (options) => {
    const box = outbox({ query: async () => ({ rows: [] }) });
    await expect(box.enqueue('mail', {}, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  },
);

test('the tries of a row store its large value once', async () => {
  const { codec, store } = temporaryCodec();
  const enqueue = (_job: string, variables: object) => codec.encode(variables).then(() => Promise.reject(new Error('down')));
  const client = { codec, enqueue } as never;
  const row = { id: 'a', kind: 'job', name: 'scan', variables: `{"scan":"${'x'.repeat(500)}"}`, options: '{}', age_ms: 0, unsure_ms: null };
  for (const tries of [1, 2, 3]) expect(await deliver(client, { ...row, tries }, Date.now() + 60_000)).toMatchObject({ error: 'down' });
  const objects: unknown[] = [];
  for await (const object of store.list()) objects.push(object);
  expect(objects).toHaveLength(1);
});
