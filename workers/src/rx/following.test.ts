/** Pipelines of standard operators alone: each job is worked on once, a bad one uses its attempts, and `max` holds. */
import * as rx from 'rxjs';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BpmnError } from '../job/errors.ts';
import { outcome } from '../job/outcome.ts';
import { drainPipelines } from '../lifecycle/pipelines.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { pause, type Timing } from '../time/timing.ts';
import { batchJobs, controlOf, type FromOptions, filterJobs, fromStream, groupByKey, type LeasedJob, mergeJobs } from './index.ts';

type Leased = LeasedJob<{ n: number }>;
type Work = (leased: Leased) => Promise<unknown>;
type Shape = (work: Work) => rx.OperatorFunction<Leased, unknown>;

const JOBS = 12;
const MAX = 6;
const LEASE_MS = 60_000;
const numbers = Array.from({ length: JOBS }, (_, n) => n);

// The schedulers of RxJS must run by the same clock as the worker.
const timing: Timing = {
  now: () => Date.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
  soon: (run) => void setTimeout(run),
  random: () => 0.5,
};
const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms);

beforeEach(() => void vi.useFakeTimers());
afterEach(async () => {
  await Promise.all([drainPipelines({ deadline: 0 }), advance(15_000)]);
  vi.useRealTimers();
});

function setUp(options: FromOptions = {}) {
  const gateway = createMemoryGateway(timing, { jobStream: true });
  const keys = numbers.map((n) => gateway.add('work', { variablesJson: JSON.stringify({ n }) }));
  const jobs$ = fromStream<{ n: number }>({ id: 'test', gateway }, 'work', {
    max: MAX,
    timing,
    log: silentLogger,
    leakDetection: false,
    retry: { backoff: 1_000 },
    ...options,
  });
  const runs: number[] = [];
  const work =
    (msOf: (n: number) => number, bad: readonly number[] = []): Work =>
    async (leased) => {
      const { n } = leased.job.variables;
      runs.push(n);
      await pause(timing, msOf(n));
      if (bad.includes(n)) throw new Error(`bad ${n}`);
      return leased.settle(outcome.complete());
    };
  const commandsOf = (key: string) => gateway.commands.filter(({ jobKey }) => jobKey === key).map(({ command }) => command);
  const stories = () =>
    keys.map((key) =>
      commandsOf(key)
        .map((one) => (one.kind === 'fail' ? `${one.message}: ${one.retries}` : one.kind))
        .join(),
    );
  return { gateway, jobs$, runs, work, stories };
}

const expected = (bad: readonly number[]) => numbers.map((n) => (bad.includes(n) ? `bad ${n}: 2,bad ${n}: 1,bad ${n}: 0` : 'complete'));
const byParity = rx.groupBy(({ job }: Leased) => job.variables.n % 2);
const buffers = rx.bufferTime<Leased>(5_000);
const inTurn = (work: Work) => async (jobs: readonly Leased[]) => {
  for (const one of jobs) await work(one);
};

const ofPairs = (work: Work) => rx.concatMap(([one]: [Leased, unknown]) => work(one));
const ticks$ = rx.interval(900).pipe(rx.startWith(-1));

