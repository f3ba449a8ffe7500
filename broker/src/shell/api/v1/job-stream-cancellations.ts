/** Tells the worker of a job stream which of its jobs were canceled. */
import type { CanceledJobs, CancelWatch } from '../../gateway/service/context/canceled-jobs.ts';
import type { JobSelection } from '../../gateway/service/context/job-source.ts';
import type { SharedSubscription } from '../../gateway/service/jobs/shared-demand.ts';

/** Most selections (job type, worker name and tenants) that one stream watches. Beyond it, the one subscribed longest ago is dropped. */
const WATCHES_MAX = 1_024;

type Deliver = SharedSubscription['deliver'];

/** A watch outlives its subscription, because a worker that pauses or drains still runs its jobs. */
export class JobStreamCancellations {
  readonly #canceledJobs: CanceledJobs;
  readonly #revoke: (keys: bigint[]) => void;
  readonly #watches = new Map<string, CancelWatch>();

  constructor(canceledJobs: CanceledJobs, revoke: (keys: bigint[]) => void) {
    this.#canceledJobs = canceledJobs;
    this.#revoke = revoke;
  }

  /**
   * Watches a selection for cancellations. Returns a wrapper of `deliver` that also revokes any job that was canceled just before its
   * delivery.
   */
  watch(selection: JobSelection, deliver: Deliver): Deliver {
    const watch = this.#watchOf(selection);
    return (source, jobs, truncated) => {
      if (!deliver(source, jobs, truncated)) return false;
      const recent = watch.recent();
      if (recent === undefined) return true;
      const keys = jobs.map((job) => source.keyOf(job)).filter((key) => recent.has(key));
      if (keys.length > 0) this.#revoke(keys);
      return true;
    };
  }

  close(): void {
    for (const watch of this.#watches.values()) watch.stop();
    this.#watches.clear();
  }

  #watchOf(selection: JobSelection): CancelWatch {
    const name = JSON.stringify([selection.type, selection.worker, selection.tenantIds]);
    const watch = this.#watches.get(name) ?? this.#canceledJobs.watch(selection, this.#revoke);
    this.#watches.delete(name);
    this.#watches.set(name, watch);
    for (const [oldest, dropped] of this.#watches) {
      if (this.#watches.size <= WATCHES_MAX) break;
      this.#watches.delete(oldest);
      dropped.stop();
    }
    return watch;
  }
}
