/** Requests to other partitions are repeated when they may be lost, not only after their wait. */
import { expect, test } from 'vitest';
import type { Engine } from '../../../../core/engine/engine.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { systemTimers } from '../../../platform/timers.ts';
import { DueCommands } from './due-commands.ts';
import { LogClock } from './log-clock.ts';

test('a new leader repeats what is not answered, and so does one that can reach another partition again', () => {
  let nowMs = 1_000;
  let sentAtMs = 900;
  const request = { valueType: 'SIGNAL', intent: 'RETRY', key: 1 } as AnyCommand;
  const engine = {
    state: { timeline: { isPaused: false } },
    nextDueAtMs: () => 60_000,
    due: (_nowMs: number, _max: number, lostBeforeMs = -1) => (sentAtMs < lostBeforeMs ? [request] : []),
  } as unknown as Engine;
  const clock = new LogClock({ nowMs: () => nowMs, monotonicMs: () => nowMs }, 0, () => undefined);
  let wakes = 0;
  const due = new DueCommands({ engine, clock, timers: systemTimers, holdsStarts: () => false, load: async () => {} }, () => wakes++);
  /** Collects commands until there is none, and sends each request. */
  const sent = (): number => {
    let count = 0;
    for (let commands = due.collect(); commands.length > 0; commands = due.collect()) {
      count += commands.length;
      const records = commands.map(() => ({}) as AnyRecord);
      for (const record of records) due.appended(record);
      expect(due.collect()).toEqual([]);
      sentAtMs = clock.nowMs();
      for (const record of records) due.processed(record);
    }
    return count;
  };
  expect(sent()).toBe(1);
  nowMs += 100;
  expect(sent()).toBe(0);
  due.repeatRequests();
  expect(wakes).toBe(1);
  expect([sent(), sent()]).toEqual([1, 0]);
  // Also if no time has passed since they were sent.
  due.repeatRequests();
  expect([sent(), sent()]).toEqual([1, 0]);
  due.stop();
});
