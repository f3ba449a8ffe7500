/** Tests the shared timer against a timer for each call. */
import { expect, test } from 'vitest';
import { createSeededRandom } from './random.ts';
import { SameDelay } from './same-delay.ts';
import { createSimClock } from './simulated/sim-clock.ts';
import { createSimScheduler } from './simulated/sim-scheduler.ts';
import { createSimTimers } from './simulated/sim-timers.ts';
import type { Cancel } from './timers.ts';

const DELAY_MS = 100;

test.each([1, 2, 3])('each call that is not cancelled runs once, after the delay: seed %i', async (seed) => {
  const random = createSeededRandom(seed);
  const scheduler = createSimScheduler(createSeededRandom(seed));
  const timers = createSimTimers(scheduler);
  const shared = new SameDelay(DELAY_MS, createSimClock(scheduler), timers);
  const ran = { shared: [] as string[], own: [] as string[] };
  const cancels: Cancel[] = [];
  for (let call = 0; call < 500; call++) {
    const note = (list: string[]) => () => void list.push(`${call} at ${scheduler.elapsedMs()}`);
    const both = [shared.schedule(note(ran.shared)), timers.schedule(DELAY_MS, note(ran.own))];
    cancels.push(() => {
      for (const cancel of both) cancel();
    });
    // Some of these have run, or were cancelled before.
    cancels.at(-1 - random.integer(12))?.();
    await scheduler.runFor(random.integer(50) === 0 ? 3 * DELAY_MS : random.integer(30));
  }
  await scheduler.runFor(DELAY_MS);
  expect(ran.own.length).toBeGreaterThan(100);
  expect(ran.shared.toSorted()).toEqual(ran.own.toSorted());
});

test('many calls need one timer', () => {
  let count = 0;
  const timers = { schedule: () => (count++, () => {}) };
  const shared = new SameDelay(DELAY_MS, { nowMs: () => 0, monotonicMs: () => 0 }, timers);
  for (let call = 0; call < 100; call++) shared.schedule(() => {})();
  expect(count).toBe(1);
});
