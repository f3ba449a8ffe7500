/** The mailbox, restarts, undo, fan-outs and `checkReplay` together, on a real broker with three partitions. */
import { defineJob } from '@millrace/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { NonRetryable } from '../job/errors.ts';
import type { Job } from '../job/job.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createTestBroker, type TestBroker } from '../testing/broker/test-broker.ts';
import { checkReplay } from '../testing/check-replay.ts';
import type { StepFailed } from './step-failed.ts';
import type { Branches, DurableContext } from './steps.ts';

const timeout = 120_000;
let broker: TestBroker;

beforeAll(async () => {
  broker = await createTestBroker({ partitions: 3, history: true, timeout: '60s' });
}, timeout);
afterAll(() => broker.close());

function serve<V>(type: string, handler: (job: Job<V>, ctx: DurableContext & Branches) => Promise<object | void>) {
  const running = broker.worker({ log: silentLogger }).task<V>(type, handler).run();
  onTestFinished(async () => void (await running.drain()));
}

const stateOf = (key: string) => expect.poll(async () => (await broker.client.runs.get(key))?.state, { timeout });

test('a run gets each message once and in order, over restarts and lost races', { timeout }, async () => {
  serve<{ seen: number[] }>('account', async ({ variables: { seen } }, ctx) => {
    const { value: mail } = await ctx.race({ mail: ctx.receive<{ n: number }>(['add', 'close']), day: ctx.sleep('day', '1d') });
    if (!mail) await ctx.sleep('night', '1d');
    return mail && mail.name === 'close' ? { seen } : ctx.restart({ seen: [...seen, mail ? mail.data.n : 0] });
  });
  const send = (name: string, n = 0) => broker.client.runs.send({ job: 'account', id: 'a' }, name, { n }, { orEnqueue: { seen: [] } });
  const [first, second] = [await send('add', 1), await send('add', 2)];
  await broker.advance('1d');
  await send('add', 3);
  await send('close');
  await broker.advance('1d');
  expect([first.enqueued, second, await broker.client.result(first.key)]).toEqual([
    true,
    { key: first.key, enqueued: false },
    { seen: [1, 2, 0, 3] },
  ]);
});

test('a cancellation undoes a step that was in flight, and begins no other', { timeout }, async () => {
  const effects: string[] = [];
  serve('order', async (job, ctx) => {
    const hold = () => broker.client.runs.cancel(job.processInstanceKey).then(() => 'held');
    await ctx.step('hold', hold, { undo: (result) => effects.push(`undo ${result}`) });
    await ctx.step('ship', () => effects.push('ship'));
  });
  const { key } = await broker.client.enqueue('order');
  await expect(broker.client.result(key)).rejects.toMatchObject({ code: 'ABORTED' });
  expect(effects).toEqual(['undo held']);
});

test('a child that fails or times out undoes its steps, and its parent goes on', { timeout }, async () => {
  const undone: number[] = [];
  serve<{ n: number }>('child', async ({ variables: { n } }, ctx) => {
    await ctx.step('hold', () => n, { undo: (hold) => undone.push(hold) });
    if (n === 2) throw new NonRetryable('two');
    if (n === 4) await ctx.sleep('slow', '30d');
    return { n };
  });
  serve('parent', async (_job, ctx) => {
    const all = await ctx.callAll('all', 'child', [{ n: 1 }, { n: 2 }, { n: 3 }], { concurrency: 2 });
    const late = await ctx.call('late', { job: 'child' }, { n: 4 }, { delay: '1m', timeout: '1h' }).catch(({ type }: StepFailed) => type);
    return { all: all.map((one) => (one.status === 'fulfilled' ? one.value['n'] : one.status)), late };
  });
  const { key } = await broker.client.enqueue('parent');
  await broker.advance('1h');
  expect([await broker.client.result(key), undone]).toEqual([{ all: [1, 'rejected', 3], late: 'TimeoutError' }, [2, 4]]);
});

test('checkReplay names the run that a deployment stops, and that run goes on with a patch', { timeout }, async () => {
  const job = defineJob<{ early: boolean }>('bill', { onExhausted: 'fail' });
  const effects: string[] = [];
  const version =
    (fee: string) =>
    async ({ variables, run }: Job<{ early: boolean }>, ctx: DurableContext) => {
      if (variables.early) await ctx.receive('begin');
      await ctx.step('charge', () => effects.push('charge'), { key: run?.id, undo: () => effects.push('refund') });
      if (fee === 'added' || (fee === 'patched' && (await ctx.patched('fee')))) await ctx.step('fee', () => effects.push('fee'));
      await ctx.sleep('month', '30d');
    };
  let deployed = 'none';
  serve<{ early: boolean }>('bill', (given, ctx) => version(deployed)(given, ctx));
  await broker.client.enqueue(job, { early: true });
  const { key } = await broker.client.enqueue(job, { early: false }, { id: 'late' });
  await broker.untilIdle();
  const departures = [{ key, id: 'late', problem: expect.stringMatching(/the sleep 'month'/) }];
  expect(await checkReplay(broker.client, job, version('added'))).toEqual({ checked: 2, departures });
  for (const fee of ['none', 'patched'])
    expect(await checkReplay(broker.client, job, version(fee))).toEqual({ checked: 2, departures: [] });
  const { departures: removals } = await checkReplay(broker.client, job, () => {});
  expect(removals.map(({ problem }) => /the (step|wait) '[^']*'/.exec(problem)?.[0]).sort()).toEqual([
    "the step 'charge[late]'",
    "the wait 'receive:begin'",
  ]);
  deployed = 'added';
  await broker.advance('30d');
  expect(await broker.client.runs.get(key)).toMatchObject({ waitingFor: 'no fitting worker', hasIncident: false });
  deployed = 'patched';
  await broker.advance('1m');
  await stateOf(key).toBe('completed');
  expect(effects).toEqual(['charge']);
});
