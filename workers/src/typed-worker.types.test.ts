/**
 * What the compiler checks of a worker with listed job types. At run time this only checks that a
 * declaration connects to nothing.
 */

import { defineJob, type Schema } from '@millrace/client';
import { expect, expectTypeOf, test } from 'vitest';
import type { JobContext } from './job/context.ts';
import { outcome } from './job/outcome.ts';
import type { RunningWorker } from './lifecycle/running-worker.ts';
import type { WithBranches } from './steps/steps.ts';
import { type HandlerMissingFor, worker } from './typed-worker.ts';

interface JobTypes {
  readonly 'charge-card': {
    readonly headers: { readonly currency: string; readonly note?: string };
    readonly inputs: { readonly amount: unknown };
  };
  readonly ship: { readonly headers: Record<never, never>; readonly inputs: Record<never, never> };
}
const schema: Schema<unknown, { readonly amount: number }> = {
  '~standard': { version: 1, vendor: 'test', validate: () => ({ value: { amount: 1 } }) },
};

test('headers and inputs are known, and a schema says more', () => {
  const declared = worker<JobTypes>()
    .task('charge-card', { input: schema, max: 2 }, (job, ctx) => {
      expectTypeOf(job.variables).toEqualTypeOf<{ readonly amount: number }>();
      expectTypeOf(job.headers.currency).toEqualTypeOf<string>();
      expectTypeOf(ctx).toEqualTypeOf<WithBranches<JobContext>>();
      return { charged: job.variables.amount };
    })
    .task('ship', async (job) => {
      expectTypeOf(job.variables['anything']).toEqualTypeOf<unknown>();
      return outcome.complete({ shipped: true });
    });
  expectTypeOf(declared.run).toEqualTypeOf<() => RunningWorker>();
  worker<JobTypes>().task('charge-card', (job) => expectTypeOf(job.variables.amount).toEqualTypeOf<unknown>() && undefined);
  expect(declared).toBeDefined();
});

test('a definition adds a task beside the listed types', () => {
  const mail = defineJob<{ to: string }, { id: string }>('mail');
  const declared = worker<JobTypes>()
    .task(mail, ({ variables }) => ({ id: variables.to }))
    .task(defineJob('other'), { max: 2 }, (_job, ctx) => ctx.sleep('a', '1s'))
    .without('ship');
  expectTypeOf(declared.run).toEqualTypeOf<HandlerMissingFor<'charge-card'>>();
  // @ts-expect-error the result lacks `id`
  worker<JobTypes>().task(mail, () => ({ other: 1 }));
});

test('a header that is not listed does not compile', () => {
  // @ts-expect-error misspelt
  worker<JobTypes>().task('charge-card', (job) => ({ in: job.headers.curency }));
  // @ts-expect-error the elements of this type have no headers
  worker<JobTypes>().task('ship', (job) => ({ in: job.headers.currency }));
  worker().task('any', (job) => ({ in: job.headers['currency'] }));
});

test('a type that is not listed, one that comes twice, and one that is forgotten do not compile', () => {
  // @ts-expect-error nobody knows this type
  worker<JobTypes>().task('chip', () => ({}));
  const twice = () =>
    worker<JobTypes>()
      .task('ship', () => ({}))
      // @ts-expect-error it has a handler already
      .task('ship', () => ({}));
  expect(twice).toThrow(/twice/);
  const half = worker<JobTypes>().task('ship', () => ({}));
  expectTypeOf(half.run).toEqualTypeOf<HandlerMissingFor<'charge-card'>>();
  // @ts-expect-error a handler is missing for charge-card
  const run = () => half.run();
  expect(run).toBeTypeOf('function');
  expectTypeOf(half.without('charge-card').run).toEqualTypeOf<() => RunningWorker>();
});

test('without a list everything is as before', () => {
  const declared = worker({ max: 3 }).task('any', () => ({}));
  expectTypeOf(declared.run).toEqualTypeOf<() => RunningWorker>();
});
