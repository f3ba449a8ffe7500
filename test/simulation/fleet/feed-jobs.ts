/** Follows the jobs on a stream from a cluster to a proxy, to tell which of them the end of the stream leaves leased. */
import { ActivatedJob } from '@millrace/proto/gateway';
import type { FeedRequest, FeedResponse } from '../../../broker/src/gen/proto/millrace/fleet/v1/job_feed.ts';

export class FeedJobs {
  readonly #open = new Map<number, Uint8Array>();
  #sent = 0;

  /** Those that the proxy has neither confirmed nor returned. */
  get unsettled(): readonly ActivatedJob[] {
    return Array.from(this.#open.values(), (bytes) => ActivatedJob.decode(bytes));
  }

  sent({ jobs }: FeedResponse): void {
    for (const { job } of jobs) this.#open.set(++this.#sent, Uint8Array.from(job));
  }

  received({ confirmed, returned }: FeedRequest): void {
    for (const number of [...confirmed, ...returned]) this.#open.delete(number);
  }
}
