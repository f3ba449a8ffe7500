/** The mailbox, fan-outs, undo and `checkReplay` in a journal whose names and values are sealed. */
import '@millrace/broker/in-process';
import type { DurableContext, Job } from '@millrace/worker';
import { checkReplay, createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { IBAN, temporaryCodec } from '../../packages/codec/src/stores.suite.ts';

test('a sealed run is checked and undone like any other', { timeout: 120_000 }, async () => {
  const { codec } = temporaryCodec(400, true);
  const broker = await createTestBroker({ timeout: '60s', history: true, codec });
  onTestFinished(broker.close);
  const { client } = broker;
  const secret = { customerId: 17, iban: IBAN };
  const undone: unknown[] = [];
  const version = (sleep: string) => async (_job: Job, ctx: DurableContext) => {
    const outcomes = await ctx.callAll('all', 'echo', [(await ctx.receive('pay')).data]);
    await ctx.step('hold', () => outcomes, { undo: (held) => undone.push(...held) });
    await ctx.sleep(sleep, '30d');
  };
  const running = broker
    .worker({ steps: 'strict' })
    .task('order', version('month'))
    .task('echo', ({ variables }) => ({ iban: variables['iban'] }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const { key } = await client.runs.send({ job: 'order', id: 'a' }, 'pay', secret, { orEnqueue: secret });
  await broker.untilIdle();
  expect(JSON.stringify(await client.runs.journal(key))).not.toContain(IBAN);
  expect(await checkReplay(client, 'order', version('month'), { codec })).toEqual({ checked: 1, departures: [] });
  expect((await checkReplay(client, 'order', version('year'), { codec })).departures[0]?.problem).toMatch(/'year'.*'month'/);
  await client.runs.cancel(key);
  await expect(client.result(key)).rejects.toMatchObject({ code: 'ABORTED' });
  expect(undone).toEqual([{ status: 'fulfilled', value: { iban: IBAN } }]);
});
