/** Waits for results share timers, and each still ends by its own result and its own limits. */
import { expect, test } from 'vitest';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { type CallLimits, GatewayError, statusOf } from './gateway.ts';
import { ResultWaits } from './result-wait.ts';

const LIMITS = { deadlineMs: 10_000 };

function start() {
  const timing = createVirtualTiming();
  const waits = new ResultWaits(timing);
  const ends: unknown[] = [];
  /** Returns what delivers the result. */
  const add = (limits: CallLimits = LIMITS) => {
    const index = ends.push('waiting') - 1;
    let deliver: (error?: GatewayError) => void = () => {};
    const result = new Promise<void>((resolve, reject) => (deliver = (error) => (error ? reject(error) : resolve())));
    waits.add(result, limits, { resolve: () => (ends[index] = 'done'), reject: (error) => (ends[index] = statusOf(error)) });
    return deliver;
  };
  return { timing, ends, add };
}

test('waits that begin together have one timer, until the last result', async () => {
  const { timing, ends, add } = start();
  const [first, second, third] = [add(), add(), add()];
  expect(timing.pending).toBe(1);
  first();
  second(new GatewayError('NOT_FOUND', 'no such job'));
  await timing.settle();
  expect([ends, timing.pending]).toEqual([['done', 'NOT_FOUND', 'waiting'], 1]);
  third();
  await timing.settle();
  expect([ends[2], timing.pending]).toEqual(['done', 0]);
});

test('a later wait and a shorter one end at their own times', async () => {
  const { timing, ends, add } = start();
  add();
  await timing.advance(100);
  add();
  add({ deadlineMs: 500 });
  await timing.advance(500);
  expect(ends).toEqual(['waiting', 'waiting', 'DEADLINE_EXCEEDED']);
  await timing.advance(9_400);
  expect(ends).toEqual(['DEADLINE_EXCEEDED', 'waiting', 'DEADLINE_EXCEEDED']);
  await timing.advance(100);
  expect(ends[1]).toBe('DEADLINE_EXCEEDED');
});

test('a wait that follows the last result at once is limited, too', async () => {
  const { timing, ends, add } = start();
  add()();
  await timing.settle();
  add();
  await timing.advance(LIMITS.deadlineMs);
  expect(ends).toEqual(['done', 'DEADLINE_EXCEEDED']);
});

test('a result that comes after the end of its wait changes nothing', async () => {
  const { timing, ends, add } = start();
  const [early, late] = [add(), add()];
  early();
  await timing.advance(LIMITS.deadlineMs);
  late();
  await timing.settle();
  expect(ends).toEqual(['done', 'DEADLINE_EXCEEDED']);
});

test('a signal ends only its own waits', async () => {
  const { timing, ends, add } = start();
  const stop = new AbortController();
  for (const { signal } of [stop, stop, new AbortController()]) add({ ...LIMITS, signal });
  stop.abort();
  await timing.settle();
  expect([ends, timing.pending]).toEqual([['CANCELLED', 'CANCELLED', 'waiting'], 1]);
});
