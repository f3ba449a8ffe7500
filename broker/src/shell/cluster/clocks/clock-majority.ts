/** Which time and which time zone count when brokers disagree. */
import { isSameZone } from '../../platform/time-zones.ts';

/** A clock that is further from the majority's is wrong. In milliseconds. */
export const CLOCK_OFFSET_MS_MAX = 5_000;

/**
 * Returns the median of the times. Between two equal halves the earlier one counts: with a clock that is behind, timers
 * are late, while one that is ahead fires them and deletes history for good.
 */
export function majorityTime(timesMs: readonly number[]): number {
  return [...timesMs].sort((left, right) => left - right)[Math.ceil(timesMs.length / 2) - 1] ?? 0;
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
