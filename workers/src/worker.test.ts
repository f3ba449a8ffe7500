/** The whole worker over a gateway in memory and a virtual clock. */
import { Observable, of } from 'rxjs';
import { describe, expect, test } from 'vitest';
import type { SettledJob } from './execution/runner.ts';
import { circuitBreaker } from './interceptors/circuit-breaker.ts';
import { crashBarrier } from './interceptors/crash-barrier.ts';
import { deadLetter } from './interceptors/dead-letter.ts';
import { idempotency } from './interceptors/idempotency.ts';
import { leaseRenewal } from './interceptors/lease-renewal.ts';
import { timeOut } from './interceptors/time-out.ts';
import { tracing } from './interceptors/tracing.ts';
import { validation } from './interceptors/validation.ts';
import { BpmnError, NonRetryable, Retryable } from './job/errors.ts';
import { outcome } from './job/outcome.ts';
import { drainOnSignal } from './lifecycle/sigterm.ts';
import { silentLogger } from './telemetry/log.ts';
import { closed, setUpWorker } from './testing/worker-setup.ts';

const never = () => new Promise<never>(() => {});

describe('outcomes', () => {
  test('returned variables complete, thrown errors choose', async () => {
    const { timing, gateway, declare } = setUpWorker();
    const running = declare()
      .task<{ readonly case: string }>('work', ({ variables }) => {
        switch (variables.case) {
          case 'value':
            return { done: true };
          case 'promise':
            return Promise.resolve({ later: 1n });
          case 'observable':
            return of({ n: 1 }, { n: 2 });
          case 'bpmn':
            throw new BpmnError('NO_ADDRESS', 'where to?', { variables: { a: 1 } });
          case 'retryable':
            throw new Retryable('carrier is down', { backoff: '10s' });
          case 'hopeless':
            throw new NonRetryable('never');
          case 'bug':
            throw new TypeError('undefined is not a function');
          case 'number':
            return 7 as unknown as object;
          default:
            return undefined;
        }
      })
      .run();
    const cases = ['value', 'promise', 'observable', 'nothing', 'bpmn', 'retryable', 'hopeless', 'bug', 'number'];
    const keys = new Map(cases.map((name) => [name, gateway.add('work', { variablesJson: JSON.stringify({ case: name }) })]));
    await timing.settle();
    const answerTo = (name: string) => gateway.commands.find(({ jobKey }) => jobKey === keys.get(name))?.command;
    expect(answerTo('value')).toMatchObject({ kind: 'complete', variables: { done: true } });
    expect(answerTo('promise')).toMatchObject({ kind: 'complete', variables: { later: 1n } });
    expect(answerTo('observable')).toMatchObject({ kind: 'complete', variables: { n: 2 } });
    expect(answerTo('nothing')).toMatchObject({ kind: 'complete', variables: undefined });
    expect(answerTo('bpmn')).toEqual({ kind: 'error', code: 'NO_ADDRESS', message: 'where to?', variables: { a: 1 } });
    expect(answerTo('retryable')).toMatchObject({ kind: 'fail', retries: 2, backoffMs: 10_000, message: 'carrier is down' });
    expect(answerTo('hopeless')).toMatchObject({ kind: 'fail', retries: 0, message: 'never' });
    expect(answerTo('bug')).toMatchObject({ kind: 'fail', retries: 2, backoffMs: 10_000 });
    expect(answerTo('number')).toMatchObject({ kind: 'fail', retries: 0 });
    expect(await closed(running.drain(), timing)).toMatchObject({ clean: true, left: [] });
  });

  test('jobs that cannot be read fail and give their only slot back', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { max: 1 });
    const seen: string[] = [];
    const running = declare()
      .task('work', (job) => void seen.push(job.key))
      .run();
    const broken = [
      gateway.add('work', { variablesJson: '{"a":' }),
      gateway.add('work', { variablesJson: '[1]' }),
      gateway.add('work', { headersJson: 'x' }),
    ];
    const good = gateway.add('work');
    await timing.advance(100);
    expect(seen).toEqual([good]);
    for (const key of broken)
      expect(gateway.commands.find(({ jobKey }) => jobKey === key)?.command).toMatchObject({ kind: 'fail', retries: 0 });
    expect(running.metrics().types['work']).toMatchObject({ unreadable: 3, settled: { completed: 1, failed: 3 } });
    await closed(running.drain(), timing);
  });

  test('an outcome the broker refuses becomes a failure, not a job that waits out its lease', async () => {
    const { timing, gateway, declare } = setUpWorker();
    const ends: SettledJob[] = [];
    const running = declare()
      .task('work', () => ({ big: true }))
      .run();
    running.outcomes$.subscribe((end) => ends.push(end));
    gateway.fault('command', 'INVALID_ARGUMENT');
    gateway.add('work');
    await timing.settle();
    expect(ends).toMatchObject([{ kind: 'refused', attempts: 2 }]);
    expect(running.metrics().held).toBe(0);
    await closed(running.drain(), timing);
  });

  test('later keeps or frees the slot', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { max: 1, lease: '10s' });
    let count = 0;
    const running = declare()
      .task('work', () => outcome.later(++count === 1 ? 'lease' : 'release'))
      .run();
    gateway.add('work');
    gateway.add('work');
    await timing.advance(5_000);
    expect(count).toBe(1);
    await timing.advance(6_000);
    expect(count).toBe(2);
    expect(gateway.commands).toEqual([]);
    expect(running.metrics().held).toBe(0);
    await closed(running.drain(), timing);
  });
});

