/** Workers with several job types at a real broker, whose pool they use; and what else needs the real engine. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { JobContext } from '../job/context.ts';
import { BpmnError, NonRetryable, Retryable } from '../job/errors.ts';
import type { RunningWorker } from '../lifecycle/running-worker.ts';
import type { WorkerOptions } from '../options.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createTestBroker, type TestBroker } from '../testing/broker/test-broker.ts';
import { worker } from '../worker.ts';

const content = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
    <process id="one" isExecutable="true"><startEvent id="start" /><sequenceFlow id="flow" sourceRef="start" targetRef="task" />
    <serviceTask id="task"><extensionElements><z:taskDefinition type="=type" /></extensionElements></serviceTask></process></definitions>`;

let testBroker: TestBroker;
beforeAll(async () => {
  testBroker = await createTestBroker({ partitions: 2 });
  await testBroker.client.deploy({ name: 'one.bpmn', content });
}, 120_000);
afterAll(() => testBroker.close());

const declare = (options: WorkerOptions) => worker({ address: testBroker.address, log: silentLogger, ...options });
const runOne = (type: string) => testBroker.client.createInstance({ processId: 'one', variables: { type }, awaitResult: true });
const nothing = () => {};

function drainedAfterwards(running: RunningWorker): RunningWorker {
  onTestFinished(async () => void (await running.drain()));
  return running;
}

/** A handler that ends when `count` jobs have begun. */
function meeting(count: number) {
  const waiting: (() => void)[] = [];
  return () =>
    new Promise<void>((resolve) => {
      if (waiting.push(resolve) >= count) for (const end of waiting) end();
    });
}

test('one type gets all slots although others are idle, also after a pause of all', async () => {
  const running = drainedAfterwards(
    declare({ max: 6 }).task('idle-1', nothing).task('idle-2', nothing).task('a', meeting(6)).task('b', meeting(6)).run(),
  );
  await Promise.all(Array.from({ length: 6 }, () => runOne('a')));
  running.pause();
  await expect.poll(() => running.metrics().requested).toBe(0);
  running.resume();
  await Promise.all(Array.from({ length: 6 }, () => runOne('b')));
  await expect.poll(() => running.metrics()).toMatchObject({ held: 0, requested: 6, types: { a: { surplus: 0 }, b: { surplus: 0 } } });
});

test('the max of a type and weights hold in the pool', async () => {
  const now = { narrow: 0, credits: 0 };
  const most = { ...now };
  const count = (narrow: number, credits: number) => async () => {
    most.narrow = Math.max(most.narrow, (now.narrow += narrow));
    most.credits = Math.max(most.credits, (now.credits += credits));
    await new Promise((resolve) => setTimeout(resolve, 5));
    now.narrow -= narrow;
    now.credits -= credits;
  };
  const running = drainedAfterwards(
    declare({ max: 4 }).task('narrow', { max: 1 }, count(1, 1)).task('heavy', { weight: 3 }, count(0, 3)).run(),
  );
  await Promise.all(Array.from({ length: 16 }, (_, index) => runOne(index % 4 < 2 ? 'narrow' : 'heavy')));
  expect(most.narrow).toBe(1);
  expect(most.credits).toBeLessThanOrEqual(4);
  expect(running.metrics().types).toMatchObject({ narrow: { surplus: 0 }, heavy: { surplus: 0 } });
});

test('a worker with one type gets its next job activated in the commit of its outcome, and sends no credit for it', async () => {
  const single = await createTestBroker();
  onTestFinished(() => single.close());
  await single.client.deploy({ name: 'one.bpmn', content });
  for (let count = 0; count < 10; count++) await single.client.createInstance({ processId: 'one', variables: { type: 'lone' } });
  const stream = await single.client.openJobStream();
  const { pool } = await stream.subscribe({ type: 'none', lease: '1m', pool: {}, onJobs: nothing });
  await stream.end();
  const addCredits = vi.spyOn(Object.getPrototypeOf(pool) as NonNullable<typeof pool>, 'addCredits');
  onTestFinished(() => addCredits.mockRestore());
  const running = drainedAfterwards(worker({ address: single.address, log: silentLogger, max: 1 }).task('lone', nothing).run());
  await expect.poll(() => running.metrics().types['lone']?.settled.completed, { timeout: 30_000 }).toBe(10);
  // Events follow in the next batch, so two commands without one between them were committed together.
  const intents = (await single.records()).map(({ intent }) => intent);
  expect(intents.join(' ')).toContain(' COMPLETE ACTIVATE ');
  expect(addCredits.mock.calls).toEqual([[1]]);
  expect(running.metrics().types['lone']?.surplus).toBe(0);
});

test('a pool refuses a share that is no share, and returns unused credits', async () => {
  const stream = await testBroker.client.openJobStream();
  const request = { type: 'none', lease: '1m', onJobs: nothing } as const;
  await expect(stream.subscribe({ ...request, pool: { share: -1 } })).rejects.toThrow('pool.share');
  expect((await stream.subscribe(request)).pool).toBeUndefined();
  const { pool } = await stream.subscribe({ ...request, pool: {} });
  pool?.addCredits(3);
  expect(await pool?.takeCredits(5)).toBe(3);
  await stream.end();
});

test('the next attempt finds the last checkpoint', async () => {
  const found: unknown[] = [];
  const builder = declare({}).task('long', ({ variables }, ctx) => {
    if (found.push(variables['page']) > 1) return;
    for (let page = 1; page <= 20; page++) ctx.progress({ page });
    throw new Retryable('again', { backoff: 0 });
  });
  drainedAfterwards(builder.run());
  await runOne('long');
  expect(found).toEqual([undefined, 20]);
});

test('the incident of an uncaught error is at the element that threw it', async () => {
  drainedAfterwards(
    declare({})
      .task('throws', () => Promise.reject(new BpmnError('NOSTOCK')))
      .run(),
  );
  const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'one', variables: { type: 'throws' } });
  await expect(testBroker.expectInstance(processInstanceKey).toHaveIncident({ elementId: 'task' })).resolves.not.toThrow();
});

const lostVariables = { order: { tags: new Set(['a']) } };
const placesOfVariables: Readonly<Record<string, (ctx: JobContext) => object | Promise<object> | void>> = {
  result: () => lostVariables,
  checkpoint: (ctx) => ctx.progress(lostVariables),
  error: () => Promise.reject(new BpmnError('LATE', 'too late', { variables: lostVariables })),
  failure: () => Promise.reject(new NonRetryable('broken', { variables: lostVariables })),
};

test.for(
  Object.entries(placesOfVariables).flatMap(([place, handler]) =>
    (['job-stream', 'poll'] as const).map((source) => ({ place, handler, source })),
  ),
)(
  'a Set in a $place causes one incident that names it, with the source $source',
  { timeout: 120_000 },
  async ({ place, handler, source }) => {
    const type = `${place}-${source}`;
    let runs = 0;
    const running = testBroker
      .worker({ source, log: silentLogger })
      .task(type, (_job, ctx) => {
        runs += 1;
        return handler(ctx) ?? {};
      })
      .run();
    onTestFinished(async () => void (await running.drain()));
    const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'one', variables: { type } });
    const incidents = async () => (await testBroker.history(processInstanceKey)).incidents;
    await expect
      .poll(incidents, { timeout: 90_000 })
      .toMatchObject([{ message: expect.stringContaining("'order.tags' is a Set: use [...set]") }]);
    expect(runs).toBe(1);
  },
);
