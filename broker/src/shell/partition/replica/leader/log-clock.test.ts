/** Tests the clock of the log over a system clock that the test moves. */
import { expect, test } from 'vitest';
import { LogClock } from './log-clock.ts';

/** A machine whose system clock can be set while real time passes. */
function machine(nowMs: number) {
  const state = { nowMs, monotonicMs: 500.25 };
  return {
    clock: { nowMs: () => Math.floor(state.nowMs), monotonicMs: () => state.monotonicMs },
    pass(ms: number): void {
      state.nowMs += ms;
      state.monotonicMs += ms;
    },
    set(byMs: number): void {
      state.nowMs += byMs;
    },
  };
}

test('a clock that was set back: time goes on at the pace of the monotonic clock, and follows the clock when it is ahead again', () => {
  const { clock, pass, set } = machine(1_000_000);
  const told: number[] = [];
  const time = new LogClock(clock, 0, (byMs) => told.push(byMs));
  expect(time.nowMs()).toBe(1_000_000);
  pass(10);
  expect(time.nowMs()).toBe(1_000_010);
  set(-600_000);
  expect(time.nowMs()).toBe(1_000_010);
  pass(3000);
  expect(time.nowMs()).toBe(1_003_010);
  // Asked a thousand times within a second, it is not slower: fractions are not lost.
  for (let step = 0; step < 1000; step++) {
    pass(0.75);
    time.nowMs();
  }
  expect(time.nowMs()).toBe(1_003_760);
  set(700_000);
  expect(time.nowMs()).toBe(clock.nowMs());
  pass(5);
  expect(time.nowMs()).toBe(clock.nowMs());
  expect(told).toEqual([600_000]);
});

test('after a restart it goes on from the newest record', () => {
  const { clock, pass } = machine(1_000_000);
  const time = new LogClock(clock, 5_000_000, () => {});
  expect(time.nowMs()).toBe(5_000_000);
  pass(1234);
  expect(time.nowMs()).toBe(5_001_234);
});

test('a pinned clock stays pinned after a later time was taken, also for the next leader', () => {
  let monotonicMs = 0;
  const pinned = { nowMs: () => 5_000, monotonicMs: () => monotonicMs };
  const first = new LogClock(pinned, 0, () => undefined);
  const next = new LogClock(pinned, first.laterMs(), () => undefined);
  for (; monotonicMs < 3_000; monotonicMs += 500) expect([first.nowMs(), next.nowMs()]).toEqual([5_001, 5_001]);
});
