/** Bad jobs and outages, in virtual time. The memory gateway offers retries first and counts no attempts, like Zeebe. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { NonRetryable } from '../job/errors.ts';
import type { WorkerOptions } from '../options.ts';
import { silentLogger } from '../telemetry/log.ts';
import { runHandler } from '../testing/run-handler.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { type CircuitBreakerOptions, circuitBreaker } from './circuit-breaker.ts';
import { rateLimit } from './rate-limit.ts';

const MINUTE_MS = 60_000;

function setUp(options: WorkerOptions, workers = 1) {
  const { timing, gateway, declare } = setUpWorker({ push: true, jobStream: true }, { max: 4, ...options });
  const seen = { isDown: false, calls: 0, good: 0, opened: 0 };
  const onChange = (state: string) => void (seen.opened += Number(state === 'open'));
  for (let count = 0; count < workers; count += 1) {
    const running = declare()
      .task<{ kind: string }>('work', { use: [circuitBreaker({ onChange })], retry: { backoff: '20s' } }, ({ variables }) => {
        seen.calls += 1;
        if (variables.kind === 'permanent') throw new NonRetryable('failed');
        if (variables.kind === 'bad' || seen.isDown) throw new Error('failed');
        seen.good += 1;
      })
      .run();
    onTestFinished(async () => void (await closed(running.drain(), timing)));
  }
  const add = (jobs: number, kind: string, job = {}) => {
    for (let count = 0; count < jobs; count += 1) gateway.add('work', { retries: 5, variablesJson: JSON.stringify({ kind }), ...job });
  };
  const exhausted = () => gateway.commands.filter(({ command }) => command.kind === 'fail' && command.retries === 0).length;
  return { timing, seen, add, exhausted };
}

describe.each(['job-stream', 'poll', 'push'] as const)('with the source %s', (source) => {
  test.each([1, 5, 10, 100])('good jobs run behind %i bad ones, which end after their attempts', async (bad) => {
    const { timing, seen, add, exhausted } = setUp({ source });
    add(bad, 'bad');
    await timing.advance(5_000);
    add(20, 'good');
    await timing.advance(bad === 100 ? 100_000 : 30_000);
    expect(seen.good).toBe(20);
    await timing.advance(2 * MINUTE_MS);
    expect([exhausted(), seen.calls]).toEqual([bad, 20 + 5 * bad]);
  });

  test.each([10, 60])('an outage with %i jobs costs one attempt for each trial, and no job', async (jobs) => {
    const { timing, seen, add, exhausted } = setUp({ source });
    seen.isDown = true;
    add(jobs, 'good');
    await timing.advance(10 * MINUTE_MS);
    expect(seen.calls).toBeLessThanOrEqual(14 + 20);
    seen.isDown = false;
    await timing.advance(2 * MINUTE_MS);
    expect([seen.good, exhausted()]).toEqual([jobs, 0]);
  });
});

test('a worker that takes few jobs a second gets past bad jobs', async () => {
  const { timing, seen, add } = setUp({ use: [rateLimit('5/s')] });
  add(60, 'bad');
  add(20, 'good');
  await timing.advance(7 * MINUTE_MS);
  expect(seen.good).toBe(20);
});

test('several workers get past bad jobs', async () => {
  const { timing, seen, add } = setUp({}, 3);
  add(100, 'bad');
  add(20, 'good');
  await timing.advance(100_000);
  expect(seen.good).toBe(20);
});

test('retries that outnumber the good jobs do not open it, and an outage among them does', async () => {
  const { timing, seen, add } = setUp({});
  for (let round = 0; round < 30; round += 1) {
    add(1, 'bad', { retries: 100 });
    add(9, 'good');
    await timing.advance(30_000);
  }
  expect(seen).toMatchObject({ good: 270, opened: 0 });
  expect(seen.calls).toBeGreaterThan(3 * seen.good);
  seen.isDown = true;
  add(10, 'good');
  await timing.advance(1_000);
  seen.isDown = false;
  await timing.advance(MINUTE_MS);
  expect(seen).toMatchObject({ good: 280, opened: 1 });
});

test.each([
  ['permanent failures', 'permanent', {}],
  ['permanent failures of jobs with one attempt', 'permanent', { retries: 1 }],
  ['jobs that first failed at another worker', 'bad', { headersJson: '{"millrace:attempt":"2"}' }],
])('%s do not open it', async (_, kind, job) => {
  const { timing, seen, add, exhausted } = setUp({});
  add(30, kind, job);
  await timing.advance(2 * MINUTE_MS);
  expect([seen.opened, exhausted()]).toEqual([0, 30]);
});

/** The first failure opens the circuit for 10 s. A job takes `ms`, or for ever without it. */
function setUpTrials(options: CircuitBreakerOptions = {}) {
  const errors: unknown[] = [];
  const log = { ...silentLogger, error: (_: string, fields?: object) => void errors.push(fields) };
  const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { max: 8, log });
  const begun: string[] = [];
  const use = [circuitBreaker({ volume: 1, openFor: '10s', ...options })];
  const running = declare()
    .task<{ name: string; ms?: number }>('work', { use, maxLifetime: '2m' }, ({ variables: { name, ms } }) => {
      if (name === 'bad') throw new Error('down');
      begun.push(name);
      return new Promise<void>((resolve) => ms !== undefined && timing.after(ms, resolve));
    })
    .run();
  onTestFinished(async () => void (await closed(running.drain(), timing)));
  const add = async (name: string, ms?: number) => {
    gateway.add('work', { retries: 1, variablesJson: JSON.stringify({ name, ms }) });
    await timing.advance(100);
  };
  const completed = () => gateway.commands.filter(({ command }) => command.kind === 'complete').length;
  return { timing, add, begun, errors, completed };
}

