/** Quick attempts: which failures are repeated, and when that ends. */
import { expect, test } from 'vitest';
import { BpmnError, NonRetryable, Retryable } from '../job/errors.ts';
import { runHandler } from '../testing/run-handler.ts';
import { type RetryOptions, retry } from './retry.ts';
import { timeOut } from './time-out.ts';

async function run(options: RetryOptions, handler: (attempt: number, abort: () => void) => unknown, leaseMs = 60_000) {
  const controller = new AbortController();
  const deadlineMs = Date.now() + leaseMs;
  const ctx = { signal: controller.signal, lease: { deadline: () => deadlineMs, extend: async () => {} } };
  let attempts = 0;
  const use = [timeOut({ limit: 50 }), retry({ delay: 1, ...options })];
  const { kind } = await runHandler(() => handler(++attempts, () => controller.abort()) as object, {}, { use, ctx });
  return [kind, attempts];
}

const throws = (error: Error) => () => {
  throw error;
};

test('a failure is repeated until it passes or the attempts are used up', async () => {
  expect(await run({}, (attempt) => (attempt < 3 ? Promise.reject(new TypeError('no')) : {}))).toEqual(['complete', 3]);
  expect(await run({ retries: 4 }, throws(new Retryable('no')))).toEqual(['fail', 5]);
});

test('takes attempts and backoff as a job does, before the older names', async () => {
  const older = { retries: 9, delay: '1h', maxDelay: '1h' } as const;
  expect(await run({ ...older, attempts: 4, backoff: { from: 1 } }, throws(new Error('no')))).toEqual(['fail', 4]);
  expect(await run({ ...older, attempts: 2, backoff: { to: 1 } }, throws(new Error('no')))).toEqual(['fail', 2]);
  expect(() => retry({ attempts: 0 })).toThrow('attempts of retry');
  expect(() => retry({ backoff: '1s' as never })).toThrow('backoff of retry');
});

test('the next attempt starts from ctx.checkpoint', async () => {
  const pages: number[] = [];
  await runHandler<{ page: number }>(
    ({ variables: { page } }, ctx) => {
      pages.push(page);
      ctx.checkpoint({ page: page + 1 });
      throw new Error('no');
    },
    { variables: { page: 0 } },
    { use: [retry({ backoff: { from: 1 } })] },
  );
  expect(pages).toEqual([0, 1, 2]);
});

test('the time-out applies to each attempt', async () => {
  expect(await run({}, (attempt) => (attempt === 1 ? new Promise(() => {}) : {}))).toEqual(['complete', 2]);
});

test.each([
  [new BpmnError('NO'), 'error'],
  [new NonRetryable('no'), 'fail'],
  [new Retryable('no', { backoff: '1m' }), 'fail'],
])('%s is not repeated', async (error, kind) => {
  expect(await run({}, throws(error))).toEqual([kind, 1]);
});

test('shouldRetry, the end of the lease and the signal each end the attempts', async () => {
  const fails = throws(new Error('no'));
  expect(await run({ shouldRetry: ({ cause }) => cause instanceof TypeError }, fails)).toEqual(['fail', 1]);
  expect(await run({}, fails, 0)).toEqual(['fail', 1]);
  expect(await run({ delay: '1m' }, (_, abort) => (abort(), fails()))).toEqual(['giveBack', 1]);
});

test('a result counts although a signal of the user has aborted', async () => {
  expect(await run({}, (_, abort) => abort())).toEqual(['complete', 1]);
});
