/** Counts jobs and runs by state. Every view takes its figures from here, so that they agree. */
import { jobProcessId } from '../core/protocol/job-definition.ts';
import { type JobGroup, jobsByPhase } from './job-counts.ts';

type ProcessJobs = JobGroup & { readonly tenantId: string; readonly processDefinitionId: string };

/** An item of the statistic `runTypes`. */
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
  /** Those of the waiting and the retrying ones that a suspension holds. */
  readonly suspended: number;
}

export function isOfRuns({ tenantId, processDefinitionId }: ProcessJobs, runs: RunsOfType): boolean {
  return tenantId === runs.tenantId && processDefinitionId === jobProcessId(runs.type);
}

/** `runs` tell the parked jobs of their groups apart, and add those that have ended as failed. */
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
