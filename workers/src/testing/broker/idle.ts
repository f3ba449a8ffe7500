/**
 * Decides whether a test broker is idle, and if not, why. It never waits for a quiet period. It looks at the log's records, at which
 * workers ask for jobs, and at the jobs that suspensions and job type limits hold back ("restraints").
 */
import type { InProcessBroker, Restraints } from '@millrace/broker/in-process';
import type { StartedWorkers } from './started-workers.ts';
import type { DueDate, WaitingJob, Waits } from './waits.ts';

/** What decides whether a broker is idle. */
export interface IdleParts {
  readonly engine: Pick<InProcessBroker, 'settled' | 'demands' | 'restraints'>;
  readonly waits: Waits;
  /** The workers in this process. They are asked directly, because the broker does not see a worker between two of its polls. */
  readonly workers: Pick<StartedWorkers, 'asksFor' | 'holds'>;
  readonly nowMs: () => number;
}

/** Reasons named at most. */
const REASONS_MAX = 5;

/** The dates at which the broker acts by itself. Those of suspended jobs and timers pass without an effect. */
export function dueDates(waits: Waits, { suspendedKeys, dueAtMs }: Restraints): readonly Omit<DueDate, 'key'>[] {
  const dues = waits.dues().filter(({ key }) => !suspendedKeys.has(key));
  return [...dues, { what: 'next step of a limit or a resumption', atMs: dueAtMs }];
}

/** What keeps a job from going on, whatever workers do. */
export function restraintOf(job: WaitingJob, restraints: Restraints): 'suspended' | 'limited' | undefined {
  if (restraints.suspendedKeys.has(job.key)) return 'suspended';
  return job.state === 'waiting' ? restraints.ofJobType(job.tenantId, job.type) : undefined;
}

/** Why the broker is not idle. Empty when only time, people or messages can cause progress. Jobs of the types in `ignore` do not count. */
export function busyReasons({ engine, waits, workers, nowMs }: IdleParts, ignore: readonly string[] = []): readonly string[] {
  const demands = engine.demands();
  const restraints = engine.restraints();
  const isServed = ({ type, tenantId }: WaitingJob) => {
    const open = demands.filter((demand) => demand.type === type);
    if (open.length === 0) return workers.asksFor(type);
    return open.some(({ tenantIds }) => tenantIds.length === 0 || tenantIds.includes(tenantId));
  };
  const isHeldByWorker = ({ type, worker }: WaitingJob) =>
    workers.holds(type) || demands.some((demand) => demand.type === type && demand.worker === worker);
  const reasons: string[] = [];
  if (!engine.settled()) reasons.push('commands are being processed');
  for (const hop of waits.remoteRequests) reasons.push(`${hop} waits for another partition`);
  if (restraints.isExchanging) reasons.push('partitions exchange the permits of a limit');
  for (const { what, atMs } of dueDates(waits, restraints)) if (atMs <= nowMs()) reasons.push(`the ${what} is due`);
  for (const job of waits.jobs.values()) {
    if (ignore.includes(job.type) || restraintOf(job, restraints) !== undefined) continue;
    const name = `job ${job.key} of type '${job.type}' at '${job.elementId}'`;
    if (job.state === 'waiting' && isServed(job)) reasons.push(`${name} waits for a worker that asks for such jobs`);
    if (job.state === 'held' && isHeldByWorker(job)) reasons.push(`${name} is worked on by '${job.worker}'`);
  }
  return reasons.length <= REASONS_MAX ? reasons : [...reasons.slice(0, REASONS_MAX), `and ${reasons.length - REASONS_MAX} more`];
}
