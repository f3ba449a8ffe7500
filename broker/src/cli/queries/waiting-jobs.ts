/** Failed jobs that wait for their next try, for `millrace retry`. */
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, type FieldFilter, type Incident, type JobState, MillraceError, type Timer } from '@millrace/client';
import { JOB_TASK_ID } from '../../core/protocol/job-definition.ts';
import { firstPage, ownItems } from './first-page.ts';

const PAGE_SIZE = 1_000;
/** Most jobs that are changed at the same time. */
const CHANGES_MAX = 100;

/** Returns at most `max` jobs in backoff, at the instances and elements that a filter for incidents selects. */
export async function findWaitingJobs(client: Client, filter: FieldFilter<Incident>, max: number): Promise<readonly JobState[]> {
  const { errorType, errorHashCode, ...place } = filter as FieldFilter<Incident> & { readonly errorHashCode?: number };
  // Only incidents have an error type and an error hash, so a filter with those matches no job.
  if (errorType !== undefined || errorHashCode !== undefined || max === 0) return [];
  const found: JobState[] = [];
  // A job with a deadline has been activated again, so it is not waiting.
  const isOpen = { endTime: { $exists: false }, deadline: { $exists: false } };
  const waiting = { ...place, state: 'FAILED', retries: { $gt: 0 }, ...isOpen } as FieldFilter<JobState>;
  for await (const job of client.jobs.search({ filter: waiting, pageSize: Math.min(max, PAGE_SIZE) })) {
    found.push(job);
    if (found.length === max) break;
  }
  const named = filter.rootProcessInstanceKey ?? filter.processInstanceKey;
  return found.length > 0 || named === undefined ? found : await findDelayedJob(client, named);
}

/**
 * Finds the delayed job of an instance. A delay is intentional, so it is ended only if the user names the instance. The history stores the
 * delay as a timer with the key of the job.
 */
async function findDelayedJob(client: Client, processInstanceKey: unknown): Promise<readonly JobState[]> {
  const filter = { processInstanceKey, elementId: JOB_TASK_ID };
  const [timer] = await ownItems(firstPage(client.timers.search({ filter: filter as FieldFilter<Timer>, pageSize: 1 })));
  return timer === undefined ? [] : (await firstPage(client.jobs.search({ filter: { jobKey: String(timer.timerKey) } }))).items;
}

/** What the jobs of {@link findWaitingJobs} are called. */
export function kindOf([first]: readonly JobState[]): string {
  return first?.state === 'FAILED' ? 'failed job' : 'delayed job';
}

/** Offers jobs to workers now, at most `rate` per second. Resolves with the number of those that had still been waiting. */
export async function offerNow(client: Client, jobs: readonly JobState[], rate = Number.POSITIVE_INFINITY): Promise<number> {
  const size = Math.min(CHANGES_MAX, rate);
  let dueMs = 0;
  let offered = 0;
  for (let from = 0; from < jobs.length; from += size) {
    if (dueMs > performance.now()) await wait(dueMs - performance.now());
    dueMs = performance.now() + (1_000 * size) / rate;
    const answers = await Promise.all(jobs.slice(from, from + size).map(({ jobKey }) => endBackoff(client, jobKey)));
    offered += answers.filter((isOffered) => isOffered).length;
  }
  return offered;
}

async function endBackoff(client: Client, jobKey: JobState['jobKey']): Promise<boolean> {
  try {
    await client.updateJob({ jobKey, endBackoff: true });
    return true;
  } catch (error) {
    // Its time has come meanwhile, or its instance has ended.
    if (MillraceError.is(error) && (error.code === 'FAILED_PRECONDITION' || error.code === 'NOT_FOUND')) return false;
    throw error;
  }
}
