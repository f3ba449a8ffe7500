/**
 * Tells listeners which jobs of a partition were canceled while a worker had them, so that the workers can stop. Jobs that are canceled in
 * one task of the event loop share a notice.
 */
import type { Cancel } from '../../../platform/timers.ts';
import type { CanceledJob, CanceledJobsListener } from '../partition.ts';

/** Most jobs in one notice. */
const NOTICE_JOBS_MAX = 1_000;

export class CancelNotices {
  readonly #listeners = new Set<CanceledJobsListener>();
  #waiting: CanceledJob[] = [];

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  listen(listener: CanceledJobsListener): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The listeners hear of it after the current task, so they never run inside the processing of a command. */
  add(job: CanceledJob): void {
    if (this.hasListeners && this.#waiting.push(job) === 1) queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    const jobs = this.#waiting;
    this.#waiting = [];
    for (let from = 0; from < jobs.length; from += NOTICE_JOBS_MAX) {
      const notice = jobs.slice(from, from + NOTICE_JOBS_MAX);
      for (const listener of [...this.#listeners]) listener(notice);
    }
  }
}
