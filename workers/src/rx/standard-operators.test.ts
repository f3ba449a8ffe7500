/** What the operators of RxJS do to a job and its credit: none of them stalls a worker in silence. */
import type { Schema } from '@millrace/client';
import {
  buffer,
  catchError,
  concatMap,
  debounceTime,
  EMPTY,
  filter,
  map,
  mergeAll,
  NEVER,
  type Observable,
  of,
  retry,
  Subject,
  switchMap,
  take,
  VirtualTimeScheduler,
} from 'rxjs';
import { afterEach, expect, expectTypeOf, test } from 'vitest';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { retry as retryHandler } from '../interceptors/retry.ts';
import { outcome } from '../job/outcome.ts';
import type { DrainReport } from '../lifecycle/drain.ts';
import { drainPipelines } from '../lifecycle/pipelines.ts';
import { drainOnSignal } from '../lifecycle/sigterm.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { pause } from '../time/timing.ts';
import { type FromOptions, fromStream } from './from.ts';
import type { LeasedJob } from './leased-job.ts';
import { batchJobs, filterJobs, groupByKey, holdJobs, mergeJobs } from './operators.ts';

const LEASE_MS = 3_000;
let timing = createVirtualTiming();
afterEach(async () => {
  const drained = drainPipelines({});
  await timing.advance(15_000);
  await drained;
});

/** A gateway with jobs whose variable `n` has these values. */
function setUp(numbers: readonly number[], more: FromOptions = {}) {
  timing = createVirtualTiming();
  const gateway = createMemoryGateway(timing, { jobStream: true });
  const reported: unknown[] = [];
  const log = { ...silentLogger, warn: (_: string, fields?: object) => void reported.push(Reflect.get(fields ?? {}, 'code')) };
  const options: FromOptions = { max: 2, lease: LEASE_MS, timing, log, ...more };
  const keys = numbers.map((n) => gateway.add('work', { variablesJson: JSON.stringify({ n }) }));
  const cluster = { id: 'test', gateway: Object.assign(gateway, { close: async () => {} }) };
  /** The commands for the job at this index. */
  const commandsOf = (index: number) => gateway.commands.filter(({ jobKey }) => jobKey === keys[index]).map(({ command }) => command);
  const kinds = () => numbers.map((_, index) => commandsOf(index)[0]?.kind);
  return { gateway, cluster, options, reported, commandsOf, kinds, jobs$: fromStream<{ n: number }>(cluster, 'work', options) };
}

const complete = mergeJobs<{ n: number }>(() => ({}));
const slow = (ms: number) => mergeJobs<{ n: number }>(() => pause(timing, ms));
const throwsAtZero = map((leased: LeasedJob<{ n: number }>) => {
  if (leased.job.variables.n === 0) throw new Error('zero');
  return leased;
});

test('filter: dropped jobs hold up no others, are given back once, and then use their attempts', async () => {
  const { jobs$, kinds, commandsOf, reported } = setUp([0, 0, 0, 1], { retry: { backoff: 100 }, logFailures: false });
  jobs$
    .pipe(
      filter(({ job }) => job.variables.n > 0),
      complete,
    )
    .subscribe();
  await timing.advance(500);
  expect([kinds(), reported]).toEqual([[undefined, undefined, undefined, 'complete'], []]);
  await timing.advance(6 * LEASE_MS);
  const failures = [2, 1, 0].map((retries) => ({ kind: 'fail', retries, message: expect.stringContaining('filterJobs') }));
  expect(commandsOf(0)).toMatchObject([{ kind: 'giveBack' }, ...failures]);
  expect(new Set(reported)).toEqual(new Set(['worker-job-unsettled']));
});

test('a dropped job frees its credit also when leases are not renewed', async () => {
  const { jobs$, reported } = setUp([0, 0], { renew: false, max: 1 });
  let emitted = 0;
  jobs$.subscribe(() => emitted++);
  await timing.advance(LEASE_MS + 500);
  expect(reported).toContain('worker-job-unsettled');
  expect(emitted).toBe(2);
});

