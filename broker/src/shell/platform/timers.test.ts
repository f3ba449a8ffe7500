/** The machine's timers: also for delays longer than one of Node's can hold. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { READ_MS, scheduleAnswerTimeout, systemTimers, type Timers } from './timers.ts';

const DAY_MS = 86_400_000;

describe('a timer', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('fires once, after its delay, even after sixty days', () => {
    const run = vi.fn<() => void>();
    systemTimers.schedule(60 * DAY_MS, run);
    vi.advanceTimersByTime(60 * DAY_MS - 1);
    expect(run).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(run).toHaveBeenCalledTimes(1);
    vi.advanceTimersByTime(100 * DAY_MS);
    expect(run).toHaveBeenCalledTimes(1);
  });

  it('can be taken back, also on a later leg', () => {
    const run = vi.fn<() => void>();
    const cancel = systemTimers.schedule(60 * DAY_MS, run);
    vi.advanceTimersByTime(30 * DAY_MS);
    cancel();
    vi.advanceTimersByTime(60 * DAY_MS);
    expect(run).not.toHaveBeenCalled();
  });

  it('never fires before it is set, however short', () => {
    const run = vi.fn<() => void>();
    systemTimers.schedule(-5, run);
    expect(run).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(run).toHaveBeenCalledTimes(1);
  });
});

describe('the time for an answer', () => {
  it.each([
    [0, 10_000],
    [60_000, 70_000],
  ])('ends on time, and leaves time to read after the thread stood still for %i ms', (stoodMs, endMs) => {
    let nowMs = 0;
    const due: (() => void)[] = [];
    const timers: Timers = {
      schedule(delayMs, run) {
        nowMs += delayMs;
        due.push(run);
        return () => {};
      },
    };
    const expire = vi.fn<() => void>();
    scheduleAnswerTimeout(timers, 10_000, expire);
    const wokeMs = (nowMs += stoodMs);
    due[0]?.();
    expect(expire).not.toHaveBeenCalled();
    due[1]?.();
    expect([expire.mock.calls.length, nowMs, nowMs - wokeMs]).toEqual([1, endMs, READ_MS]);
  });
});