describe('answers that get lost', () => {
  test('are repeated with backoff until the lease ends, then told as unknown', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { lease: '20s' });
    const ends: SettledJob[] = [];
    const running = declare()
      .task('work', () => ({}))
      .run();
    running.outcomes$.subscribe((end) => ends.push(end));
    gateway.fault('command', 'UNAVAILABLE');
    gateway.add('work');
    await timing.advance(60_000);
    expect(ends).toMatchObject([{ kind: 'unknown', ambiguous: true }]);
    expect(ends[0]?.attempts).toBeGreaterThan(3);
    expect(ends[0]?.attempts).toBeLessThanOrEqual(11);
    await closed(running.drain(), timing);
  });

  test('a job whose lost answer was most likely a success is no warning', async () => {
    const lines: string[] = [];
    const note = (level: string) => (message: string) => void lines.push(`${level}: ${message}`);
    const log = { debug: note('debug'), info: note('info'), warn: note('warn'), error: note('error') };
    for (const first of ['UNAVAILABLE', 'RESOURCE_EXHAUSTED'] as const) {
      const { timing, gateway, declare } = setUpWorker({}, { log });
      const running = declare()
        .task('work', () => ({}))
        .run();
      gateway.fault('command', first);
      const key = gateway.add('work');
      await timing.advance(10);
      gateway.fault('command', undefined);
      gateway.revoke([key]);
      await timing.advance(30_000);
      await closed(running.drain(), timing);
    }
    expect(lines).toEqual(['debug: job settled, as far as one can tell', 'warn: job not settled as intended']);
  });

  test('a job that is gone is never failed', async () => {
    const { timing, gateway, declare } = setUpWorker();
    const ends: SettledJob[] = [];
    const running = declare()
      .task('work', async (job) => {
        gateway.revoke([job.key]);
      })
      .run();
    running.outcomes$.subscribe((end) => ends.push(end));
    gateway.add('work');
    await timing.advance(30_000);
    expect(gateway.commands.map(({ command }) => command.kind)).toEqual(['complete']);
    expect(ends).toMatchObject([{ kind: 'gone', ambiguous: false }]);
    await closed(running.drain(), timing);
  });
});