test('filterJobs settles what it drops at once', async () => {
  const { jobs$, kinds, reported } = setUp([0, 0, 1]);
  jobs$
    .pipe(
      filterJobs((job) => job.variables.n > 0, outcome.error('EMPTY')),
      complete,
    )
    .subscribe();
  await timing.advance(100);
  expect([kinds(), reported]).toEqual([['error', 'error', 'complete'], []]);
});

test('debounceTime: the last job is handled, and the superseded one is given back', async () => {
  const { jobs$, kinds } = setUp([1, 2]);
  const scheduler = new VirtualTimeScheduler();
  jobs$.pipe(debounceTime(50, scheduler), complete).subscribe();
  await timing.advance(100);
  scheduler.flush();
  await timing.advance(LEASE_MS);
  expect(kinds()).toEqual(['giveBack', 'complete']);
});

test.each<[string, (leased: LeasedJob<{ n: number }>) => Observable<unknown>, string]>([
  ['finishes a job that was begun', (leased) => of(leased).pipe(slow(2 * LEASE_MS)), 'complete'],
  ['gives back one that was not', () => NEVER, 'giveBack'],
])('switchMap %s', async (_, inner, kind) => {
  const { jobs$, kinds } = setUp([1, 2]);
  jobs$.pipe(switchMap(inner)).subscribe();
  await timing.advance(2 * LEASE_MS + 100);
  expect(kinds()).toEqual([kind, kind]);
});

test('take: the taken job is finished, the other goes back at once, and no more are asked for', async () => {
  const { jobs$, kinds, reported } = setUp([1, 2, 3]);
  jobs$.pipe(take(1), slow(500)).subscribe();
  await timing.advance(600);
  expect([kinds(), reported]).toEqual([['complete', 'giveBack', undefined], []]);
});

test('catchError: the job at which an operator threw fails', async () => {
  const { jobs$, kinds, reported } = setUp([1, 0], { lease: '1m', drainDeadline: '1s' });
  jobs$
    .pipe(
      throwsAtZero,
      slow(500),
      catchError(() => EMPTY),
    )
    .subscribe();
  await timing.advance(2_000);
  expect([kinds(), reported]).toEqual([['complete', 'fail'], ['worker-job-failed']]);
});

test('retry: a new subscription goes on with the other jobs', async () => {
  const { jobs$, kinds } = setUp([0, 1, 2], { max: 1 });
  jobs$.pipe(throwsAtZero, complete, retry()).subscribe();
  await timing.advance(LEASE_MS + 100);
  expect(kinds()).toEqual(['fail', 'complete', 'complete']);
});

test('a held job may take many leases, also as a copy; a dropped batch may not', async () => {
  const held = setUp([1]);
  const work = async ({ settle }: LeasedJob<unknown>) => pause(timing, 3 * LEASE_MS).then(() => settle(outcome.complete()));
  held.jobs$
    .pipe(
      map((leased) => ({ ...leased })),
      holdJobs(),
      concatMap(work),
    )
    .subscribe();
  await timing.advance(4 * LEASE_MS);
  expect([held.kinds(), held.reported]).toEqual([['complete'], []]);
  void drainPipelines({});
  await timing.advance(15_000);
  const dropped = setUp([1, 2]);
  dropped.jobs$.pipe(batchJobs({ size: 2, timing })).subscribe();
  await timing.advance(LEASE_MS + 100);
  expect(dropped.kinds()).toEqual(['giveBack', 'giveBack']);
});

const schemaOf = <T>(fits: (value: Record<string, unknown>) => boolean): Schema<unknown, T> => ({
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value) => (fits(value as Record<string, unknown>) ? { value: value as T } : { issues: [{ message: 'no' }] }),
  },
});