const shapes: Record<string, Shape> = {
  concatMap: (work) => rx.concatMap(work),
  'mergeMap with a limit': (work) => rx.mergeMap(work, 3),
  'an inner pipe': (work) => rx.mergeMap((one) => rx.defer(() => work(one)).pipe(rx.map(String)), 3),
  'two queues': (work) =>
    rx.pipe(
      rx.mergeMap((one) => pause(timing, 700).then(() => ({ one })), 2),
      rx.concatMap(({ one }) => work(one)),
    ),
  copies: (work) =>
    rx.pipe(
      rx.map((one) => ({ ...one })),
      rx.concatMap(work),
    ),
  concatAll: (work) =>
    rx.pipe(
      rx.map((one) => rx.defer(() => work(one))),
      rx.concatAll(),
    ),
  withLatestFrom: (work) => rx.pipe(rx.withLatestFrom(ticks$), ofPairs(work)),
  combineLatest: (work) => (jobs$) => rx.combineLatest([rx.of(0), jobs$]).pipe(rx.concatMap(([, one]) => work(one))),
  zipWith: (work) => rx.pipe(rx.zipWith(ticks$), ofPairs(work)),
  'zip with the jobs last': (work) => (jobs$) => rx.zip(ticks$, jobs$).pipe(rx.concatMap(([, one]) => work(one))),
  share: (work) => rx.pipe(rx.share(), rx.concatMap(work)),
  merge: (work) => (jobs$) => rx.merge(jobs$, rx.NEVER).pipe(rx.concatMap(work)),
  partition: (work) => (jobs$) =>
    rx.merge(...rx.partition(jobs$.pipe(rx.share()), ({ job }) => job.variables.n < 3).map(rx.concatMap(work))),
  groupBy: (work) => rx.pipe(byParity, rx.mergeMap(rx.concatMap(work))),
  'retry in each group': (work) => rx.pipe(byParity, rx.mergeMap(rx.pipe(rx.concatMap(work), rx.retry()))),
  'buffers of groups': (work) => rx.pipe(byParity, rx.mergeMap(rx.pipe(buffers, rx.concatMap(inTurn(work))))),
  bufferTime: (work) => rx.pipe(buffers, rx.concatMap(inTurn(work))),
  bufferWhen: (work) =>
    rx.pipe(
      rx.bufferWhen(() => rx.timer(5_000)),
      rx.concatMap(inTurn(work)),
    ),
  'a buffer that is taken apart': (work) =>
    rx.pipe(
      buffers,
      rx.concatMap((jobs) => rx.from(jobs).pipe(rx.concatMap(work))),
    ),
};

describe.each(Object.entries(shapes))('%s', (name, shape) => {
  test('works once on jobs that take longer than a lease, and their wait is no time-out', async () => {
    const { jobs$, runs, work, stories } = setUp(name === 'partition' ? {} : { timeout: 80_000 });
    jobs$.pipe(shape(work(() => 70_000))).subscribe();
    await advance(JOBS * 75_000);
    expect([stories(), runs.length]).toEqual([expected([]), JOBS]);
  });

  test.each([{}, { delay: 2_000 }])('with retry(%o), only bad jobs use attempts', async (config) => {
    const { gateway, jobs$, runs, work, stories } = setUp();
    jobs$.pipe(shape(work((n) => (n === 0 ? 70_000 : 1_000), [1, 2, 7])), rx.retry(config)).subscribe();
    await advance(200_000);
    expect([stories(), runs.length, gateway.heldMax]).toEqual([expected([1, 2, 7]), JOBS + 6, MAX]);
  });
});

function check(leased: Leased): Leased {
  if (leased.job.variables.n === 2) throw new Error('bad 2');
  return leased;
}

test.each<[string, Shape]>([
  ['the function of concatMap', (work) => rx.concatMap((one) => work(check(one)))],
  [
    'the key of groupBy',
    (work) =>
      rx.pipe(
        rx.groupBy((one) => check(one).job.variables.n % 2),
        rx.mergeMap(rx.concatMap(work)),
      ),
  ],
  ['an inner Observable beside others', (work) => rx.mergeMap((one) => rx.timer(500).pipe(rx.mergeMap(() => work(check(one)))))],
  [
    'a whole buffer',
    (work) =>
      rx.pipe(
        buffers,
        rx.concatMap(async (jobs) => Promise.all(jobs.map(check).map(work))),
      ),
  ],
  [
    'a part of a buffer',
    (work) =>
      rx.pipe(
        buffers,
        rx.concatMap((jobs) => Promise.all(jobs.map(async (one) => work(check(one))))),
      ),
  ],
  [
    'a whole batch',
    (work) =>
      rx.pipe(
        batchJobs({ size: 3, timing }),
        rx.concatMap(async ({ jobs }) => Promise.all(jobs.map(check).map(work))),
      ),
  ],
])('an error in %s fails the bad job alone', async (_, shape) => {
  const { jobs$, runs, work, stories } = setUp();
  jobs$.pipe(shape(work(() => 1_000)), rx.retry()).subscribe();
  await advance(200_000);
  expect([stories().map((story) => story.replaceAll('giveBack,', '')), runs.length]).toEqual([expected([2]), JOBS - 1]);
});

