/** Offers the jobs of an instance that has arrived or was thawed. */
import type { InstanceRows } from '../../../protocol/values/instance-rows.ts';
import { announceJob } from '../../jobs/jobs.ts';
import { assignBuckets } from '../../jobs/limits/job-keys.ts';
import type { Processing } from '../../processing/processing.ts';

/** Buckets do not travel, because they name the revision of a limit in one cluster. */
export function offerJobs(p: Processing, { jobs }: InstanceRows): void {
  for (const { key, state, value } of jobs) {
    const limit = p.state.jobLimits.ofJob(value.type, value.run.queue);
    if (limit !== undefined) assignBuckets(p, limit, [key]);
    if (state === 'ACTIVATABLE') announceJob(p, value);
  }
}
