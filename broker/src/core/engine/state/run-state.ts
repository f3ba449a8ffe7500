/**
 * Decides the state of an open run, which is that of its job. Each event says on its own which state it leaves, so a change needs no
 * record beside it. The appliers and the history both ask here, and `test/features/runs/run-state.test.ts` compares them.
 */

import { NO_KEY } from '../../protocol/key.ts';
import type { Intent, Value } from '../../protocol/value-types.ts';
import type { RunState } from '../../protocol/values/run.ts';
import type { ElementInstances } from './element-instances.ts';
import { isBlocked, isDelayed, type JobRow, type JobState } from './jobs.ts';

type Job = Value<'JOB'>;

/** The events of JOB that give an open job a new state. An error that is caught ends the job instead. */
export const JOB_STATE_AFTER = {
  CREATED: () => 'ACTIVATABLE',
  TIMED_OUT: () => 'ACTIVATABLE',
  YIELDED: () => 'ACTIVATABLE',
  RECURRED_AFTER_BACKOFF: () => 'ACTIVATABLE',
  UNPARKED: () => 'ACTIVATABLE',
  FAILED: ({ retries, recurringTime }) => (retries <= 0 || recurringTime >= 0 ? 'FAILED' : 'ACTIVATABLE'),
  DELAYED: () => 'FAILED',
  POSTPONED: () => 'FAILED',
  ERROR_THROWN: () => 'ERROR_THROWN',
  PARKED: () => 'PARKED',
} as const satisfies { readonly [I in Intent<'JOB'>]?: (job: Job) => JobState };

export function runStateOf(job: JobRow): RunState {
  switch (job.state) {
    case 'ACTIVATED':
      return 'RUNNING';
    case 'ACTIVATABLE':
    case 'SUSPENDED':
    case 'REPORTED':
      return 'WAITING';
    case 'PARKED':
      if (isBlocked(job)) return 'WAITING';
      return job.value.stepDueAt < 0 ? 'SLEEPING' : 'RETRYING';
    case 'ERROR_THROWN':
      return 'FAILED';
    case 'FAILED':
      if (job.value.recurringTime < 0) return 'FAILED';
      if (lacksWorker(job)) return 'WAITING';
      return isDelayed(job) ? 'DELAYED' : 'RETRYING';
  }
}

/** When a run that is DELAYED or RETRYING goes on. */
export function dueAtOf({ state, value }: JobRow): number {
  return state === 'PARKED' && value.stepDueAt >= 0 ? value.stepDueAt : value.recurringTime;
}

/** Whether a job waits because the last worker that asked for it could not continue its journal. */
export function lacksWorker({ state, value }: JobRow): boolean {
  return value.handBacks > 0 && (state === 'ACTIVATABLE' || (state === 'FAILED' && value.recurringTime >= 0));
}

/** The element instance of the job of a run; -1 if there is none. A modification can add more, and then the latest job counts. */
export function taskOfRun(elements: ElementInstances, key: number): number {
  const jobKeyOf = (taskKey: number): number => elements.get(taskKey)?.jobKey ?? NO_KEY;
  let latest = -1;
  for (const taskKey of elements.children(key)) if (latest < 0 || jobKeyOf(taskKey) > jobKeyOf(latest)) latest = taskKey;
  return latest;
}

/** A run has no job between the end of that and its own, or if that could not be created. */
export function runStateWithoutJob(hasIncident: boolean): RunState {
  return hasIncident ? 'FAILED' : 'WAITING';
}
