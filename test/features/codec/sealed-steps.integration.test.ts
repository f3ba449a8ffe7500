/** The mailbox, fan-outs, undo and `checkReplay` in a journal whose names and values are sealed. */
import '@millrace/broker/in-process';
import type { DurableContext, Job } from '@millrace/worker';
import { checkReplay, createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { beginOldJournal } from '../../../workers/src/steps/old-journal.suite.ts';

test('a sealed run is checked and undone like any other', { timeout: 120_000 }, async () => {
  const { codec } = temporaryCodec(400, true);
  const broker = await createTestBroker({ timeout: '60s', history: true, codec });
  onTestFinished(broker.close);
  const { client } = broker;
  const secret = { customerId: 17, iban: IBAN };
  const undone: unknown[] = [];
  const version = (sleep: string) => async (_job: Job, ctx: DurableContext) => {
    const outcomes = await ctx.callAll('all', 'echo', [(await ctx.receive('pay')).data], {
      undo: (result, { input }) => undone.push(result, input),
    });
    await ctx.step('hold', () => outcomes, { undo: (held) => undone.push(...held) });
    await ctx.sleep(sleep, '30d');
  };
  const running = broker
    .worker()
    .task('order', version('month'))
    .task('echo', ({ variables }) => ({ iban: variables['iban'] }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const { key } = await client.runs.send({ job: 'order', id: 'a' }, 'pay', secret, { orEnqueue: secret });
  await broker.untilIdle();
  expect(JSON.stringify(await client.runs.journal(key))).not.toContain(IBAN);
  expect(await checkReplay(client, 'order', version('month'), { codec })).toEqual({ checked: 1, departures: [] });
  expect((await checkReplay(client, 'order', version('year'), { codec })).departures[0]?.problem).toMatch(/'month'/);
  await client.runs.cancel(key);
  await expect(client.result(key)).rejects.toMatchObject({ code: 'ABORTED' });
  expect(undone).toEqual([{ status: 'fulfilled', value: { iban: IBAN } }, { iban: IBAN }, secret]);
});

test('sealed names repeat in an old journal, and their steps are undone', { timeout: 120_000 }, async () => {
  const { codec } = temporaryCodec(400, true);
  const broker = await createTestBroker({ timeout: '60s', codec });
  onTestFinished(broker.close);
  const { client } = broker;
  const first = { kind: 'sleep', name: 'begin', occurrence: 1, durationMs: 0 } as const;
  const key = await beginOldJournal(client, 'order', { customerId: 17, iban: IBAN }, [first]);
  const effects: string[] = [];
  const effect = (id: string): number => effects.push(id.slice(id.indexOf(':') + 1).replace(IBAN, 'IBAN'));
  const running = broker
    .worker()
    .task('order', async (_job, ctx) => {
      await ctx.sleep('begin', 0);
      for (let month = 0; month < 12; month++) {
        await ctx.step(`hold ${IBAN}`, ({ id }) => effect(id), { undo: (_, { id }) => effect(id) });
        await ctx.sleep('month', '30d');
      }
    })
    .run();
  onTestFinished(async () => void (await running.drain()));
  await broker.advance('31d');
  const journal = await client.runs.journal(key);
  expect([Boolean(journal.edition), JSON.stringify(journal).includes(IBAN)]).toEqual([false, false]);
  await client.runs.cancel(key);
  await expect(client.result(key)).rejects.toMatchObject({ code: 'ABORTED' });
  expect(effects).toEqual(['hold IBAN:1', 'hold IBAN:2', 'hold IBAN:2:undo', 'hold IBAN:1:undo']);
});