describe('leases', () => {
  test('are renewed while the handler runs, and not after', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { lease: '30s' });
    const running = declare()
      .task('work', (_job, ctx) => new Promise<void>((resolve) => timing.after(65_000, resolve)).then(() => void ctx.lease.deadline()))
      .run();
    gateway.add('work');
    await timing.advance(64_000);
    expect(gateway.extended.length).toBeGreaterThanOrEqual(5);
    expect(gateway.extended.length).toBeLessThanOrEqual(8);
    const before = gateway.extended.length;
    await timing.advance(100_000);
    expect(gateway.commands).toHaveLength(1);
    expect(gateway.extended.length).toBeLessThanOrEqual(before + 1);
    await closed(running.drain(), timing);
  });

  test('a renewal that finds no job aborts the handler', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { lease: '9s' });
    const reasons: unknown[] = [];
    const running = declare()
      .task(
        'work',
        (_job, ctx) =>
          new Promise<void>((resolve) => {
            ctx.signal.addEventListener('abort', () => {
              reasons.push(ctx.signal.reason);
              resolve();
            });
          }),
      )
      .run();
    const key = gateway.add('work');
    await timing.settle();
    gateway.revoke([key]);
    await timing.advance(10_000);
    expect(reasons).toMatchObject([{ name: 'LeaseLost', why: 'gone' }]);
    expect(gateway.commands).toEqual([]);
    expect(running.metrics().held).toBe(0);
    await closed(running.drain(), timing);
  });

  test('renewal ends with the longest lifetime', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { lease: '10s' });
    let abortedAtMs = 0;
    const running = declare()
      .task('work', { maxLifetime: '60s' }, (_job, ctx) => {
        ctx.signal.addEventListener('abort', () => {
          abortedAtMs = timing.now();
        });
        return never();
      })
      .run();
    const beganAtMs = timing.now();
    gateway.add('work');
    await timing.advance(120_000);
    expect(abortedAtMs - beganAtMs).toBeGreaterThan(60_000);
    expect(abortedAtMs - beganAtMs).toBeLessThan(75_000);
    await closed(running.drain({ deadline: 0 }), timing);
  });

  test('a job that comes again joins its running handler', async () => {
    const { timing, gateway, declare } = setUpWorker();
    let runs = 0;
    const running = declare()
      .task('work', () => {
        runs += 1;
        return new Promise<void>((resolve) => timing.after(1_000, resolve));
      })
      .run();
    const key = gateway.add('work');
    await timing.settle();
    gateway.add('work', { key });
    await timing.advance(2_000);
    expect(runs).toBe(1);
    expect(gateway.commands).toHaveLength(1);
    expect(running.metrics()).toMatchObject({ held: 0, types: { work: { duplicates: 1 } } });
    await closed(running.drain(), timing);
  });

  test('a job that was revoked and comes again begins anew, because its first handler can settle nothing', async () => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true });
    let runs = 0;
    const running = declare()
      .task('work', () => {
        runs += 1;
        return new Promise<void>((resolve) => timing.after(1_000, resolve));
      })
      .run();
    await timing.advance(100);
    const key = gateway.add('work');
    await timing.advance(100);
    gateway.revoke([key]);
    gateway.add('work', { key });
    await timing.advance(5_000);
    expect(runs).toBe(2);
    expect(gateway.commands).toMatchObject([{ jobKey: key, command: { kind: 'complete' }, taken: true }]);
    expect(running.metrics().held).toBe(0);
    await closed(running.drain(), timing);
  });

  test('a handler that never ends is abandoned, and a transport that never answers is told as a leak', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { lease: '5s', leakDetection: true });
    gateway.progress = never;
    const running = declare()
      .task('work', { renew: false }, never)
      .task('save', { renew: false }, (_job, ctx) => ctx.progress({ page: 1 }))
      .run();
    gateway.add('work');
    gateway.add('save');
    await timing.advance(30_000);
    expect(running.metrics().types).toMatchObject({ work: { leaks: 0, held: 0, settled: { gone: 1 } }, save: { leaks: 1 } });
    await closed(running.drain({ deadline: 0 }), timing);
  });
});

describe('batches', () => {
  test('fill by size or linger, answer each job, and give back on drain', async () => {
    const { timing, gateway, declare } = setUpWorker({}, { max: 20, leakDetection: false });
    const sizes: number[] = [];
    const running = declare()
      .batch('mail', { size: 5, linger: '1s', max: 2 }, (jobs) => {
        sizes.push(jobs.length);
        return new Map(jobs.slice(1).map((job) => [job.key, { sent: true }]));
      })
      .run();
    for (let count = 0; count < 7; count += 1) gateway.add('mail');
    await timing.advance(500);
    expect(sizes).toEqual([5]);
    await timing.advance(900);
    expect(sizes.slice(0, 2)).toEqual([5, 2]);
    expect(gateway.commands.filter(({ command }) => command.kind === 'complete')).toHaveLength(5);
    expect(gateway.commands.filter(({ command }) => command.kind === 'fail').length).toBeGreaterThanOrEqual(2);
    await timing.advance(10_000);
    const key = gateway.add('mail');
    await timing.advance(100);
    await closed(running.drain(), timing);
    expect(gateway.commands.at(-1)).toMatchObject({ jobKey: key, command: { kind: 'giveBack' } });
  });
});

test('an Observable handler is unsubscribed from when the worker gives up on it', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { leakDetection: false });
  let unsubscribed = false;
  const running = declare()
    .task(
      'work',
      () =>
        new Observable<object>(() => () => {
          unsubscribed = true;
        }),
    )
    .run();
  gateway.add('work');
  await timing.advance(100);
  const drained = running.drain({ deadline: '1s' });
  await timing.advance(3_000);
  await drained;
  expect(unsubscribed).toBe(true);
});

