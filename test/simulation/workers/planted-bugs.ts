/** Faults of a worker that the simulation must find, each with the first seed that does. */

import { Cluster } from '../../../workers/src/connection/cluster.ts';
import { AttemptClock } from '../../../workers/src/execution/attempt-clock.ts';
import { JobRun } from '../../../workers/src/execution/job-run.ts';
import { CreditCounts } from '../../../workers/src/flow-control/credit-counts.ts';
import { CreditPool, type JobTypeOptions } from '../../../workers/src/flow-control/credit-pool.ts';
import type { DemandLimit } from '../../../workers/src/flow-control/demand-limit.ts';
import { KeyTurns } from '../../../workers/src/rx/key-turns.ts';
import { type Ends, OpenJobs } from '../../../workers/src/rx/open-jobs.ts';
import { PushLag } from '../../../workers/src/sources/push-lag.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug } from '../simulation.ts';
import { runSeed, type SeedOutcome } from './world.ts';

export interface PlantedBug extends Bug {
  readonly member: PlantedMember;
}

type Method = (...args: never[]) => unknown;

/** Replaces a method by one that can call the sound one. */
function around<T extends object>(
  prototype: T,
  name: keyof T & string,
  faulty: (sound: (...args: unknown[]) => never, ...args: never[]) => unknown,
): PlantedMember {
  const sound = prototype[name] as Method;
  const value = function (this: T, ...args: never[]) {
    return faulty((...given) => sound.apply(this, given as never[]) as never, ...args);
  };
  return [prototype, name, { value }];
}

/** Its requests are counted, but not those that the broker has kept over a quiet time. */
const countingRequestsOnly = ({ admit: _, ...limit }: DemandLimit): DemandLimit => ({ ...limit, allowance: () => limit.allowance() });

const awaitingTheJob = ({ ofJob }: Ends): Ends => ({ ofJob, ofAttempt: ofJob });

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'a further attempt gets the job without its checkpoints',
    seed: 1,
    breaks: /the last checkpoint is/,
    member: around(JobRun.prototype, 'readAgain', (sound, from) => {
      const job: { variables: object } = sound(from);
      return { ...job, variables: { ...job.variables, page: 0 } };
    }),
  },
  {
    name: 'the result of a handler that obeys its signal is kept',
    seed: 1,
    breaks: /told to stop/,
    member: [JobRun.prototype, 'isWatched', { get: () => false }],
  },
  {
    name: 'finished work is dropped after the end of its lease',
    seed: 859,
    breaks: /finished work/,
    member: [JobRun.prototype, 'isWatched', { get: () => true }],
  },
  {
    name: 'interceptors take a lost job for a failure',
    seed: 1,
    breaks: /counted \d+ failures/,
    member: [JobRun.prototype, 'lost', { get: () => undefined }],
  },
  {
    name: 'a worker that stood still reports a failure after its lease',
    seed: 263,
    breaks: /told to stop \(ended\)/,
    member: [JobRun.prototype, 'checkLease', { value: () => {} }],
  },
  {
    name: 'the wait for a turn counts towards the time-out',
    seed: 5,
    breaks: /a wait cost time|no attempt had/,
    member: [AttemptClock.prototype, 'pause', { value: () => {} }],
  },
  {
    name: 'a handler that returns at its time-out completes the job',
    seed: 4,
    breaks: /time-out|timeout/,
    member: [AttemptClock.prototype, 'verdict', { get: () => undefined, set: () => {} }],
  },
  {
    name: 'a renewal has no token',
    seed: 4,
    breaks: /has no lease token/,
    member: around(Cluster.prototype, 'extendLease', (sound, key, leaseMs, limits) => sound(key, leaseMs, limits)),
  },
  {
    name: 'the key is free before its handler has returned',
    seed: 7,
    breaks: /two handlers of the key/,
    member: around(KeyTurns.prototype, 'run', (sound, turn, attempt: (onReturn: () => void) => void) =>
      sound(turn, (onReturn: () => void) => (attempt(() => {}), onReturn())),
    ),
  },
  {
    name: 'settle waits for all attempts of its job',
    seed: 4,
    breaks: /jobs have ended/,
    member: around(OpenJobs.prototype, 'lease', (sound, ...args) => awaitingTheJob(sound(...args))),
  },
  {
    name: 'unused credits pile up at the broker under a rate',
    seed: 9,
    breaks: /at a rate of/,
    member: around(CreditPool.prototype, 'addJobType', (sound, options: JobTypeOptions) =>
      sound({ ...options, demandLimits: options.demandLimits?.map(countingRequestsOnly) }),
    ),
  },
  {
    name: 'jobs wait unread in a push stream until their leases end',
    seed: 54,
    breaks: /leases were lost/,
    member: [PushLag.prototype, 'paused', { value: () => {} }],
  },
  {
    name: 'a settled job keeps its credit',
    seed: 1,
    breaks: /a credit is still held/,
    member: [CreditCounts.prototype, 'release', { value: () => {} }],
  },
];

export function runPlanted({ member }: PlantedBug, seed: number): Promise<SeedOutcome> {
  return withMember(member, () => runSeed(seed));
}
