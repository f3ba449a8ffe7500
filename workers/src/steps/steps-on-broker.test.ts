/** Durable steps on a real broker: its clock, its messages and calls, and a worker that is killed in the middle of a step. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { createClient, defineJob, type Interceptor } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { straightProcess } from '../../../test/bench/load/straight-process.ts';
import { BpmnError } from '../job/errors.ts';
import { createTestBroker } from '../testing/broker/test-broker.ts';
import { worker } from '../worker.ts';
import { StepFailed } from './step-failed.ts';

// The first test loads the broker.
const timeout = 180_000;

async function begin() {
  const broker = await createTestBroker({ partitions: 2, timeout: '30s' });
  onTestFinished(broker.close);
  await broker.client.deploy({ name: 'main.bpmn', content: String(straightProcess('main', [{ task: 'onboard' }])) });
  const create = async () => (await broker.client.createInstance({ processId: 'main' })).processInstanceKey;
  return { broker, create };
}

test('a task of a diagram takes an early message, calls jobs, and sleeps for 14 days', { timeout }, async () => {
  const { broker, create } = await begin();
  const ran: string[] = [];
  const running = broker
    .worker()
    .task('onboard', async (_job, ctx) => {
      const at = await ctx.step('create', () => ran.push('create') && new Date(0));
      const paid = await ctx.waitFor('paid', { correlationKey: 'a', timeout: '3d' });
      const late = await ctx.waitFor('late', { correlationKey: 'a', timeout: '3d' });
      const sent = await ctx.call('remind', defineJob('mail', { attempts: 7 }), { to: 'ada' });
      const refused = await ctx.call('refused', { job: 'mail' }).catch((error: BpmnError) => error.code);
      const failed = await ctx
        .step('charge', () => Promise.reject(new Error(`try ${ran.push('charge')}`)), { attempts: 2 })
        .catch(StepFailed.is);
      await ctx.sleep('grace', '14d');
      return { at, paid, late, sent, refused, failed, attempt: ctx.attempt };
    })
    .task('mail', ({ variables: { to }, retries }) => (to ? { id: `to ${String(to)}`, retries } : Promise.reject(new BpmnError('NOBODY'))))
    .run();
  onTestFinished(async () => void (await running.drain()));
  await broker.client.publishMessage({ name: 'paid', correlationKey: 'a', timeToLive: '1h', variables: { total: 12 } });
  const key = await create();
  await broker.advance('17 days');
  expect([(await broker.history(key)).variables, running.metrics().held]).toEqual([{}, 0]);
  await broker.advance('1s');
  await broker.expectInstance(key).toHaveCompleted();
  const expected = {
    at: new Date(0).toJSON(),
    paid: { total: 12 },
    sent: { id: 'to ada', retries: 7 },
    refused: 'NOBODY',
    failed: true,
    attempt: 1,
  };
  expect([(await broker.history(key)).variables, ran]).toEqual([expected, ['create', 'charge', 'charge']]);
});

test('a wait gets the message without a time to live that a later step publishes', { timeout }, async () => {
  const { broker } = await begin();
  const running = broker
    .worker()
    .task('ask', async ({ variables: { n } }, ctx) => {
      const reply = ctx.waitFor('reply', { correlationKey: String(n), timeout: '1h' });
      const message = { name: 'reply', correlationKey: String(n), timeToLive: 0, variables: { n } };
      await ctx.step('ask', async () => void (await broker.client.publishMessage(message)));
      return { reply: await reply };
    })
    .run();
  onTestFinished(async () => void (await running.drain()));
  const numbers = [0, 1, 2, 3, 4, 5, 6, 7];
  const runs = await Promise.all(numbers.map((n) => broker.client.enqueue('ask', { n })));
  await broker.advance('2h');
  expect(await Promise.all(runs.map(({ key }) => broker.client.result(key)))).toEqual(numbers.map((n) => ({ reply: { n } })));
});

test('writes travel on the job stream, except for a large one and the first call of a job type', { timeout }, async () => {
  const { broker } = await begin();
  const alone: unknown[] = [];
  const note: Interceptor = (call, next) => {
    if (call.method === 'WriteJournal') alone.push((call.request as { entries: { name: string }[] }).entries[0]?.name);
    return next(call);
  };
  const client = createClient({ address: broker.address, env: {}, interceptors: [note] });
  const running = worker({ client })
    .task('outer', async (_job, ctx) => {
      const small = await ctx.step('small', () => ({ n: 1 }));
      const large = await ctx.step('large', () => 'x'.repeat(600_000));
      await ctx.call('first', { job: 'inner' });
      await ctx.call('second', { job: 'inner' });
      return { small, length: large.length };
    })
    .task('inner', () => ({}))
    .run();
  onTestFinished(() => running.drain().then(() => client.close()));
  expect(await client.result((await client.enqueue('outer')).key)).toEqual({ small: { n: 1 }, length: 600_000 });
  expect([...new Set(alone)]).toEqual(['large', 'first']);
});

test('calls that are made together need not fit into one request', { timeout }, async () => {
  const { broker } = await begin();
  const lengths = [1_200_000, 1, 2, 300_000, 300_001, 300_002, 300_003];
  const ran: number[] = [];
  const running = broker
    .worker()
    .task('outer', async (_job, ctx) => {
      const calls = lengths.map((length) => ctx.call(`part-${length}`, { job: 'measure' }, { text: '€'.repeat(length) }));
      return { results: await Promise.all(calls) };
    })
    .task<{ text: string }>('measure', ({ variables: { text } }) => ({ length: ran.push(text.length) && text.length }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const result = await broker.client.result((await broker.client.enqueue('outer')).key);
  expect([result, ran.length]).toEqual([{ results: lengths.map((length) => ({ length })) }, lengths.length]);
});

test('an error whose message or name is no text fails its step, and its job', { timeout }, async () => {
  const { broker } = await begin();
  const fail = (members: object): Promise<never> => Promise.reject(Object.assign(new Error(), members));
  const running = broker
    .worker()
    .task('caught', (job, ctx) => ctx.step('ask', () => fail(job.variables)).catch(({ type, message }: StepFailed) => ({ type, message })))
    .task('plain', (job) => fail(job.variables))
    .run();
  onTestFinished(async () => void (await running.drain()));
  const resultOf = async (type: string, members: object) =>
    broker.client.result((await broker.client.enqueue(type, members, { attempts: 1 })).key, { timeout: '30s' });
  for (const [members, message] of [
    [{ message: ['too long'] }, '["too long"]'],
    [{ message: 404 }, '404'],
    [{ name: null, code: 7 }, 'Error (code 7)'],
  ] as const) {
    expect(await resultOf('caught', members)).toEqual({ type: 'Error', message });
    await expect(resultOf('plain', members)).rejects.toMatchObject({ details: { failure: message } });
  }
});

const DOOMED_WORKER = `
  import { worker } from '@millrace/worker';
  worker({ address: process.argv[1] })
    .task('onboard', async (_job, ctx) => {
      await ctx.step('confirmed', () => 'by the first');
      await ctx.step('cut off', ({ id }) => new Promise(() => console.log(id)));
    })
    .run();`;

test('after a worker is killed, only its unconfirmed step runs again, with the same idempotency key', { timeout }, async () => {
  const { broker, create } = await begin();
  const options = { cwd: import.meta.dirname, env: {} };
  const doomed = spawn(process.execPath, ['--input-type=module', '-e', DOOMED_WORKER, broker.address], options);
  onTestFinished(() => void doomed.kill('SIGKILL'));
  const key = await create();
  const [firstId] = await once(createInterface(doomed.stdout), 'line');
  doomed.kill('SIGKILL');
  await once(doomed, 'exit');
  const running = broker
    .worker()
    .task('onboard', async (_job, ctx) => ({
      confirmed: await ctx.step('confirmed', () => 'by the second'),
      id: await ctx.step('cut off', ({ id }) => id),
    }))
    .run();
  onTestFinished(async () => void (await running.drain()));
  await broker.advance('61s', { ignore: ['onboard'] });
  await broker.expectInstance(key).toHaveCompleted();
  expect((await broker.history(key)).variables).toEqual({ confirmed: 'by the first', id: firstId });
});
