/** What readers learn of runs that were retried, superseded or dropped. */
import type { Client } from '@millrace/client';
import { NonRetryable } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, test } from 'vitest';

/** The names of the output that is not discarded. */
async function outputOf(client: Client, key: string, after?: string): Promise<string[]> {
  const events = await Array.fromAsync(client.runs.events(key, { after }));
  const discarded = new Set(events.flatMap(({ kind, part }) => (kind === 'discard' ? part : [])));
  return events.flatMap(({ kind, name, part }) => (kind === 'output' && !discarded.has(part ?? 0) ? name : []));
}

test('a second retry from an earlier step repeats no output', async () => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  await using _ = broker
    .worker()
    .task('write', async (_job, ctx) => {
      for (const name of ['a', 'b', 'c']) {
        await ctx.emit(`before ${name}`);
        await ctx.step(name, () => ctx.emit(name));
      }
    })
    .run();
  const { key } = await client.enqueue('write');
  for (const fromStep of ['c', 'b']) {
    await client.result(key);
    await client.runs.retry(key, { fromStep });
  }
  expect(await outputOf(client, key)).toEqual(['before a', 'a', 'before b', 'b', 'before c', 'c']);
});

test('a checkpoint keeps all output before it, and none behind it', async () => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  await using _ = broker
    .worker({ logFailures: false })
    .task<{ next?: number }>('pages', async ({ variables: { next = 0 } }, ctx) => {
      for (let page = next; page < 6; page++) {
        await ctx.emit(String(page));
        if (page === 4 && next === 0) throw new Error('no paper');
        ctx.checkpoint({ next: page + 1 });
      }
    })
    .run();
  const { key } = await client.enqueue('pages');
  await broker.advance('1m');
  expect(await outputOf(client, key)).toEqual(['0', '1', '2', '3', '4', '5']);
});

test.each(['fail', 'incident', 'undo'] as const)('the retry of a caller after %s supersedes its failed descendants', async (end) => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  let isFixed = false;
  await using _ = broker
    .worker({ logFailures: false })
    .task('parent', async (_job, ctx) => {
      await ctx.step('reserve', () => 1, end === 'undo' ? { undo: () => {} } : {});
      await ctx.call('child', { job: 'child' }, {});
    })
    .task('child', (_job, ctx) => ctx.call('leaf', { job: 'leaf' }, {}))
    .task('leaf', () => (isFixed ? {} : Promise.reject(new NonRetryable('down'))))
    .run();
  const failed = () => Array.fromAsync(client.runs.list({ job: ['child', 'leaf'], state: 'failed' }));
  const { key } = await client.enqueue('parent', {}, { onExhausted: end === 'incident' ? end : 'fail' });
  await broker.advance('1m');
  const children = await failed();
  expect(children).toHaveLength(2);
  isFixed = true;
  await client.runs.retry(key);
  await client.result(key);
  expect(await failed()).toEqual([]);
  for (const child of children) expect(await client.runs.get(child.key)).toMatchObject({ key: child.key, state: 'failed' });
});

test('output that has expired before its run is a gap, and not empty', async () => {
  await using broker = await createTestBroker({ history: true });
  const { client } = broker;
  await using _ = broker
    .worker()
    .task<{ emits: boolean }>('write', ({ variables }, ctx) => (variables.emits ? ctx.emit('line') : undefined))
    .run();
  const write = (emits: boolean) => client.enqueue('write', { emits }, { keep: { completed: '1h' } });
  const [loud, silent] = [await write(true), await write(false)];
  // The history goes by the real time.
  await broker.advance('2h');
  await expect(outputOf(client, loud.key)).rejects.toMatchObject({ code: 'OUT_OF_RANGE', message: expect.stringContaining('expired') });
  expect([await outputOf(client, loud.key, 'tail'), await outputOf(client, silent.key)]).toEqual([[], []]);
});
