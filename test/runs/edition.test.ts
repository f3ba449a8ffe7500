/** The edition sets the defaults at every entrance, and an explicit option wins. */
import { createClient, defineJob } from '@millrace/client';
import { outbox } from '@millrace/outbox';
import { worker } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { deliver } from '../../packages/outbox/src/deliver.ts';

const bad = defineJob('bad', { attempts: 1 });
const watched = defineJob('bad', { attempts: 1, onExhausted: 'incident' });

async function start(edition?: 2027) {
  const broker = await createTestBroker({ edition, history: true });
  const running = broker
    .worker()
    .task('bad', () => Promise.reject(new Error('declined')))
    .run();
  onTestFinished(async () => {
    await running.drain();
    await broker.close();
  });
  const endOf = async (key: string | undefined) => {
    await broker.untilIdle();
    const run = await broker.client.runs.get(key!);
    return (await broker.history(key!)).incidents.length > 0 ? 'incident' : run?.state;
  };
  const onlyRunOf = async (tag: string) => {
    await broker.untilIdle();
    for await (const run of broker.client.runs.list({ tags: [tag] })) return run.key;
    return undefined;
  };
  return { broker, client: broker.client, endOf, onlyRunOf };
}

test.each([
  [2027, 'failed'],
  [undefined, 'incident'],
] as const)('with the edition %s, the last attempt leads to: %s', async (edition, end) => {
  const { client, endOf } = await start(edition);
  await client.schedules.set({ id: 'nightly', job: bad, every: '1d' });
  const runs = [
    await client.enqueue(bad),
    await client.with({ deadline: '1m' }).enqueue('bad', {}, { attempts: 1 }),
    ...((await client.enqueueAll([{ job: bad }, { job: bad }])) as unknown as { key: string }[]),
    await client.runs.send({ job: bad, id: 'a' }, 'hello', {}, { orEnqueue: {} }),
    await client.schedules.run('nightly'),
  ];
  for (const { key } of runs) expect(await endOf(key)).toBe(end);
  for (const { key } of [await client.enqueue(watched), await client.enqueue(bad, {}, { onExhausted: 'incident' })])
    expect(await endOf(key)).toBe('incident');
});

test.each([
  [2027, { jobType: 'report' }, 'skip', 1],
  [2027, { queue: 'reports' }, 'skip', 1],
  [2027, { queue: 'reports' }, 'queue', 3],
  [2027, { jobType: 'report' }, 'allow', 3],
  [undefined, { jobType: 'report' }, 'skip', 0],
  [undefined, { queue: 'reports' }, 'allow', 0],
] as const)(
  'with the edition %s, three times in a suspension of %j with the overlap %s give %i runs',
  async (edition, what, overlap, runs) => {
    const { broker, client } = await start(edition);
    let handled = 0;
    const running = broker
      .worker()
      .task('report', () => void handled++)
      .run();
    onTestFinished(() => running.drain().then(() => {}));
    await client.schedules.set({ id: 'daily', job: 'report', queue: 'reports', every: '1d', overlap });
    await client.suspend(what);
    await broker.advance('3d');
    expect(handled).toBe(0);
    await client.resume(what);
    await broker.untilIdle();
    await expect.poll(() => handled).toBe(runs);
    await broker.advance('1d');
    expect(handled).toBe(runs + 1);
  },
);

test('a schedule of a process gets no options of a job', async () => {
  const { client } = await start(2027);
  const { processes } = await client.deploy('test/models/user-task-native.bpmn');
  expect(await client.schedules.set({ id: 'p', process: processes[0]!.processId, every: '1d' })).not.toHaveProperty('onExhausted');
});

test("a worker's edition decides the options of the jobs that it starts, and makes its steps strict", async () => {
  const { broker, client, endOf, onlyRunOf } = await start();
  const running = broker
    .worker({ edition: 2027 })
    .task('parent', async (_, ctx) => {
      await ctx.enqueue('apart', bad, {}, { tags: ['apart'] });
      await ctx.enqueue('watched', watched, {}, { tags: ['watched'] });
      return ctx.call('child', bad, {}).catch((error: { type: string }) => ({ type: error.type }));
    })
    .run();
  onTestFinished(() => running.drain().then(() => {}));
  expect(await client.result((await client.enqueue('parent')).key)).toEqual({ type: 'Failed' });
  expect([await endOf(await onlyRunOf('apart')), await endOf(await onlyRunOf('watched'))]).toEqual(['failed', 'incident']);

  const own = createClient({ address: broker.address, edition: 2027 });
  onTestFinished(() => own.close());
  const cases = [
    { edition: 2027 },
    { client: own },
    { connect: { env: { MILLRACE_EDITION: '2027' } } },
    { client: own, steps: 'warn' },
    {},
  ];
  const ends = [];
  for (const options of cases) {
    const looping = broker
      .worker(options as object)
      .task('loop', async (_, ctx) => {
        for (const item of [1, 2]) await ctx.step('same', () => item);
      })
      .run();
    ends.push(await endOf((await client.enqueue('loop')).key));
    await looping.drain();
  }
  expect(ends).toEqual(['incident', 'incident', 'incident', 'completed', 'completed']);
});

test("the writer's edition decides an outbox row, and the relay's does not", async () => {
  const { client, endOf, onlyRunOf } = await start(2027);
  for (const [edition, job, tag, end] of [
    [2027, bad, 'new', 'failed'],
    [2027, watched, 'explicit', 'incident'],
    [undefined, bad, 'old', 'incident'],
  ] as const) {
    let options = '';
    const query = async (_sql: string, values?: unknown[]) => {
      options = values?.[4] as string;
      return { rows: [] };
    };
    const id = await outbox({ query }, { edition, requireTransaction: false }).enqueue(job, {}, { tags: [tag] });
    await deliver(
      client,
      { id, kind: 'job', name: 'bad', variables: '{}', options, age_ms: 0, unsure_ms: null, tries: 1 },
      Date.now() + 60_000,
    );
    expect(await endOf(await onlyRunOf(tag))).toBe(end);
  }
});

test('an unknown edition is refused where it was set', () => {
  expect(() => createClient({ env: { MILLRACE_EDITION: '2030' } })).toThrow('Expected MILLRACE_EDITION to be 2027, but got "2030"');
  expect(() => worker({ edition: 2026 as never })).toThrow('Expected edition to be 2027, but got 2026');
});