test('an error that an inner operator handles is left to it, and a BpmnError is raised', async () => {
  const { jobs$, work, stories } = setUp();
  const handled = (one: Leased) =>
    rx.of(one).pipe(
      rx.map(check),
      rx.mergeMap(work(() => 10)),
      rx.catchError(() => work(() => 10)(one)),
    );
  jobs$
    .pipe(
      rx.concatMap((one) => (one.job.variables.n === 3 ? rx.throwError(() => new BpmnError('NO')) : handled(one))),
      rx.retry(),
    )
    .subscribe();
  await advance(1_000);
  expect(stories()).toEqual(expected([]).with(3, 'error'));
});

test('a job that keeps causing an error elsewhere is given back, and does not block the event loop', async () => {
  const warn = vi.fn<() => void>();
  const { jobs$, work, stories } = setUp({ log: { ...silentLogger, warn } });
  const alarms$ = new rx.Subject<void>();
  const raise$ = rx.defer(() => Promise.resolve().then(() => alarms$.next())).pipe(rx.concatWith(rx.timer(1_000)));
  const errors$ = alarms$.pipe(rx.mergeMap(() => rx.throwError(() => new Error('alarm'))));
  const ends$ = jobs$.pipe(rx.concatMap((one) => (one.job.variables.n === 2 ? raise$ : work(() => 10)(one))));
  const error = vi.fn<() => void>();
  rx.merge(ends$, errors$).pipe(rx.retry(100)).subscribe({ error });
  await advance(5_000);
  expect([stories(), error.mock.calls]).toEqual([expected([]).with(2, 'given back by the worker: 3'), []]);
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { code: 'worker-job-unsettled' }]]);
});

test('the wait in a queue that moves does not count towards maxLifetime', async () => {
  const { jobs$, work, stories } = setUp({ maxLifetime: '2m' });
  jobs$.pipe(rx.concatMap(work(() => 70_000))).subscribe();
  await advance(JOBS * 75_000);
  expect(stories()).toEqual(expected([]));
});

test('a queue in own code keeps its jobs while it moves', async () => {
  const { jobs$, work, stories } = setUp();
  let last: Promise<unknown> = Promise.resolve();
  jobs$.subscribe((one) => void (last = last.then(() => work(() => 30_000)(one))));
  await advance(JOBS * 31_000);
  expect(stories()).toEqual(expected([]));
});

test.each<[string, Shape]>([
  [
    'before a busy queue',
    (work) =>
      rx.pipe(
        rx.filter(({ job }) => job.variables.n > 0),
        rx.concatMap(work),
      ),
  ],
  [
    'in a group',
    (work) =>
      rx.pipe(
        byParity,
        rx.mergeMap(
          rx.pipe(
            rx.filter(({ job }) => job.variables.n > 0),
            rx.concatMap(work),
          ),
        ),
      ),
  ],
  ['by an empty inner Observable', (work) => rx.concatMap((one) => (one.job.variables.n > 0 ? work(one) : rx.EMPTY))],
])('a job that is dropped %s goes back after one lease', async (_, shape) => {
  const { jobs$, work, stories } = setUp();
  jobs$.pipe(shape(work(() => 2 * LEASE_MS))).subscribe();
  await advance(LEASE_MS + 100);
  expect(stories().filter(Boolean)).toEqual(['giveBack']);
});

