/** This file opens no connection, because the timers of one would be counted. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { StreamWatch } from './stream-watch.ts';

afterEach(() => void vi.useRealTimers());

describe('the watch over streams', () => {
  it.each([
    ['ends them after two missed probes', [false, false], true, 1],
    ['bears single missed probes', [false, true, false, true], true, 0],
    ['leaves them when no other gateway answers', [false, false, false, false], false, 0],
  ])('%s', async (_name, answers, isOtherUp, expected) => {
    vi.useFakeTimers();
    const probe = vi.fn<() => Promise<boolean>>(async () => answers.shift() ?? true);
    const watch = new StreamWatch({ address: 'a', probe }, [{ address: 'b', probe: async () => isOtherUp }]);
    const abandon = vi.fn<() => void>();
    const end = watch.add(abandon);
    await vi.advanceTimersByTimeAsync(5_000);
    expect(abandon).toHaveBeenCalledTimes(expected);
    end();
    probe.mockClear();
    await vi.advanceTimersByTimeAsync(5_000);
    expect([probe.mock.calls.length, vi.getTimerCount()]).toEqual([0, 0]);
  });
});
