/** A call of the context whose arguments can never be accepted uses no further attempt. */
import type { Branches, DurableContext, Emits } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';

test.each<[string, (ctx: DurableContext & Branches & Emits) => Promise<unknown>, string]>([
  ['emit with NaN', (ctx) => ctx.emit('total', { sum: Number.NaN }), 'NaN'],
  ['emit with NaN in a step', (ctx) => ctx.step('sum', () => ctx.emit('total', { sum: Number.NaN })), 'NaN'],
  ['enqueue with NaN', (ctx) => ctx.enqueue('next', 'mail', { sum: Number.NaN }), 'NaN'],
  ['enqueue with a sealed id', (ctx) => ctx.enqueue('next', 'mail', { customerId: 17, iban: IBAN }, { id: IBAN }), 'no sealed value'],
])('%s fails the run at once', async (_, call, problem) => {
  const broker = await createTestBroker({ history: true, codec: temporaryCodec(400, true).codec });
  onTestFinished(() => broker.close());
  const running = broker
    .worker()
    .task('work', async (_job, ctx) => void (await call(ctx)))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const run = await broker.client.enqueue('work');
  await broker.untilIdle();
  expect(await broker.client.runs.get(run)).toMatchObject({ state: 'failed', error: expect.stringContaining(problem) });
});