test.each([
  [4, MAX],
  [JOBS, JOBS],
])('bufferCount(%i) fills at once, with at most %i jobs in hand', async (count, heldMax) => {
  const { gateway, jobs$, runs, work, stories } = setUp();
  jobs$.pipe(rx.bufferCount(count), rx.concatMap(inTurn(work(() => 10)))).subscribe();
  await advance(1_000);
  expect([stories(), runs, gateway.heldMax]).toEqual([expected([]), numbers, heldMax]);
});

test.each([
  ['as they are', rx.identity<rx.Observable<Leased>>],
  ['as copies', rx.map((one: Leased) => ({ ...one }))],
])('jobs that wait in bufferCount %s for many leases are worked on once', async (_, prepare) => {
  const { gateway, jobs$, runs, work, stories } = setUp();
  jobs$.pipe(prepare, rx.bufferCount(JOBS + 1), rx.concatMap(inTurn(work(() => 10)))).subscribe();
  await advance(5 * LEASE_MS);
  gateway.add('work', { variablesJson: JSON.stringify({ n: JOBS }) });
  await advance(1_000);
  expect([stories(), runs]).toEqual([expected([]), [...numbers, JOBS]]);
});

test.each<[string, Shape]>([
  [
    'work that tap has begun',
    (work) =>
      rx.pipe(
        rx.tap((one) => void work(one)),
        rx.ignoreElements(),
      ),
  ],
  ['a buffer with a timer', (work) => rx.pipe(buffers, rx.concatMap(inTurn(work)))],
])('max holds for %s', async (_, shape) => {
  const { gateway, jobs$, work, stories } = setUp();
  jobs$.pipe(shape(work(() => 1_000))).subscribe();
  await advance(LEASE_MS);
  expect([stories(), gateway.heldMax]).toEqual([expected([]), MAX]);
});

test('the jobs of a group that nobody subscribes to go back', async () => {
  const { jobs$, work, stories } = setUp();
  jobs$.pipe(byParity, rx.concatMap(rx.concatMap(work(() => 10)))).subscribe();
  await advance(LEASE_MS + 1_000);
  expect(stories().slice(0, 2)).toEqual(['complete', 'giveBack']);
});

test('exhaustMap drops what comes while it works', async () => {
  const { jobs$, work, stories } = setUp();
  jobs$.pipe(rx.exhaustMap(work(() => 1_000))).subscribe();
  await advance(10 * LEASE_MS);
  expect(stories().filter((story) => !story.endsWith('complete'))).not.toContain('');
  expect(stories()[1]).toMatch(/^giveBack.*complete$/);
});

test('takeUntil lets the running job end, and gives back the queue at once', async () => {
  const { jobs$, work, stories } = setUp();
  jobs$.pipe(rx.concatMap(work(() => 1_000)), rx.takeUntil(rx.timer(500))).subscribe();
  await advance(1_100);
  expect(stories().filter(Boolean)).toEqual(['complete', ...Array.from({ length: MAX - 1 }, () => 'giveBack')]);
});

test('after an error without retry, the worker gives back the queue and closes', async () => {
  const onFailure = vi.fn<() => void>();
  const { jobs$, work, stories } = setUp({ onFailure });
  jobs$.pipe(rx.concatMap(work(() => 100, [0]))).subscribe({ error() {} });
  await advance(12_000);
  expect(stories().slice(0, 2)).toEqual(['bad 0: 2', 'giveBack']);
  expect(onFailure).toHaveBeenCalledExactlyOnceWith(expect.anything(), new Error('bad 0'), { final: false });
  expect(await drainPipelines({})).toEqual([]);
});

