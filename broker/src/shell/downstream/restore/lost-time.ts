/**
 * Estimates until when the former cluster may have kept running, when a restore or a standby's promotion replaces it. Schedules skip their
 * occurrences up to that time, because the former cluster may have started them already.
 */
import type { Value } from '../../../core/protocol/value-types.ts';
import { UNTIL_RESUME } from '../../../core/protocol/values/timeline.ts';
import { FENCE_POLL_MS, IDLE_FENCE_POLL_MS } from '../archive/pace.ts';
import type { JumpTimes } from './jump.ts';

/** A cluster whose archive works has stopped at most so long after the end of it. An idle one writes least often. Milliseconds. */
const UNARCHIVED_MS_MAX = 60_000;
/** Allows for reading the fence (the document that stops a replaced cluster), stopping, and the difference of the clocks. Milliseconds. */
const STOP_MS = 2_000;

export interface LostTime extends JumpTimes, Pick<Value<'TIMELINE'>, 'promotion'> {
  /** The newest time that the archive has of the cluster, also from before other restores. Milliseconds since 1970. Default: `newestMs`. */
  readonly lastSeenMs?: number | undefined;
  /** Whether the new cluster stays paused until `admin resume`. */
  readonly staysPaused: boolean;
  /** Whether the archive's store charges for requests. An idle cluster then polls it less often, and finds its fence later. */
  readonly isMetered?: boolean | undefined;
}

/**
 * Returns that time: 0 if nothing is lost, and `UNTIL_RESUME` if the former cluster may run until the resume. The newest time is 0 in a
 * restore from copied data folders.
 */
export function lostUntilOf({ promotion, nowMs, newestMs, lastSeenMs = newestMs, staysPaused, isMetered }: LostTime): number {
  if (promotion === 'PLANNED') return 0;
  const stoppedMs = lastSeenMs + UNARCHIVED_MS_MAX;
  if (lastSeenMs > 0 && stoppedMs < nowMs) return stoppedMs;
  if (staysPaused) return UNTIL_RESUME;
  // A former site that is alive goes on until its next poll for the fence.
  const fencedMs = nowMs + (isMetered === true ? IDLE_FENCE_POLL_MS : FENCE_POLL_MS) + STOP_MS;
  return lastSeenMs > 0 ? Math.min(stoppedMs, fencedMs) : fencedMs;
}
