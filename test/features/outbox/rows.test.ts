/** What needs neither a database nor a broker. */
import { readdirSync } from 'node:fs';
import { createCodec } from '@millrace/codec';
import { outbox } from '@millrace/outbox';
import { expect, test } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { deliver } from '../../../packages/outbox/src/deliver.ts';

test.each([{ attempts: 0 }, { priority: 2 ** 31 }, { backoff: { from: 2_000, to: 1_000 } }])(
  '%j is refused before the commit',
  async (options) => {
    const box = outbox({ query: async () => ({ rows: [] }) });
    await expect(box.enqueue('mail', {}, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  },
);

test.each([
  [{ onExhausted: 'drop' }, 'one of incident, fail'],
  [{ ifExists: 'replace' }, 'Expected an id'],
  [{ id: 'a', sequence: 'b', ifExists: 'after' }, "'keep' or 'fail'"],
  [{ keep: '1h' }, 'Expected keep'],
  [{ at: '2030-01-01T00:00' }, "'at'"],
  [{ tags: ['a\nb'] }, 'Expected tags'],
  [{ tags: Array(10).fill('a') }, 'at most 9 tags'],
  [{ queue: '' }, '1 to 100'],
])('the options %j of a run are refused before the commit', async (options, text) => {
  await expect(outbox({ query: async () => ({ rows: [] }) }).enqueue('mail', {}, options as never)).rejects.toThrow(text);
});

test('an overlong job type, id or business id is refused before the commit', async () => {
  const box = outbox({ query: async () => ({ rows: [] }) }, { requireTransaction: false });
  await box.enqueue('m'.repeat(128), {}, { id: '😀'.repeat(128) });
  await expect(box.enqueue('m'.repeat(129))).rejects.toThrow('a job type of at most 128');
  await expect(box.enqueue('mail', {}, { id: `${'😀'.repeat(128)}a` })).rejects.toThrow('an id of at most 256');
  await expect(box.createInstance({ processId: 'order', businessId: 'a'.repeat(257) })).rejects.toThrow('a businessId of at most 256');
});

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

test.each([
  ['small', 5, false, 0],
  ['large', 500, false, 1],
  ['small, encoded', 5, true, 0],
  ['large, encoded', 500, true, 1],
])('a %s Buffer arrives as a Buffer, and is stored at most once', async (_name, bytes, isEncoded, objects) => {
  const { codec, objectFolder } = temporaryCodec();
  const given = { scan: Buffer.alloc(bytes, 255), others: [{ type: 'Buffer', data: [1] }, null] };
  const [inserted, sent] = [[] as unknown[], [] as string[]];
  const query = async (_sql: string, values: unknown[]) => ({ rows: [inserted.push(...values)] });
  await outbox({ query }, { requireTransaction: false }).enqueue('scan', await (isEncoded ? codec : createCodec()).encode(given));
  const enqueue = async (_job: string, variables: object) => sent.push(JSON.stringify(await codec.encode(variables)));
  const row = { id: 'a', kind: 'job', name: 'scan', variables: String(inserted[3]), options: '{}', age_ms: 0, unsure_ms: null, tries: 1 };
  expect(await deliver({ codec, enqueue } as never, row, Date.now() + 60_000)).toBeUndefined();
  const marks = isEncoded && objects > 0 ? ['.cluster-outbox-rows'] : [];
  expect([await codec.decode(JSON.parse(sent.join())), readdirSync(objectFolder).sort()]).toEqual([
    given,
    [...marks, ...Array(objects).fill(expect.any(String))],
  ]);
});

test('a row holds no value that a codec of the process seals, and the relay offloads its large ones', async () => {
  const { keys, store, objectFolder } = temporaryCodec();
  // Other tests of this process have codecs for `iban`.
  const options = { offload: { store, above: 400 }, encrypt: { keys, variables: ['rowSecret'], subject: 'customerId' } };
  const codec = createCodec(options);
  const given = { customerId: 7, id: 2n ** 60n, payees: [{ ROWSECRET: IBAN }], scan: 'x'.repeat(500) };
  const [rows, sent] = [[] as string[], [] as object[]];
  const box = outbox({ query: async (_sql, values) => ({ rows: [rows.push(String(values[3]))] }) }, { requireTransaction: false });
  await box.enqueue('pay', given);
  await box.createInstance({ processId: 'pay', variables: given });
  await box.publishMessage({ name: 'pay', variables: given });
  expect([rows.map((text) => text.includes(IBAN)), readdirSync(objectFolder)]).toEqual([[false, false, false], []]);

  const enqueue = async (_job: string, variables: object) => sent.push(await codec.encode(variables));
  const row = { id: 'a', kind: 'job', name: 'pay', variables: rows[0] ?? '', options: '{}', age_ms: 0, unsure_ms: null, tries: 1 };
  expect(await deliver({ codec, enqueue } as never, row, Date.now() + 60_000)).toBeUndefined();
  expect([await codec.decode(sent[0] ?? {}), readdirSync(objectFolder).length]).toEqual([given, 1]);

  await expect(box.enqueue('pay', { rowSecret: IBAN })).rejects.toThrow("Add the variable 'customerId'");
  createCodec(options);
  await expect(box.enqueue('pay', given)).rejects.toThrow("seals 'ROWSECRET', but there are several");
  await box.enqueue('pay', await codec.encode({ customerId: 7, rowSecret: IBAN }));
  expect(rows).toHaveLength(4);
});
