/** Directed plans, each for one way in which a queue can stall or skip work. The usual invariants judge them. */
import { type Arrivals, PLAIN_JOBS, PLAIN_WORKER, type Plan, times, type Wave, type WorkerPlan } from './plan.ts';

function planOf(
  apps: readonly (readonly Partial<WorkerPlan>[])[],
  arrivals: readonly Partial<Arrivals>[],
  actions: Wave['actions'] = [],
): Plan {
  return {
    theme: 'mixed',
    brokers: 1,
    partitions: 1,
    latencyMs: 20,
    attempts: 3,
    apps: apps.map((workers) => workers.map((worker) => ({ ...PLAIN_WORKER, ...worker }))),
    waves: [{ idleMs: 2_000, arrivals: arrivals.map((jobs) => ({ ...PLAIN_JOBS, ...jobs })), actions }],
  };
}

const types = ['charge', 'ship'];
const restarts = times(12, (index) => ({ atMs: 500 + 1_020 * index, action: 'restart' as const, app: 0 }));

export const scenarios = {
  'bad jobs before a circuit breaker': planOf(
    [[{ form: 'mergeJobs', max: 16, interceptors: ['circuitBreaker'] }]],
    [
      { kind: 'bad', count: 10 },
      { fromMs: 1_000, gapMs: 1_000 },
    ],
  ),
  'a slow concatMap': planOf([[{ form: 'concatMap' }]], [{ count: 40, workMs: 3_000 }]),
  'an async handler returns an Observable': planOf([[{ result: 'promised observable' }]], [{ count: 3 }]),
  'two types with equal idempotency keys': planOf(
    [[{ types, interceptors: ['idempotency'] }]],
    [{ count: 3 }, { type: 'ship', count: 3, fromMs: 1_000 }],
  ),
  'backlogs of a slow and a fast type': {
    ...planOf(
      [[{ types, max: 8 }]],
      [
        { count: 40, workMs: 10_000 },
        { type: 'ship', count: 80, workMs: 500 },
      ],
    ),
    theme: 'backlogs',
  },
  'a burst for ten idle workers': {
    ...planOf(
      times(10, () => [{}]),
      [{ workMs: 10_000 }],
    ),
    theme: 'burst',
  },
  'an operator throws before retry': planOf([[{ form: 'concatMap', throws: true }]], [{ kind: 'bad', count: 1 }, { count: 9 }]),
  'a polling worker restarts while jobs arrive': planOf([[{ source: 'poll' }]], [{ count: 50, gapMs: 250, workMs: 10 }], restarts),
  'an idle and a busy worker share a process': planOf([[{}, { types: ['ship'] }]], [{ count: 3, workMs: 5_000 }], restarts.slice(0, 1)),
  'a burst for a small push worker': planOf([[{ source: 'push', max: 4 }]], [{ workMs: 3_000 }]),
  'a polling worker has many idle types': planOf([[{ source: 'poll', max: 16, idleTypes: 14 }]], [{ count: 60, workMs: 5_000 }]),
  'jobs are given back again and again': planOf(
    [[{ max: 2 }]],
    [
      { kind: 'early', count: 4, workMs: 15_000 },
      { count: 5, fromMs: 500 },
    ],
  ),
} as const satisfies Record<string, Plan>;
