/**
 * What the compiler must infer and refuse where a worker is declared. At run time this only checks
 * that a declaration connects to nothing.
 */

import { defineJob, type ElementInstanceKey, type JobKey, type Schema } from '@millrace/client';
import { of } from 'rxjs';
import { expect, expectTypeOf, test } from 'vitest';
import type { Interceptor } from './interceptors/interceptor.ts';
import { type TraceSpan, tracing } from './interceptors/tracing.ts';
import type { JobContext } from './job/context.ts';
import type { Variables } from './job/job.ts';
import { outcome } from './job/outcome.ts';
import type { WithBranches } from './steps/steps.ts';
import { worker as typedWorker } from './typed-worker.ts';
import { worker } from './worker.ts';

interface Order {
  readonly total: number;
}
const orderSchema: Schema<unknown, Order> = {
  '~standard': { version: 1, vendor: 'test', validate: () => ({ value: { total: 1 } }) },
};
const user: Interceptor<object, { readonly user: string }> = (_job, ctx, next) => next({ ...ctx, user: 'ada' });
const audit: Interceptor<{ readonly user: string }, { readonly auditId: number }> = (_job, ctx, next) =>
  next({ ...ctx, auditId: ctx.user.length });

test('variables come from the schema, context from the interceptors', () => {
  const declared = worker({ use: [user] })
    .use(audit)
    .task('typed', { input: orderSchema }, (job, ctx) => {
      expectTypeOf(job.variables).toEqualTypeOf<Order>();
      expectTypeOf(job.key).toEqualTypeOf<JobKey>();
      expectTypeOf(job.elementInstanceKey).toEqualTypeOf<ElementInstanceKey>();
      expectTypeOf(ctx.user).toEqualTypeOf<string>();
      expectTypeOf(ctx.auditId).toEqualTypeOf<number>();
      expectTypeOf(ctx.signal).toEqualTypeOf<AbortSignal>();
      return { charged: job.variables.total };
    })
    .task('plain', (job, ctx) => {
      expectTypeOf(job.variables).toEqualTypeOf<Variables>();
      expectTypeOf(ctx).toExtend<JobContext>();
    })
    .task('observable', () => of({ n: 1 }))
    .task('outcome', async (job) => (job.retries > 1 ? outcome.fail('again') : outcome.complete({ n: 1 })))
    .batch<Order>('many', { size: 10 }, (jobs) => new Map(jobs.map((job) => [job.key, { charged: job.variables.total }])));
  expect(declared).toBeDefined();
});

/** A generic interceptor whose types are inferred from its place, like those of `tracing`. */
const carrying = <T>(value: T): Interceptor<object, { readonly carried: T }> => {
  return (_job, ctx, next) => next({ ...ctx, carried: value });
};

test('an interceptor with a type of its own is inferred in the list, too', () => {
  const api = { trace: { getTracer: () => ({ startSpan: () => span }), setSpan: (context: string) => context } };
  const span: TraceSpan = { setAttribute: () => span, setStatus: () => span, recordException() {}, end() {} };
  const context = { active: () => 'root', with: <T>(_context: string, run: () => T) => run() };
  const declared = typedWorker({
    max: 2,
    use: [user, carrying(7n), tracing({ api: { ...api, context, propagation: { extract: () => 'root' } } })],
  }).task('work', (_job, ctx) => {
    expectTypeOf(ctx.carried).toExtend<bigint>();
    expectTypeOf(ctx.user).toEqualTypeOf<string>();
    expectTypeOf(ctx.span).toEqualTypeOf<TraceSpan>();
  });
  typedWorker().task('plain', (_job, ctx) => void expectTypeOf(ctx).toEqualTypeOf<WithBranches<JobContext>>());
  typedWorker({ max: 2 }).task('plain', (_job, ctx) => void expectTypeOf(ctx).toEqualTypeOf<WithBranches<JobContext>>());
  expect(declared).toBeDefined();
});

test('what cannot work does not compile, or throws where it is declared', () => {
  // @ts-expect-error audit needs a user in the context
  worker().use(audit);
  // @ts-expect-error a number is no set of variables
  worker().task('number', () => 7);
  // @ts-expect-error the result of a job is an object
  worker().task(defineJob('text'), async () => 'sent');
  // @ts-expect-error an array would come back as { value }
  defineJob<Order, readonly string[]>('list');
  worker().task(defineJob<Order, Order>('order'), async () => ({ total: 1 }));
  expect(() => worker().run()).toThrow(RangeError);
  expect(() => worker().task(' ', () => ({}))).toThrow(RangeError);
  expect(() =>
    worker()
      .task('a', () => ({}))
      .task('a', () => ({})),
  ).toThrow(/twice/);
  expect(() => worker().task('a', { rate: 'fast' }, () => ({}))).toThrow(RangeError);
  // @ts-expect-error: misspelled
  expect(() => worker({ adress: '127.0.0.1:26500' })).toThrow(/^Expected only options of the worker \(address, .*\), but got 'adress'$/);
  // @ts-expect-error: misspelled
  expect(() => worker({ clusters: [{ id: 'a', wieght: 2 }] })).toThrow("but got 'wieght'");
  expect(() => worker({ max: 0 })).toThrow('Expected max to be a number of at least 1, but got 0');
  // @ts-expect-error a text, as process.env has it
  expect(() => worker({ max: '8' })).toThrow('Expected max to be a number of at least 1, but got "8"');
  // @ts-expect-error there is no such source
  expect(() => worker({ source: 'pull' })).toThrow('Expected source to be one of auto, job-stream, push, poll, but got "pull"');
});
