/** Keeps a job that workers give back again and again (return without using an attempt, as in a drain) from holding up the others. */
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import type { JobRow } from '../state/jobs.ts';
import { announceJob } from './jobs.ts';

/** How many give-backs a job keeps its place in the queue. In a rolling restart, the next worker to get it may be the next to drain. */
const KEEPS_PLACE_MAX = 2;
/** Up to so many give-backs, it is offered again at once. Then it pauses, which lets lower priorities run and slows the loop down. */
const AT_ONCE_MAX = 7;
/** The first pause, which doubles up to the longest, in milliseconds. */
const PAUSE_MS_MIN = 125;
const PAUSE_MS_MAX = 2_000;

/** Whether workers have given the job back again and again in its present attempt. */
export function keepsComingBack({ givenBack }: JobRow): boolean {
  return (givenBack?.count ?? 0) > KEEPS_PLACE_MAX;
}

/**
 * Counts a give-back, and returns the new count. Must be called while the job is still leased, because the queue reads the job's position
 * when the job enters it.
 */
export function countGiveBack(p: Processing, jobKey: number, { givenBack, value }: JobRow): number {
  const count = (givenBack?.count ?? 0) + 1;
  const { processInstanceKey, tenantId } = value;
  p.emit('JOB_GIVE_BACK', 'COUNTED', p.nextKey(), { jobKey, count, goesLast: count > KEEPS_PLACE_MAX, processInstanceKey, tenantId });
  return count;
}

/** Offers a job that has just been given back for the `count`th time, at once or after a pause. */
export function offerGivenBack(p: Processing, key: number, job: Value<'JOB'>, count: number): void {
  if (count <= AT_ONCE_MAX) return announceJob(p, job);
  const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** (count - AT_ONCE_MAX - 1));
  p.emit('JOB', 'POSTPONED', key, { ...job, recurringTime: p.nowMs + pauseMs });
}
