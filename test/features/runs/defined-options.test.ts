/** A run that is enqueued by name takes the options that it lacks from the definition of the worker that fails it. */
import { defineJob, type EnqueueOptions, type JobDefaults } from '@millrace/client';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { withoutHints } from '../../../broker/src/core/protocol/hints.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import { jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { processInstanceCreation } from '../../../broker/src/core/protocol/values/process-instance.ts';

async function start(defaults: JobDefaults, isInStep = false) {
  const broker = await createTestBroker({ history: true });
  onTestFinished(() => broker.close());
  const calls = { count: 0 };
  const pay = (): void => {
    calls.count++;
    throw new Error('no answer');
  };
  const serve = (): void => {
    const running = broker
      .worker()
      .task(defineJob('pay-out', defaults), (_job, ctx) => (isInStep ? ctx.step('pay', pay) : pay()))
      .task<Pick<JobDefaults, 'onExhausted'>>('caller', ({ variables }, ctx) => ctx.call('pay', { job: 'pay-out' }, {}, variables))
      .run();
    onTestFinished(async () => void (await running.drain()));
  };
  return { broker, client: broker.client, calls, serve };
}

const QUICK = { from: '10ms', to: '10ms' } as const;

test.each<[JobDefaults, EnqueueOptions, number, object]>([
  [{ attempts: 1 }, {}, 1, { state: 'failed', hasIncident: false }],
  [{ attempts: 22, backoff: QUICK, onExhausted: 'incident' }, {}, 22, { state: 'failed', hasIncident: true }],
  [{ attempts: 1, onExhausted: 'incident' }, { attempts: 2, onExhausted: 'fail' }, 2, { state: 'failed', hasIncident: false }],
  [{ backoff: QUICK }, { backoff: { from: '1h' } }, 1, { state: 'retrying' }],
  [{ backoff: { from: '2h' } }, {}, 1, { state: 'retrying' }],
  [{ attempts: 9, backoff: { to: '10ms' } }, {}, 9, { state: 'failed' }],
])('the definition %j and the options %j give %i attempts, to a handler and to a step', async (defaults, options, count, end) => {
  for (const isInStep of [false, true]) {
    const { broker, client, calls, serve } = await start(defaults, isInStep);
    serve();
    const run = await client.enqueue('pay-out', {}, options);
    await broker.advance('1m');
    expect([calls.count, await client.runs.get(run)]).toMatchObject([count, end]);
  }
});

test('it also applies to a call by name, and to the retries of a canceled and of a failed run', async () => {
  const { broker, client, calls, serve } = await start({ attempts: 2 });
  const run = await client.enqueue('pay-out');
  await client.runs.cancel(run);
  serve();
  const counts: number[] = [];
  for (const act of [
    () => client.runs.retry(run, { ifState: 'canceled' }),
    () => client.runs.retry(run),
    () => client.enqueue('caller', {}, { attempts: 1 }),
  ]) {
    await act();
    await broker.advance('1m');
    counts.push(calls.count);
  }
  expect(counts).toEqual([2, 4, 6]);
});

test('it applies to the runs of a schedule, unless that has its own options', async () => {
  const { broker, client, calls, serve } = await start({ attempts: 2, onExhausted: 'incident' });
  serve();
  const seen: unknown[] = [];
  for (const options of [{}, { attempts: 3, onExhausted: 'fail' } as const]) {
    await client.schedules.set({ id: 's', job: 'pay-out', cron: '0 0 29 2 *', ...options });
    await client.schedules.run('s');
    await broker.advance('1m');
    const last = (await client.schedules.get('s'))?.lastRun;
    seen.push([calls.count, last?.state === 'incident' && (last.endedAsFailed ? 'fail' : 'incident')].join());
  }
  expect(seen).toEqual(['2,incident', '5,fail']);
});

test.each([
  [undefined, true],
  ['fail', false],
] as const)('a call whose onExhausted is %s leaves the child an incident: %s', async (onExhausted, hasIncident) => {
  const { broker, client, serve } = await start({ attempts: 1, onExhausted: 'incident' });
  serve();
  await client.enqueue('caller', { onExhausted });
  await broker.advance('1s');
  expect(await Array.fromAsync(client.runs.list({ job: 'pay-out' }))).toMatchObject([{ state: 'failed', hasIncident }]);
});

test('below their feature level, a command loses its hints and keeps the rest', () => {
  const commandWith = (unsetOptions: number, inputDigest: string) => {
    const value = processInstanceCreation.codec.complete({ enqueued: jobOptions.complete({ attempts: 3, unsetOptions }), inputDigest });
    return { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'ENQUEUE', key: -1, value } as const;
  };
  const command = commandWith(6, 'a:b');
  expect(LEVELS.above(5, command)).toBeDefined();
  expect(withoutHints(command)).toEqual(commandWith(0, ''));
});