test('interceptors, schemas and the time-out wrap the pipeline, with their types', async () => {
  const { cluster, options, commandsOf } = setUp([0, 1, 2, 3], { max: 4 });
  const user: Interceptor<object, { user: string }> = (_job, ctx, next) => next({ ...ctx, user: 'ada' });
  const input = schemaOf<{ n: number }>(({ n }) => n !== 0);
  const output = schemaOf<{ by: string }>(({ by }) => by !== '');
  const jobs$ = fromStream(cluster, 'work', { ...options, use: [user], input, output, timeout: '1s' });
  const ends: string[] = [];
  jobs$
    .pipe(
      mergeJobs(async ({ variables }, ctx) => {
        expectTypeOf(variables).toEqualTypeOf<{ n: number }>();
        if (variables.n === 3) await pause(timing, 1_500);
        return { by: variables.n === 2 ? '' : ctx.user };
      }),
    )
    .subscribe(({ kind }) => ends.push(kind));
  // @ts-expect-error The result does not fit the output schema.
  jobs$.pipe(mergeJobs(() => ({ by: 1 })));
  await timing.advance(1_600);
  expect([0, 1, 2, 3].map((index) => commandsOf(index)[0])).toMatchObject([
    { kind: 'fail', retries: 0 },
    { kind: 'complete', variables: { by: 'ada' } },
    { kind: 'fail', retries: 0 },
    { kind: 'fail', retries: 2 },
  ]);
  expect(ends.toSorted()).toEqual(['completed', 'failed', 'failed']);
});

test('a job that the retry interceptor repeats keeps its turn, and ends once', async () => {
  const { cluster, options } = setUp([1, 2]);
  const seen: unknown[] = [];
  const ends: string[] = [];
  // The interceptor waits by the real clock.
  const use = [
    ((job, ctx, next) =>
      retryHandler({ delay: 0 })(job, { ...ctx, lease: { ...ctx.lease, deadline: () => Date.now() + 60_000 } }, next)) as Interceptor,
  ];
  const handle = ({ variables }: { variables: Record<string, unknown> }) => {
    if (seen.push(variables['n']) === 1) throw new Error('once');
  };
  fromStream(cluster, 'work', { ...options, use })
    .pipe(groupByKey(() => 'same', handle))
    .subscribe(({ kind }) => ends.push(kind));
  await expect.poll(() => timing.advance(10).then(() => ends)).toEqual(['completed', 'completed']);
  expect(seen).toEqual([1, 1, 2]);
});

test.each(['unsubscribed', 'named', 'not named'])('drainOnSignal waits for a pipeline that is %s', async (how) => {
  const { jobs$, kinds } = setUp([1], { max: 1 });
  const subscription = jobs$.pipe(slow(2_000)).subscribe();
  let reports: readonly DrainReport[] | undefined;
  drainOnSignal(how === 'named' ? subscription : [], { signals: ['SIGUSR2'], onDrained: (all) => (reports = all) });
  await timing.advance(100);
  if (how === 'unsubscribed') subscription.unsubscribe();
  process.emit('SIGUSR2');
  await timing.advance(1_000);
  expect(reports).toBeUndefined();
  await timing.advance(2_000);
  expect([kinds(), reports, subscription.closed]).toMatchObject([['complete'], [{ clean: true }], true]);
});

test('drainOnSignal refuses an Observable at once, not at the signal', () => {
  expect(() => drainOnSignal(NEVER as never)).toThrow('subscribe()');
});

test('a job that was given back while it waited in a buffer with a timer runs only in its next delivery', async () => {
  const { jobs$, commandsOf } = setUp([0]);
  const flushes = new Subject<void>();
  const attempts: number[] = [];
  const work = mergeJobs<{ n: number }>((_job, { attempt }) => void attempts.push(attempt));
  jobs$.pipe(buffer(flushes), mergeAll(), work).subscribe();
  await timing.advance(1.5 * LEASE_MS);
  flushes.next();
  await timing.advance(500);
  expect([attempts.length, commandsOf(0)]).toMatchObject([1, [{ kind: 'giveBack' }, { kind: 'complete' }]]);
});
