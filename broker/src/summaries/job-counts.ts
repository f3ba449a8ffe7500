/** Splits a count of open jobs from the history into phases: waiting, running and so on. The counts of the history overlap. */

/**
 * An item of the statistic `jobs`, requested with `withLeases`. `waiting` includes the jobs that are `leased` or `backingOff`, and
 * `suspended` includes `leasedSuspended`. `parked` jobs sleep or wait durably, and `failed` ones are stopped by an incident.
 */
export interface JobGroup {
  readonly waiting: number;
  readonly failed: number;
  readonly suspended?: number;
  readonly leased?: number;
  readonly leasedSuspended?: number;
  readonly backingOff?: number;
  readonly backingOffSuspended?: number;
  readonly parked?: number;
}

/** Each open job is in one of these numbers: docs/reference/job-phases.md. */
export type JobsByPhase = Readonly<Record<'waiting' | 'running' | 'sleeping' | 'backingOff' | 'suspended' | 'stopped', number>>;

export function jobsByPhase(group: JobGroup): JobsByPhase {
  const { waiting, failed, suspended, leased = 0, leasedSuspended = 0, backingOff = 0, parked = 0 } = group;
  return {
    waiting: waiting - leased - backingOff,
    running: leased + leasedSuspended,
    sleeping: parked,
    backingOff,
    suspended: (suspended || 0) - leasedSuspended,
    stopped: failed,
  };
}
