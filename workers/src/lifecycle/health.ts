/** Whether a worker can get jobs, for the health route of a service. */
import type { ClusterStatus, WorkerStatus } from './status.ts';

/** The answer to a readiness probe. */
export interface WorkerHealth {
  /** The worker runs, and one of its clusters serves every job type that is not paused. */
  readonly ready: boolean;
  /** Why it is not ready. */
  readonly problem?: string;
}

export function healthOf({ state, clusters }: WorkerStatus): WorkerHealth {
  const problems = state === 'running' ? clusters.map(problemOf) : [`the worker is ${state}`];
  return problems.includes(undefined) ? { ready: true } : { ready: false, problem: problems.join('; ') };
}

function problemOf({ id, health, problem, sources }: ClusterStatus): string | undefined {
  if (health !== 'up') return `cluster ${id} ${health === 'down' ? `is down: ${problem}` : 'has not served the worker yet'}`;
  const idle = sources.find(({ state }) => state !== 'open' && state !== 'paused');
  return idle && `the source of '${idle.type}' in cluster ${id} is ${idle.state}`;
}
