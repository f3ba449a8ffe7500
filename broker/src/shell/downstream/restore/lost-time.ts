/** Says how long the timeline that a restore or a promotion replaces may have gone on. Schedules leave out their times until then. */
import type { Value } from '../../../core/protocol/value-types.ts';
import { UNTIL_RESUME } from '../../../core/protocol/values/timeline.ts';
import type { JumpTimes } from './jump.ts';

/** A cluster whose archive works has stopped at most so long after the end of it. An idle one writes least often. Milliseconds. */
const UNARCHIVED_MS_MAX = 60_000;

export interface LostTime extends JumpTimes, Pick<Value<'TIMELINE'>, 'promotion'> {
  /** The newest time of any timeline of the cluster, in milliseconds since 1970. Default: `newestMs`. */
  readonly lastSeenMs?: number | undefined;
  /** Whether it waits for `admin resume`. */
  readonly staysPaused: boolean;
}

/** Returns `lostUntil` of TIMELINE RESTORED. The copy of a folder has no newest time. */
export function lostUntilOf({ promotion, nowMs, newestMs, lastSeenMs = newestMs, staysPaused }: LostTime): number {
  if (promotion === 'PLANNED') return 0;
  const stoppedMs = lastSeenMs + UNARCHIVED_MS_MAX;
  if (lastSeenMs > 0 && stoppedMs < nowMs) return stoppedMs;
  return staysPaused ? UNTIL_RESUME : nowMs;
}
