/**
 * Counts jobs and runs (enqueued jobs) by state. Every view takes its figures from here, so that they agree. A job is parked while no
 * worker may take it yet, for example during a durable sleep.
 */
import { jobProcessId } from '../core/protocol/job-definition.ts';
import { type JobGroup, jobsByPhase } from './job-counts.ts';

type ProcessJobs = JobGroup & { readonly tenantId: string; readonly processDefinitionId: string };

/**
 * An item of the statistic `runTypes`: the runs of one job type. `inLine` wait for an earlier run of their sequence, and `lackingWorker`
 * for a worker that can continue them. `hasMoreParked`: not all parked runs were counted.
 */
export interface RunsOfType {
  readonly type: string;
  readonly tenantId: string;
  readonly delayed: number;
  readonly sleeping: number;
  readonly retryingStep: number;
  readonly inLine: number;
  readonly hasMoreParked: boolean;
  readonly failed: number;
  readonly lackingWorker: number;
}

export const COUNTED_STATES = ['DELAYED', 'WAITING', 'RUNNING', 'SLEEPING', 'RETRYING', 'FAILED'] as const;
export type CountedState = (typeof COUNTED_STATES)[number];

export interface StateCounts {
  readonly counts: Readonly<Record<CountedState, number>>;
  /** The states that may have more than were counted. */
  readonly capped: readonly CountedState[];
  /** How many of the waiting and retrying jobs are blocked by a suspension. */
  readonly suspended: number;
}

export function isOfRuns({ tenantId, processDefinitionId }: ProcessJobs, runs: RunsOfType): boolean {
  return tenantId === runs.tenantId && processDefinitionId === jobProcessId(runs.type);
}

/** Combines both statistics. `runs` splits the parked jobs of its job types by cause, and adds the runs that have ended as failed. */
export function countByState(groups: readonly ProcessJobs[], runs: readonly RunsOfType[]): StateCounts {
  const sum = <N extends string>(items: readonly Readonly<Record<N, number>>[], name: N): number =>
    items.reduce((total, item) => total + item[name], 0);
  const phases = groups.map(jobsByPhase);
  const ofProcesses = groups.filter((group) => !runs.some((own) => isOfRuns(group, own))).map(jobsByPhase);
  const suspended = sum(phases, 'suspended');
  const heldBackoffs = groups.reduce((total, { backingOffSuspended = 0 }) => total + backingOffSuspended, 0);
  const counts = {
    DELAYED: sum(runs, 'delayed'),
    WAITING: sum(phases, 'waiting') + suspended - heldBackoffs + sum(runs, 'inLine') + sum(runs, 'lackingWorker'),
    RUNNING: sum(phases, 'running'),
    SLEEPING: sum(ofProcesses, 'sleeping') + sum(runs, 'sleeping'),
    RETRYING: Math.max(0, sum(phases, 'backingOff') + heldBackoffs - sum(runs, 'lackingWorker')) + sum(runs, 'retryingStep'),
    FAILED: sum(phases, 'stopped') + sum(runs, 'failed'),
  };
  const isCapped = runs.some(({ hasMoreParked }) => hasMoreParked);
  return { counts, capped: isCapped ? ['DELAYED', 'WAITING', 'SLEEPING', 'RETRYING'] : [], suspended };
}

/** The counts of each job type that has runs. */
export function countRunTypes<Runs extends RunsOfType>(
  groups: readonly ProcessJobs[],
  runs: readonly Runs[],
): (StateCounts & { readonly runs: Runs })[] {
  const jobsOf = new Map<string, ProcessJobs[]>();
  for (const group of groups) {
    const name = `${group.tenantId} ${group.processDefinitionId}`;
    jobsOf.set(name, [...(jobsOf.get(name) ?? []), group]);
  }
  return runs.map((own) => ({ ...countByState(jobsOf.get(`${own.tenantId} ${jobProcessId(own.type)}`) ?? [], [own]), runs: own }));
}
