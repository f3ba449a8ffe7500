/**
 * Measures the age of archived objects, to decide when they expire. Only time that a leader has seen pass counts, so neither a clock that
 * jumps ahead nor an outage makes anything older. A moment is one sample: the newest restorable time, and the total time passed.
 */
import type { Moment } from '../format/retention-notes.ts';

/** Beyond so many moments, every second one is dropped. Then objects expire a little later. */
const MOMENTS_MAX = 1_000;

/** Adds the present moment. `passedMs`: since the last one, by the monotonic clock. Those that `keepMs` does not need are dropped. */
export function withMoment(moments: readonly Moment[], timeMs: number, passedMs: number, keepMs: number): readonly Moment[] {
  const last = moments.at(-1);
  // The passed time cannot grow faster than the newest restorable time, so it stands still while a partition is not archived.
  const totalMs = last === undefined ? 0 : last.passedMs + Math.floor(Math.max(0, Math.min(passedMs, timeMs - last.timeMs)));
  const needed = moments.slice(Math.max(0, lastOlder(moments, totalMs - keepMs)));
  return [...(needed.length < MOMENTS_MAX ? needed : needed.filter((_, index) => index % 2 === 0)), { timeMs, passedMs: totalMs }];
}

/** All that has a time stamp before the result is at least `ageMs` old. */
export function timeBefore(moments: readonly Moment[], ageMs: number): number {
  const last = moments.at(-1);
  const index = lastOlder(moments, (last?.passedMs ?? 0) - ageMs);
  if (last === undefined || index < 0) return Number.NEGATIVE_INFINITY;
  // The clock may have been set back since.
  return Math.min(last.timeMs - ageMs, ...moments.slice(index).map(({ timeMs }) => timeMs));
}

function lastOlder(moments: readonly Moment[], passedMs: number): number {
  return moments.findLastIndex((moment) => moment.passedMs <= passedMs);
}
