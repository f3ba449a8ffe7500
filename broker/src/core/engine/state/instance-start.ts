/**
 * Says when an instance counts as begun, for early messages: a message that is published without a time to live still reaches the instances
 * that had begun by then, even if they subscribe only later.
 */
import type { ElementInstanceRow } from './element-instances.ts';
import type { State } from './state.ts';

/**
 * When the instance of an element began, in milliseconds since 1970; 0 for long ago. A called instance began with its caller, and a
 * retry with the run that it repeats.
 */
export function startOf({ elements, jobs }: State, { processInstanceKey, jobKey }: ElementInstanceRow): number {
  const startedAt = elements.get(processInstanceKey)?.startedAt ?? 0;
  const job = startedAt > 0 ? undefined : jobs.get(jobKey)?.value;
  if (job === undefined) return startedAt;
  return job.run.firstEnqueuedAt < 0 ? Math.max(0, job.enqueuedAt) : inheritedStart(job.run.firstEnqueuedAt);
}

/**
 * The start that a called or retried instance inherits. It is a millisecond earlier, because ties are decided by key, and the heir's key is
 * too late. It is never 0, which means none.
 */
export function inheritedStart(startMs: number): number {
  return Math.max(1, startMs - 1);
}
