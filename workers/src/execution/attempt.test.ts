/** What the simulation of workers does not vary: schemas and interceptors that change a job, several clusters, and bad options. */
import { concatMap } from 'rxjs';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { GatewayError } from '../connection/gateway.ts';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { retry } from '../interceptors/retry.ts';
import { timeOut } from '../interceptors/time-out.ts';
import type { JobContext } from '../job/context.ts';
import type { Job } from '../job/job.ts';
import { outcome } from '../job/outcome.ts';
import { batchJobs, fromPoll, holdJobs } from '../rx/index.ts';
import type { TaskOptions } from '../task.ts';
import { type Logger, silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { runHandler } from '../testing/run-handler.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';
import { worker } from '../worker.ts';

/** Runs a job whose first attempt spoils its variables and fails. Returns what the second one gets. */
async function secondAttempt(options: TaskOptions, variables: object, spoil: (variables: never, ctx: JobContext) => unknown) {
  const { timing, gateway, declare } = setUpWorker();
  const seen: Job<unknown>[] = [];
  const running = declare()
    .task<unknown>('work', options as TaskOptions<unknown, object>, (job, ctx) => {
      if (seen.push(job) > 1) return;
      spoil(job.variables as never, ctx);
      throw new Error('passing');
    })
    .run();
  gateway.add('work', { variablesJson: JSON.stringify(variables) });
  await timing.advance(500);
  await closed(running.drain(), timing);
  return seen[1]?.variables;
}

test('the input schema converts each attempt anew, with its checkpoints', async () => {
  const input = z.object({ ids: z.array(z.number()).transform((ids) => new Set(ids)), since: z.coerce.date() });
  const variables = await secondAttempt({ input, use: [retry()] }, { ids: [1, 2], since: 0 }, ({ ids }: { ids: Set<number> }, ctx) => {
    ids.clear();
    ctx.progress({ since: new Date(5) });
  });
  expect(variables).toEqual({ ids: new Set([1, 2]), since: new Date(5) });
});

test('a checkpoint reaches the next attempt, even if fetch does not name it', async () => {
  const variables = await secondAttempt({ fetch: ['a'], use: [retry()] }, { a: 0 }, (_, ctx) => ctx.progress({ a: 1, b: 1 }));
  expect(variables).toEqual({ a: 1, b: 1 });
});

test.each([0, 2_000])('what an outer interceptor did to a job of %i characters survives the repetition by an inner one', async (length) => {
  const decode: Interceptor = (job, ctx, next) => ((job.variables['list'] as string[]).push('decoded'), next(ctx));
  const twice: Interceptor = async (_job, ctx, next) => (await next(ctx), next(ctx));
  const given = { list: [], text: 'x'.repeat(length) };
  const variables = await secondAttempt({ use: [decode, twice] }, given, ({ list }: { list: string[] }, ctx) => {
    list.push('spoilt');
    ctx.progress({ page: 1 });
  });
  expect(variables).toMatchObject({ list: ['decoded'], page: 1 });
});

test('runHandler repeats as a worker does', async () => {
  const handler = ({ variables }: Job<{ list: number[]; page?: number }>, ctx: JobContext) => {
    if (variables.page) return variables;
    variables.list.pop();
    ctx.progress({ page: 1 });
    throw new Error('passing');
  };
  const end = await runHandler(handler, { variables: { list: [1] } }, { use: [retry({ delay: 0 })] });
  expect(end).toEqual({ kind: 'complete', variables: { list: [1], page: 1 } });
});

test.each([
  [true, 'complete'],
  [false, 'fail'],
])('retry() waits longer than a lease only if that is renewed: %s', async (renew, kind) => {
  const { timing, gateway, declare } = setUpWorker({}, { lease: '1s' });
  let attempts = 0;
  const running = declare()
    .task('work', { renew, use: [retry({ delay: '5s', maxDelay: '5s' })] }, () => (++attempts > 1 ? {} : outcome.fail('passing')))
    .run();
  gateway.add('work', { retries: 1 });
  await timing.advance(6_000);
  await closed(running.drain(), timing);
  expect(gateway.commands).toMatchObject([{ command: { kind } }]);
});

test('a pipeline that settles batches goes on while retry() waits', async () => {
  const timing = createVirtualTiming();
  const gateway = createMemoryGateway(timing);
  const kinds: string[] = [];
  const subscription = fromPoll({ id: 'main', gateway }, 'work', { timing, log: silentLogger, use: [retry({ delay: '2s' })] })
    .pipe(
      batchJobs({ size: 1, timing }),
      holdJobs(),
      concatMap((batch) => batch.settle(new Map(), kinds.length === 0 ? outcome.fail('passing') : outcome.complete())),
    )
    .subscribe(([end]) => void kinds.push(`${end?.key} ${end?.kind} ${end?.attempts}`));
  const [first, second] = [gateway.add('work'), gateway.add('work')];
  await timing.advance(1_000);
  expect(kinds).toEqual([`${first} failed 0`, `${second} completed 1`]);
  await timing.advance(2_000);
  expect(kinds.slice(2)).toEqual([`${first} completed 1`]);
  subscription.unsubscribe();
  await timing.advance(15_000);
});

test('a rate holds for several clusters after a quiet time, and an idle one does not use it up', async () => {
  const timing = createVirtualTiming();
  const clusters = ['a', 'b', 'idle'].map((id) => ({ id, gateway: createMemoryGateway(timing, { jobStream: true }) }));
  const starts: string[] = [];
  const running = worker({ clusters, timing, log: silentLogger })
    .task('work', { rate: '1/s' }, ({ cluster }) => void starts.push(cluster))
    .run();
  await timing.advance(60_000);
  for (let count = 0; count < 20; count += 1) for (const { gateway } of clusters.slice(0, 2)) gateway.add('work');
  await timing.advance(999);
  expect(starts).toHaveLength(1);
  await timing.advance(9_500);
  expect(starts).toHaveLength(11);
  expect(starts.filter((id) => id === 'b').length).toBeGreaterThanOrEqual(4);
  await closed(running.drain(), timing);
});

test('a checkpoint goes as local variables where the broker cannot save it with a token', async () => {
  const { timing, gateway, declare } = setUpWorker();
  const written: object[] = [];
  gateway.saveCheckpoint = () => Promise.reject(new GatewayError('UNIMPLEMENTED', 'no such service'));
  gateway.progress = async (_key, variables) => void written.push(variables);
  const running = declare()
    .task('work', (_job, ctx) => ctx.progress({ page: 1 }))
    .run();
  gateway.add('work', { leaseToken: 'one' });
  await timing.advance(100);
  await closed(running.drain(), timing);
  expect(written).toEqual([{ page: 1 }]);
  expect(gateway.commands).toMatchObject([{ command: { kind: 'complete', leaseToken: 'one' } }]);
});

test('the result of a handler that outlives its lease unaware ends the job that has come again', async () => {
  const { timing, gateway, declare } = setUpWorker({ leases: true }, { lease: '2s' });
  const running = declare()
    .task('work', { renew: false }, (_job, { attempt }) => pause(timing, 3_500).then(() => ({ attempt })))
    .run();
  gateway.add('work');
  await timing.advance(10_000);
  await closed(running.drain(), timing);
  expect(gateway.commands).toMatchObject([{ command: { kind: 'complete', variables: { attempt: 1 } }, taken: true }]);
});

test.each([-1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, '5' as never])('maxLostLeases %s is refused', (maxLostLeases) => {
  expect(() => worker({ maxLostLeases })).toThrow(/Expected maxLostLeases to be/);
  expect(() => worker().task('work', { maxLostLeases }, () => {})).toThrow(/Expected maxLostLeases of the task 'work'/);
});

test.each<[string, boolean, (signal: AbortSignal, work: Promise<unknown>) => Promise<unknown>]>([
  ['was done with its signal before', true, (_signal, work) => work],
  ['reads aborted', false, (signal, work) => work.then(() => signal.aborted)],
  ['reads the reason', false, (signal, work) => work.then((): unknown => signal.reason)],
  ['catches throwIfAborted', false, (signal, work) => work.then(() => signal.throwIfAborted()).catch(() => {})],
  ['listens', false, (signal) => new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))],
  ['has derived a signal', false, (signal, work) => Promise.resolve(AbortSignal.any([signal])).then((own) => work.then(() => own.aborted))],
])('the late result of a handler that %s is kept: %s', async (_name, isKept, use) => {
  for (const options of [{}, { timeout: '1m' }] as const) {
    const codes: unknown[] = [];
    const log: Logger = { ...silentLogger, warn: (_message, fields) => void codes.push(fields?.['code']) };
    const { timing, gateway, declare } = setUpWorker({}, { lease: '2s', log });
    const running = declare()
      .task('work', { renew: false, ...options }, async (_job, { signal }) => {
        await pause(timing, 1, signal);
        await use(signal, pause(timing, 2_300));
      })
      .run();
    gateway.add('work');
    await timing.advance(3_000);
    await closed(running.drain(), timing);
    expect(gateway.commands.some(({ command }) => command.kind === 'complete')).toBe(isKept);
    expect(codes.includes('worker-result-dropped')).toBe(!isKept);
  }
});

test('a checkpoint keeps the message of an error', async () => {
  const variables = await secondAttempt({ use: [retry()] }, {}, (_, ctx) => ctx.progress({ last: new Error('busy') }));
  expect(variables).toEqual({ last: { name: 'Error', message: 'busy' } });
});

test('runHandler ends a handler that hangs when a virtual clock has reached its time-out', async () => {
  const timing = createVirtualTiming();
  const end = runHandler(() => new Promise<void>(() => {}), {}, { timing, use: [timeOut({ limit: '1s', timing })] });
  await timing.advance(1_000);
  expect(await end).toMatchObject({ kind: 'fail' });
});