test('a source can be paused before its subscription, and tells its health', async () => {
  const { jobs$, gateway, stories } = setUp();
  const control = controlOf(jobs$);
  expect(control.health()).toEqual({ ready: false, problem: 'the pipeline has no subscriber' });
  control.pause();
  jobs$.pipe(mergeJobs(() => ({}))).subscribe();
  await advance(1_000);
  expect(gateway.commands).toEqual([]);
  control.resume();
  await advance(1_000);
  expect([stories(), control.health()]).toEqual([expected([]), { ready: true }]);
  expect(() => controlOf(jobs$.pipe(rx.take(1)))).toThrow('before pipe()');
});

test.each<[string, Shape]>([
  ['EMPTY', (work) => rx.mergeMap((one) => rx.from(work(one)).pipe(rx.catchError(() => rx.EMPTY)))],
  [
    'a value that is filtered out',
    (work) =>
      rx.pipe(
        rx.concatMap((one) =>
          rx
            .defer(() => work(one))
            .pipe(
              rx.map(Boolean),
              rx.catchError(() => rx.of(false)),
            ),
        ),
        rx.filter(Boolean),
      ),
  ],
])('a bad job whose error is replaced by %s ends after its attempts', async (_, shape) => {
  const warn = vi.fn<(message: string, fields?: object) => void>();
  const { jobs$, work, stories, runs } = setUp({ log: { ...silentLogger, warn }, logFailures: false });
  jobs$.pipe(shape(work(() => 100, [2]))).subscribe();
  await advance(5 * LEASE_MS);
  expect([stories(), runs.length]).toEqual([expected([2]), JOBS + 2]);
  const warning = [expect.any(String), { code: 'worker-job-unsettled', problem: expect.stringContaining('catchError') }];
  expect(warn.mock.calls).toMatchObject([warning, warning, warning]);
});

test('a job that is settled some time after its error was caught keeps that outcome', async () => {
  const { jobs$, work, stories } = setUp();
  const settleLater = (one: Leased) => {
    void pause(timing, LEASE_MS / 2).then(() => one.settle(outcome.complete()));
    return rx.EMPTY;
  };
  jobs$.pipe(rx.mergeMap((one) => rx.from(work(() => 100, [2])(one)).pipe(rx.catchError(() => settleLater(one))))).subscribe();
  await advance(2 * LEASE_MS);
  expect(stories()).toEqual(expected([]));
});

test('retry does not hide an invalid option', async () => {
  const error = vi.fn<(message: string, fields?: object) => void>();
  const { jobs$ } = setUp({ concurrency: 3, log: { ...silentLogger, error } } as FromOptions);
  const errors: unknown[] = [];
  const subscription = jobs$.pipe(rx.tap({ error: (thrown) => errors.push(thrown) }), rx.retry()).subscribe();
  expect(errors).toMatchObject([{ message: expect.stringContaining('concurrency') }]);
  await advance(3_500);
  subscription.unsubscribe();
  expect(errors).toHaveLength(4);
  expect(error.mock.calls).toMatchObject([[expect.any(String), { code: 'worker-pipeline-refused', error: errors[0] }]]);
  expect(controlOf(jobs$).health()).toEqual({ ready: false, problem: expect.stringContaining('concurrency') });
});

test.each<[string, (handler: () => object) => rx.OperatorFunction<Leased, unknown>]>([
  ['filterJobs', (handler) => rx.pipe(filterJobs((async () => false) as never, outcome.complete()), mergeJobs(handler))],
  ['groupByKey', (handler) => groupByKey((() => Promise.reject(new Error('no key'))) as never, handler)],
])('%s fails a job for which its function returns a promise', async (name, shape) => {
  const { jobs$, stories } = setUp();
  const handler = vi.fn<() => object>(() => ({}));
  jobs$.pipe(shape(handler)).subscribe();
  await advance(500);
  expect(stories()).toEqual(numbers.map(() => expect.stringContaining(`${name} returned a promise`)));
  expect(handler).not.toHaveBeenCalled();
});
