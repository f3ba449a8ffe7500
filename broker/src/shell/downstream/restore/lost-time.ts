/** Says how long the timeline that a restore or a promotion replaces may have gone on. Schedules leave out their times until then. */
import type { Value } from '../../../core/protocol/value-types.ts';
import { UNTIL_RESUME } from '../../../core/protocol/values/timeline.ts';
import { FENCE_POLL_MS, IDLE_FENCE_POLL_MS } from '../archive/pace.ts';
import type { JumpTimes } from './jump.ts';

/** A cluster whose archive works has stopped at most so long after the end of it. An idle one writes least often. Milliseconds. */
const UNARCHIVED_MS_MAX = 60_000;
/** Allows for the read of the fence, the stop of the broker, and the difference of the clocks. Milliseconds. */
const STOP_MS = 2_000;

export interface LostTime extends JumpTimes, Pick<Value<'TIMELINE'>, 'promotion'> {
  /** The newest time of any timeline of the cluster, in milliseconds since 1970. Default: `newestMs`. */
  readonly lastSeenMs?: number | undefined;
  /** Whether it waits for `admin resume`. */
  readonly staysPaused: boolean;
  /** Whether the archive is metered, so that an idle cluster finds its fence later. */
  readonly isMetered?: boolean | undefined;
}

/** Returns `lostUntil` of TIMELINE RESTORED. The copy of a folder has no newest time. */
export function lostUntilOf({ promotion, nowMs, newestMs, lastSeenMs = newestMs, staysPaused, isMetered }: LostTime): number {
  if (promotion === 'PLANNED') return 0;
  const stoppedMs = lastSeenMs + UNARCHIVED_MS_MAX;
  if (lastSeenMs > 0 && stoppedMs < nowMs) return stoppedMs;
  if (staysPaused) return UNTIL_RESUME;
  // A former site that is alive goes on until its next look for the fence.
  const fencedMs = nowMs + (isMetered === true ? IDLE_FENCE_POLL_MS : FENCE_POLL_MS) + STOP_MS;
  return lastSeenMs > 0 ? Math.min(stoppedMs, fencedMs) : fencedMs;
}
