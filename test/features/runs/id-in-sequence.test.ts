/** Tests runs that have both an id, which deduplicates them, and a sequence, which orders them. */
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { codeOf, offered } from './calls.ts';

async function start() {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const { client } = broker;
  const enqueue = (id: string, options = {}) => client.enqueue('book', { id }, { id, sequence: 'account', ...options });
  const finish = async (retries?: number): Promise<unknown[]> => {
    const jobs = await offered(client, 'book');
    for (const { key: jobKey, leaseToken } of jobs)
      await (retries === undefined ? client.completeJob({ jobKey, leaseToken }) : client.failJob({ jobKey, leaseToken, retries }));
    return jobs.map(({ run }) => run?.id);
  };
  return { client, enqueue, finish };
}

test('a duplicate gets the first run, also after its end, and the others keep their order', async () => {
  const { client, enqueue, finish } = await start();
  const [first, second] = [await enqueue('a'), await enqueue('b', { keepId: 0 })];
  expect([await enqueue('b'), await enqueue('a')]).toMatchObject([second, first].map(({ key }) => ({ key, repeated: true })));
  expect(await codeOf(enqueue('a', { ifExists: 'fail' }))).toBe('ALREADY_EXISTS');
  expect(await client.runs.get(second)).toMatchObject({ id: 'b', sequence: 'account', state: 'waiting' });
  expect([await finish(), await finish(), await finish()]).toEqual([['a'], ['b'], []]);
  expect(await client.runs.get(first)).toMatchObject({ id: 'a', sequence: 'account', state: 'completed' });
  expect([await enqueue('a'), await enqueue('b')]).toMatchObject([{ key: first.key, repeated: true }, { repeated: false }]);
});

test('the id counts within its sequence and job type', async () => {
  const { client, enqueue } = await start();
  await enqueue('a');
  const others = [enqueue('a', { sequence: 'other' }), enqueue('a', { sequence: undefined })];
  for (const run of [...others, client.enqueue('audit', {}, { id: 'a', sequence: 'account' })]) expect((await run).repeated).toBe(false);
});

test('a cancellation and a failure free the id, and a retry takes it again', async () => {
  const { client, enqueue, finish } = await start();
  const canceled = await enqueue('a');
  await client.runs.cancel(canceled);
  const failed = await enqueue('a', { onExhausted: 'fail' });
  expect(failed.repeated).toBe(false);
  expect(await codeOf(client.runs.retry(canceled, { ifState: 'canceled' }))).toBe('ALREADY_EXISTS');
  await finish(0);
  const { key } = await client.runs.retry(failed);
  expect(await enqueue('a')).toMatchObject({ key, repeated: true });
});

test('an id finds its open run in any sequence, and with the sequence also one of several or an ended one', async () => {
  const { client, enqueue } = await start();
  const [ref, { key }] = [{ job: 'book', id: 'a' }, await enqueue('a')];
  expect(await client.runs.send(ref, 'note', {}, { orEnqueue: {} })).toEqual({ key, enqueued: false });
  const other = await enqueue('a', { sequence: 'other' });
  await expect(client.runs.cancel(ref)).rejects.toThrow('name its sequence');
  expect(await client.runs.cancel({ ...ref, sequence: 'other' })).toMatchObject({ key: other.key });
  expect(await client.runs.cancel(ref)).toMatchObject({ key });
  expect(await client.runs.get({ ...ref, sequence: 'account' })).toMatchObject({ key, state: 'canceled' });
  expect(await client.runs.get({ ...ref, sequence: 'third' })).toBeUndefined();
});

test('by default a failure holds its sequence up, so that its retry keeps the order', async () => {
  const { client, enqueue, finish } = await start();
  for (const id of ['old', 'new']) await enqueue(id);
  expect([await finish(0), await finish()]).toEqual([['old'], []]);
  await client.runs.retryAll({ job: 'book' });
  expect([await finish(), await finish()]).toEqual([['old'], ['new']]);
});

test.each([{ ifExists: 'replace' }, { ifExists: 'after' }, { debounce: '1s' }])('%j is refused', async (options) => {
  const { enqueue } = await start();
  await expect(enqueue('a', options)).rejects.toThrow('because the sequence orders its runs');
});
