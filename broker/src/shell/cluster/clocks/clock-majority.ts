/** Which time and which time zone count when brokers disagree. */
import { isSameZone } from '../../platform/time-zones.ts';

/** A clock that is further from the majority's is wrong. In milliseconds. */
export const CLOCK_OFFSET_MS_MAX = 5_000;

/**
 * Returns the median of the times. With an even number, the earlier of the two middle times counts: a clock that is behind only delays
 * timers, while one that is ahead fires them early and deletes history for good.
 */
export function majorityTime(timesMs: readonly number[]): number {
  return [...timesMs].sort((left, right) => left - right)[Math.ceil(timesMs.length / 2) - 1] ?? 0;
}

/** Longest gap after the newest record that {@link resumedLogTime} bridges by a clock that no majority has confirmed, in milliseconds. */
const CATCH_UP_MS_MAX = 3_600_000;

/**
 * Returns the timestamp from which a new leader continues its log. Normally that is the time of the newest record.
 *
 * A leader whose clock is far behind that record cannot tell how long the log has been idle. The idle time would be added at once when the
 * clocks agree again, and leases that were granted meanwhile would end early. So such a leader continues from the upper median of the
 * brokers' clocks. `nowMs`: the leader's time. `timesMs`: the times of all brokers that it knows.
 */
export function resumedLogTime(newestRecordMs: number, nowMs: number, timesMs: readonly number[]): number {
  if (newestRecordMs - nowMs <= CLOCK_OFFSET_MS_MAX) return newestRecordMs;
  const laterMs = Math.floor(-majorityTime(timesMs.map((timeMs) => -timeMs)));
  return laterMs - newestRecordMs <= CATCH_UP_MS_MAX ? Math.max(newestRecordMs, laterMs) : newestRecordMs;
}

/** The time zone that all partitions use. */
export interface MajorityZone {
  readonly zone: string;
  /** Whether more than half of the brokers have it. */
  readonly isMajority: boolean;
}

/** Returns the zone of the most brokers. Among equals, it is that of the lowest node id. `zones`: by node id. */
export function majorityZone(zones: ReadonlyMap<number, string>): MajorityZone {
  const ordered = [...zones].sort(([left], [right]) => left - right).map(([, zone]) => zone);
  const counts = ordered.map((zone) => ordered.filter((other) => isSameZone(zone, other)).length);
  const most = Math.max(...counts);
  return { zone: ordered[counts.indexOf(most)] ?? 'UTC', isMajority: most * 2 > ordered.length };
}
