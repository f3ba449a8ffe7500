/** The table of what may be repeated, and the waits. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { type ErrorCode, MillraceError } from '../errors/errors.ts';
import { backoffMs, callWithRetries, mayRetry, retryPolicy } from './retry.ts';

describe('retry', () => {
  it('takes attempts and backoff as a job does', () => {
    const policy = retryPolicy({ attempts: 3, backoff: { from: '1s', to: '1m' } });
    expect(policy).toMatchObject({ attemptsMax: 3, backoffMinMs: 1_000, backoffMaxMs: 60_000 });
    expect(() => retryPolicy({ attempts: '1s' as never })).toThrow("'attempts' of retry");
    expect(() => retryPolicy({ backoff: '1s' as never })).toThrow('backoff of retry');
  });

  it.each<[ErrorCode, boolean, boolean, boolean]>([
    // code, idempotent command, other command, other command that never left
    ['RESOURCE_EXHAUSTED', true, true, true],
    ['UNAVAILABLE', true, false, true],
    ['DEADLINE_EXCEEDED', true, false, true],
    ['INTERNAL', false, false, false],
    ['ABORTED', false, false, false],
    ['UNAUTHENTICATED', false, false, false],
    ['NOT_FOUND', false, false, false],
    ['CANCELLED', false, false, false],
  ])('after %s', (code, idempotent, once, unsent) => {
    expect(mayRetry(new MillraceError(code, ''), true)).toBe(idempotent);
    expect(mayRetry(new MillraceError(code, ''), false)).toBe(once);
    expect(mayRetry(new MillraceError(code, '', { details: { notWritten: true } }), false)).toBe(unsent);
  });

  it.each<ErrorCode>(['UNAVAILABLE', 'DEADLINE_EXCEEDED'])('gives up at the deadline when no gateway was reached: %s', async (code) => {
    const attempt = vi.fn<() => Promise<never>>(async () => {
      await sleep(60);
      throw new MillraceError(code, 'no connection', { details: { notWritten: true } });
    });
    const limits = { policy: retryPolicy(undefined), deadlineMs: 50, idempotent: true, pause: sleep };
    await expect(callWithRetries(attempt, limits)).rejects.toMatchObject({ code });
    expect(attempt).toHaveBeenCalledOnce();
  });

  it('waits as long as a gateway says, however often, unless that exceeds the budget', async () => {
    const waits = [900, 900, 900, 61_000];
    const attempt = (): Promise<never> => Promise.reject(new MillraceError('RESOURCE_EXHAUSTED', `retry after ${waits.shift()} ms`));
    const pause = vi.fn<(spanMs: number) => Promise<void>>(async () => {});
    const limits = { policy: retryPolicy({ attempts: 2, backoff: { to: 1 } }), deadlineMs: 50, idempotent: false, pause };
    await expect(callWithRetries(attempt, limits)).rejects.toMatchObject({ retryable: true, details: { retryAfterMs: 61_000 } });
    expect(pause.mock.calls).toEqual([[901], [901], [901]]);
  });

  it('waits a random part of a bound that doubles up to its limit', async () => {
    const policy = retryPolicy(undefined);
    expect([1, 2, 3, 6, 7, 50].map((attempt) => backoffMs(policy, attempt, () => 1))).toEqual([100, 200, 400, 3_200, 5_000, 5_000]);
    const random = fc.double({ min: 0, max: 1, noNaN: true });
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 60 }), random, (attempt, part) => {
        const waitMs = backoffMs(policy, attempt, () => part);
        return waitMs >= 0 && waitMs <= 5_000;
      }),
    );
  });

  it('does not repeat a call that has waited as long as it should', async () => {
    let attempts = 0;
    const attempt = (): Promise<never> => Promise.reject(new MillraceError(++attempts === 1 ? 'UNAVAILABLE' : 'DEADLINE_EXCEEDED', ''));
    const limits = { policy: retryPolicy(undefined), deadlineMs: 1_000, idempotent: true, isLong: true, pause: async () => undefined };
    await expect(callWithRetries(attempt, limits)).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
    expect(attempts).toBe(2);
  });
});
