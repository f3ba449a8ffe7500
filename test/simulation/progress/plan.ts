/** What a seed draws: the cluster, the applications with their workers, the jobs, and what operators do. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { pick } from '../workers/plan.ts';

const SOURCES = ['job-stream', 'poll', 'push'] as const;
const PIPELINES = ['mergeJobs', 'concatMap', 'mergeMap', 'groupBy', 'bufferTime'] as const;
const INTERCEPTORS = ['circuitBreaker', 'retry', 'idempotency', 'timeOut', 'deadLetter'] as const;
const RESULTS = ['promise', 'observable', 'promised observable', 'step', 'observable step'] as const;
const TYPES = ['charge', 'ship', 'mail'] as const;
const HOUR_MS = 3_600_000;

/** `slow` outlasts a lease. `bad` always throws. `early` is given back until the healthy jobs have begun. `crashing` kills its process. */
export type JobKind = 'healthy' | 'slow' | 'bad' | 'early' | 'crashing';

export interface WorkerPlan {
  readonly form: 'task' | (typeof PIPELINES)[number];
  readonly source: (typeof SOURCES)[number];
  /** A pipeline has one. */
  readonly types: readonly string[];
  /** Further types of a task worker, which never have a job. */
  readonly idleTypes: number;
  readonly max: number;
  readonly leaseMs: number;
  readonly interceptors: readonly (typeof INTERCEPTORS)[number][];
  /** What a handler returns. */
  readonly result: (typeof RESULTS)[number];
  /** A pipeline does not catch the error of a job, and subscribes again with RxJS's `retry`. */
  readonly throws: boolean;
}

/** Equal jobs. Times count from the start of the wave. */
export interface Arrivals {
  readonly type: string;
  readonly kind: JobKind;
  readonly count: number;
  readonly workMs: number;
  readonly fromMs: number;
  readonly gapMs: number;
}

/** It begins when all earlier jobs have ended, and the fleet has been idle for `idleMs`. */
export interface Wave {
  readonly idleMs: number;
  readonly arrivals: readonly Arrivals[];
  readonly actions: readonly { readonly atMs: number; readonly action: 'restart' | 'pause' | 'kill'; readonly app: number }[];
}

export interface Plan {
  /** A `burst` meets equal idle workers. With `backlogs`, types compete for the slots. Only these two have exact shares. */
  readonly theme: 'mixed' | 'burst' | 'backlogs';
  readonly brokers: number;
  readonly partitions: number;
  readonly latencyMs: number;
  readonly attempts: number;
  /** The workers of each application. */
  readonly apps: readonly (readonly WorkerPlan[])[];
  readonly waves: readonly Wave[];
}

export const PLAIN_WORKER: WorkerPlan = {
  form: 'task',
  source: 'job-stream',
  types: ['charge'],
  idleTypes: 0,
  max: 32,
  leaseMs: 60_000,
  interceptors: [],
  result: 'promise',
  throws: false,
};
export const PLAIN_JOBS: Arrivals = { type: 'charge', kind: 'healthy', count: 30, workMs: 100, fromMs: 0, gapMs: 0 };

type Workload = Pick<Plan, 'theme' | 'apps' | 'waves'>;

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

function drawWorker(random: Random, types: readonly string[]): WorkerPlan {
  const form = random.integer(2) === 0 ? 'task' : pick(random, PIPELINES);
  return {
    form,
    source: pick(random, SOURCES),
    types: form === 'task' ? types : [pick(random, types)],
    idleTypes: form === 'task' ? pick(random, [0, 0, 0, 0, 3, 12]) : 0,
    max: pick(random, [1, 4, 8, 32]),
    leaseMs: pick(random, [20_000, 60_000]),
    interceptors: INTERCEPTORS.filter(() => random.integer(4) === 0),
    result: pick(random, ['promise', 'promise', ...RESULTS]),
    throws: form !== 'task' && form !== 'mergeJobs' && random.integer(3) === 0,
  };
}

