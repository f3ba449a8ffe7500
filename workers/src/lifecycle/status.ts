/** What a worker is doing, as a value that can be observed. */
import { defer, map, type Observable, Subject, startWith } from 'rxjs';
import type { Cluster, ClusterRole } from '../connection/cluster.ts';
import type { HealthState } from '../connection/cluster-health.ts';
import type { CreditPool } from '../flow-control/credit-pool.ts';
import type { SourceMode } from '../sources/source.ts';
import type { Task } from '../task.ts';

/** State of the whole worker. */
export type WorkerState = 'running' | 'draining' | 'closed';

/** How the jobs of one type come from one cluster. */
export interface SourceStatus {
  readonly type: string;
  /** How jobs are fetched. `none` while that is undecided, while paused, or when the broker does not offer the chosen source. */
  readonly mode: SourceMode | 'none';
  /** `opening`, `open`, `lost`, `refused`, `paused` or `unsupported`. */
  readonly state: string;
}

/** State of one cluster. */
export interface ClusterStatus {
  readonly id: string;
  readonly role: ClusterRole;
  readonly health: HealthState;
  /** Why it is down. */
  readonly problem: string | undefined;
  readonly sources: readonly SourceStatus[];
}

/** State of a worker. */
export interface WorkerStatus {
  readonly state: WorkerState;
  readonly clusters: readonly ClusterStatus[];
  /** The worker's capacity in credits (job slots). `held` of them are taken by jobs, and `requested` are reserved for jobs to come. */
  readonly max: number;
  readonly held: number;
  readonly requested: number;
}

/** Holds the current status of a worker, and emits its changes. */
export interface StatusKeeper {
  now(): WorkerStatus;
  readonly changes$: Observable<WorkerStatus>;
  setState(state: WorkerState): void;
  setSource(clusterId: string, type: string, mode: SourceMode | 'none', state: string): void;
  /** Emits the status, because a part of it has changed. */
  changed(): void;
}

/** Keeps the state of a worker that has just started. */
export function createStatus(
  pool: Pick<CreditPool, 'max' | 'held' | 'requested'>,
  clusters: readonly Cluster[],
  tasks: readonly Task[],
): StatusKeeper {
  let state: WorkerState = 'running';
  const indexes = new Map(tasks.map(({ type }, index) => [type, index]));
  const sources = new Map<string, SourceStatus[]>(
    clusters.map(({ id }) => [id, tasks.map(({ type }) => ({ type, mode: 'none', state: 'opening' }))]),
  );
  const now = (): WorkerStatus => ({
    state,
    max: pool.max,
    held: pool.held,
    requested: pool.requested,
    clusters: clusters.map(({ id, role, health }) => ({
      id,
      role,
      health: health.state,
      problem: health.problem,
      sources: [...(sources.get(id) ?? [])],
    })),
  });
  // A status has an entry for each job type, so it is built only for subscribers. With thousands of types, each of which reports its
  // changes, building it eagerly would make the start take minutes.
  const changes = new Subject<void>();
  const changed = () => {
    changes.next();
    if (state === 'closed') changes.complete();
  };
  return {
    now,
    changes$: defer(() => changes.pipe(startWith(undefined), map(now))),
    setState(next) {
      state = next;
      changed();
    },
    setSource(clusterId, type, mode, sourceState) {
      const ofCluster = sources.get(clusterId);
      const index = indexes.get(type);
      if (ofCluster === undefined || index === undefined) return;
      ofCluster[index] = { type, mode, state: sourceState };
      changed();
    },
    changed,
  };
}
