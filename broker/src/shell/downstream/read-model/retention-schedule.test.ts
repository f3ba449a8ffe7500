/** The pace of the retention, on a thread whose time is counted. */
import { expect, test } from 'vitest';
import { turn } from '../../platform/event-loop.ts';
import { RetentionSchedule } from './retention-schedule.ts';

/** A slice deletes 200 instances in 20 ms. Returns what is left over after so many rounds, each behind one write. */
async function excessAfter(rounds: number, excess: number, write: { instances: number; ms: number }): Promise<number> {
  let nowMs = 0;
  const due: (() => void)[] = [];
  const platform = {
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    timers: { schedule: (_delayMs: number, run: () => void) => (due.push(run), () => undefined) },
  };
  const schedule = new RetentionSchedule(platform, async () => {
    nowMs += 20;
    excess = Math.max(0, excess - 200);
    return excess > 0;
  });
  for (let round = 0; round < rounds; round++) {
    excess += write.instances;
    schedule.noteWrite(write.ms);
    due.shift()?.();
    await turn();
  }
  return excess;
}

test('it catches up under a load that writes more than a slice between two rounds', async () => {
  expect(await excessAfter(50, 20_000, { instances: 1_000, ms: 80 })).toBeLessThan(1_000);
});

test('without writes a round has one slice, and behind a slow write it is limited', async () => {
  expect(await excessAfter(10, 100_000, { instances: 0, ms: 0 })).toBe(98_000);
  expect(await excessAfter(2, 100_000, { instances: 0, ms: 60_000 })).toBe(89_800);
});
