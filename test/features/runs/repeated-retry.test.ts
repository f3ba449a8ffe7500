/** A retry repeats finished work only when it is asked to, and then with all that the run was started with. */
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { codeOf, offered } from './calls.ts';

async function start() {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const { client } = broker;
  const finish = async (retries?: number): Promise<number> => {
    const jobs = await offered(client, 'pay');
    for (const { key: jobKey, leaseToken } of jobs)
      await (retries === undefined ? client.completeJob({ jobKey, leaseToken }) : client.failJob({ jobKey, leaseToken, retries }));
    return jobs.length;
  };
  return { broker, client, finish };
}

test('a second retry leaves the work that the first one has completed', async () => {
  const { client, finish } = await start();
  const run = await client.enqueue('pay');
  await finish(0);
  await client.runs.retry(run);
  await finish();
  await expect(client.runs.retry(run)).rejects.toThrow("name the state 'completed'");
  expect(await finish()).toBe(0);
  await client.runs.retry(run, { ifState: 'completed' });
  expect(await finish()).toBe(1);
});

test.each([undefined, 'account'])('a superseded failure is retried only with an input (sequence: %s)', async (sequence) => {
  const { client, finish } = await start();
  const enqueue = () => client.enqueue('pay', {}, { id: 'a', sequence, onExhausted: 'fail' });
  const failed = await enqueue();
  await finish(0);
  await enqueue();
  await finish();
  await expect(client.runs.retry(failed)).rejects.toThrow('superseded');
  expect([await codeOf(client.runs.retry(failed, { ifState: 'failed' })), await finish()]).toEqual(['ALREADY_EXISTS', 0]);
  await client.runs.retry(failed, { input: {} });
  expect(await finish()).toBe(1);
});

test('a run that starts over gets the message that has started it', async () => {
  const { broker, client } = await start();
  const ref = { job: 'cart', id: 'ada' };
  const { key } = await client.runs.send(ref, 'add', { item: 'tea' }, { orEnqueue: {} });
  await client.runs.cancel(ref);
  const running = broker
    .worker()
    .task('cart', async (_job, ctx) => ({ got: (await ctx.receive('add', { timeout: 0 }))?.data ?? null }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  for (const ifState of ['canceled', 'completed'] as const) {
    await client.runs.retry(key, { ifState });
    expect(await client.result(key)).toEqual({ got: { item: 'tea' } });
  }
});