describe('thousands of job types', () => {
  test('all are served, although the broker limits the subscriptions on one stream', async () => {
    const warnings: string[] = [];
    const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
    const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { log, max: 1_000 });
    const types = Array.from({ length: 600 }, (_, index) => `type-${index}`);
    const running = types.reduce((declared, type) => declared.task(type, () => ({})), declare()).run();
    await timing.advance(1_000);
    expect(gateway.opens.filter(({ part }) => part === 'job-stream')).toHaveLength(3);
    const keys = types.map((type) => gateway.add(type));
    await timing.advance(1_000);
    expect(new Set(gateway.commands.map(({ jobKey }) => jobKey))).toEqual(new Set(keys));
    expect(warnings).toEqual([]);
    expect(await closed(running.drain(), timing)).toMatchObject({ clean: true });
  });
});

test('misspelled options of a task are refused by name, as those of the worker are', () => {
  const { declare } = setUpWorker();
  const wrong = (name: string) => ({ [name]: '1s' }) as object;
  const handler = () => ({});
  expect(() => declare().task('work', wrong('tiemout'), handler)).toThrow(
    /^Expected only options of the task 'work' \(max, .*\), but got 'tiemout'$/,
  );
  expect(() => declare().batch('work', wrong('linge'), () => {})).toThrow(/^Expected only options of the batch task 'work' .*'linge'$/);
  expect(() => declare().task('work', { retry: wrong('backof') }, handler)).toThrow(/\(backoff\), but got 'backof'$/);
  expect(() => declare().batch('work', { size: 2, linger: '1s', max: 1, retry: { backoff: '1s' } }, () => {})).not.toThrow();
});

test('misspelled options of interceptors are refused, too', () => {
  const wrong = { opnFor: '1s' } as never;
  for (const create of [circuitBreaker, crashBarrier, deadLetter, idempotency, leaseRenewal, timeOut, tracing, validation])
    expect(() => create(wrong), create.name).toThrow(`Expected only options of ${create.name} (`);
  expect(() => drainOnSignal([], wrong)).toThrow("but got 'opnFor'");
});

test('drain refuses misspelled options, but not what signals and frameworks pass to a callback', async () => {
  const { timing, declare } = setUpWorker();
  const { drain } = declare()
    .task('work', () => ({}))
    .run();
  expect(() => drain({ dedline: '1s' } as object)).toThrow(/^Expected only options of drain \(deadline\), but got 'dedline'$/);
  expect(() => drain({ name: 'server', listen() {} } as object)).not.toThrow();
  await closed(drain('SIGTERM' as unknown as object), timing);
});

test('a worker that cannot run asks for no job', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { max: 4 });
  const declared = declare()
    .task('light', () => ({}))
    .task('heavy', { weight: 5 }, () => ({}));
  expect(() => declared.run()).toThrow('A job of type heavy weighs 5 credits, but max is 4');
  await timing.advance(1_000);
  expect(gateway.polls).toEqual([]);
});

test('a declaration that runs twice gives each worker its own batches', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { leakDetection: false });
  const declared = declare().batch('mail', { size: 1 }, () => {});
  const before = declared.run();
  const after = declared.run();
  await closed(before.drain(), timing);
  gateway.add('mail');
  await timing.advance(1_000);
  expect(gateway.commands.map(({ command }) => command.kind)).toEqual(['complete']);
  await closed(after.drain(), timing);
});

test.each([
  ['max', { max: Number.NaN }, /^Expected max of the task 'work' to be a number of at least 1, but got NaN$/],
  ['weight', { weight: 0 }, /weight of the task 'work' .* at least 1, but got 0/],
  ['share', { share: Number.NaN }, /share of the task 'work'/],
  ['priority', { priority: Number.NaN }, /priority of the task 'work'/],
  ['rate', { rate: { jobs: 5, perMs: Number.NaN } }, /perMs of the rate/],
  ['retry', { retry: { backoff: '5 sek' as '5s' } }, /Expected a duration .*5 sek/],
])('a task whose %s is no such value is refused, because it would get no job or ignore the option', (_, options, message) => {
  const { declare } = setUpWorker();
  expect(() => declare().task('work', options, () => ({}))).toThrow(message);
});

test('durations of the worker are read before it runs, not when it drains', () => {
  const drainDeadline = 'soon' as '1s';
  expect(() => setUpWorker({}, { drainDeadline }).declare()).toThrow(/Expected a duration .*soon/);
  expect(() => drainOnSignal([], { deadline: drainDeadline })).toThrow(/Expected a duration .*soon/);
});