test('the end of a job from before the outage starts no second trial', async () => {
  const { timing, add, begun } = setUpTrials();
  await add('old', 15_000);
  await add('bad');
  await add('trial', 20_000);
  await add('next', 20_000);
  await timing.advance(25_000);
  expect(begun).toEqual(['old', 'trial']);
  await timing.advance(10_000);
  expect(begun).toEqual(['old', 'trial', 'next']);
});

test('a trial that hangs closes the circuit after ten times openFor', async () => {
  const states: string[] = [];
  const { timing, add, completed } = setUpTrials({ onChange: (state) => states.push(state) });
  await add('bad');
  await add('trial');
  await add('next', 0);
  await timing.advance(105_000);
  expect(completed()).toBe(0);
  await timing.advance(10_000);
  expect([completed(), states]).toEqual([1, ['open', 'half-open', 'closed']]);
});

test('another job is tried when the trial is abandoned', async () => {
  const { timing, add, completed } = setUpTrials({ openFor: '40s' });
  await add('bad');
  await add('trial');
  await add('next', 0);
  await timing.advance(MINUTE_MS);
  expect(completed()).toBe(0);
  await timing.advance(4 * MINUTE_MS);
  expect(completed()).toBe(1);
});

test.each([
  ['throws', () => void JSON.parse('{')],
  ['rejects', () => Promise.reject(new Error('the pager is down')) as never],
])('an onChange that %s is logged, and the circuit goes on', async (_, onChange) => {
  const { timing, add, errors, completed } = setUpTrials({ onChange });
  await add('bad');
  await add('trial', 0);
  await add('next', 0);
  await timing.advance(15_000);
  expect(completed()).toBe(2);
  expect(errors.filter((fields) => JSON.stringify(fields).includes('worker-on-change'))).toHaveLength(3);
});

test('each call of runHandler is a job of its own', async () => {
  const use = [circuitBreaker({ volume: 2 })];
  const run = async () => (await runHandler(() => Promise.reject(new Error('down')), {}, { use })).kind;
  expect([await run(), await run(), await run()]).toEqual(['fail', 'fail', 'giveBack']);
});

test.each([
  [new Error('down'), ['open']],
  [new NonRetryable('no such customer'), []],
])('a failure that only the journal makes permanent counts: %s', async (error, expected) => {
  const states: string[] = [];
  const use = [circuitBreaker({ volume: 1, onChange: (state) => states.push(state) })];
  const end = await runHandler(
    async (_job, ctx) => {
      try {
        await ctx.step('charge', () => Promise.reject(error));
      } finally {
        await ctx.step('release', () => 1);
      }
    },
    {},
    { use },
  );
  expect([end, states]).toMatchObject([{ kind: 'fail', retries: 0 }, expected]);
});