function drawWave(random: Random, apps: Plan['apps'], idleMs: number, isShort: boolean): Wave {
  const types = [...new Set(apps.flat().flatMap((worker) => worker.types))];
  const healthy = types.map((type) => ({
    ...PLAIN_JOBS,
    type,
    count: pick(random, [3, 12, 40]),
    workMs: pick(random, isShort ? [10, 500] : [10, 500, 3_000]),
    fromMs: pick(random, [0, 0, 5_000]),
    gapMs: pick(random, [0, 0, 50, 250, 1_000]),
  }));
  const sometimes = (oneIn: number, kind: JobKind, count: number, workMs: number): Arrivals[] =>
    random.integer(oneIn) === 0 ? [{ ...PLAIN_JOBS, type: pick(random, types), kind, count, workMs }] : [];
  const arrivals = [
    ...sometimes(3, 'bad', pick(random, [1, 3, 10]), 50),
    ...sometimes(5, 'slow', pick(random, [1, 2]), isShort ? 25_000 : 90_000),
    ...sometimes(5, 'early', pick(random, [1, 10]), 1_000),
    ...(isShort ? [] : sometimes(12, 'crashing', 1, 200)),
    ...healthy,
  ];
  const actions = times(pick(random, [0, 0, 1, 4]), () => ({
    atMs: random.integer(pick(random, [200, 2_000, 15_000])),
    action: pick(random, ['restart', 'restart', 'restart', 'pause', 'pause', 'kill'] as const),
    app: random.integer(apps.length),
  }));
  return { idleMs, arrivals, actions };
}

function drawMixed(random: Random, brokers: number): Workload {
  const types = TYPES.slice(0, 1 + random.integer(TYPES.length));
  const apps = times(pick(random, [1, 1, 2, 4]), () => times(pick(random, [1, 1, 1, 2]), () => drawWorker(random, types)));
  // The members of a cluster exchange packets all the time, which makes their virtual time expensive.
  const idleMs = random.integer(12) === 0 ? 2 * HOUR_MS : 45_000;
  const pausesMs = brokers > 1 || random.integer(2) === 0 ? [2_000] : [2_000, idleMs];
  return { theme: 'mixed', apps, waves: pausesMs.map((pauseMs) => drawWave(random, apps, pauseMs, brokers > 1)) };
}

function drawBurst(random: Random): Workload {
  const types = TYPES.slice(0, pick(random, [1, 1, 3]));
  const worker = { ...PLAIN_WORKER, types, source: pick(random, SOURCES) };
  const apps = times(pick(random, [3, 6, 10]), () => [worker]);
  const wave = (): Wave => {
    const jobs = { ...PLAIN_JOBS, count: (3 * apps.length) / types.length, workMs: 10_000, gapMs: pick(random, [0, 0, 100]) };
    return { idleMs: 2_000, arrivals: types.map((type) => ({ ...jobs, type })), actions: [] };
  };
  return { theme: 'burst', apps, waves: times(2, wave) };
}

function drawBacklogs(random: Random): Workload {
  const worker = { ...PLAIN_WORKER, types: ['charge', 'ship'], max: 8, source: pick(random, SOURCES), idleTypes: pick(random, [0, 0, 6]) };
  const slow = { ...PLAIN_JOBS, count: 40, workMs: 10_000 };
  const fast = { ...PLAIN_JOBS, type: 'ship', count: 80, workMs: 500, fromMs: pick(random, [0, 3_000]) };
  return { theme: 'backlogs', apps: [[worker]], waves: [{ idleMs: 2_000, arrivals: [slow, fast], actions: [] }] };
}

export function drawPlan(random: Random): Plan {
  const draw = pick(random, [drawBurst, drawBacklogs, ...times(8, () => drawMixed)]);
  const brokers = random.integer(draw === drawMixed ? 10 : 3) === 0 ? 2 : 1;
  const cluster = { brokers, partitions: pick(random, [1, brokers, 3]), latencyMs: pick(random, [0.5, 2, 20]) };
  return { ...cluster, attempts: pick(random, [1, 3, 3, 6]), ...draw(random, brokers) };
}
