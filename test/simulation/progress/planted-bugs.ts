/** Faults that stall a queue or skip its work, and lose nothing. Each has its scenario, and must break its own invariant. */
import { Observable } from 'rxjs';
import { Jobs } from '../../../broker/src/core/engine/state/jobs.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import { JobSessionCall } from '../../../broker/src/shell/api/v1/job-session-call.ts';
import { Member } from '../../../broker/src/shell/gateway/service/jobs/credit-pool/member.ts';
import { WaiterGroup } from '../../../broker/src/shell/partition/replica/jobs/waiter-group.ts';
import { CircuitTriage } from '../../../workers/src/interceptors/circuit-triage.ts';
import { Trail } from '../../../workers/src/rx/trail.ts';
import { method, type Property, replacing, withProperties } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { AppProcess } from './app-process.ts';
import { scenarios } from './scenarios.ts';
import { runSeed } from './world.ts';

interface PlantedBug extends Bug {
  readonly scenario: keyof typeof scenarios;
  readonly member: Property;
}

/** The worker falls back to Zeebe's calls, which have no credits and no handshake at their end. */
const withoutSessions = method(JobSessionCall.prototype, 'addReceiver', (_sound, call) => {
  call.emit('error', { code: status.UNIMPLEMENTED, details: 'no job sessions' });
});

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'the trial of a circuit is the oldest job',
    scenario: 'bad jobs before a circuit breaker',
    breaks: /^starts:.*open circuit/,
    member: method(CircuitTriage.prototype, 'searchMs', () => 0),
  },
  {
    name: 'a job in the queue of an operator is given back after a lease',
    scenario: 'a slow concatMap',
    breaks: /^once:/,
    member: method(Trail.prototype, 'hold', function () {
      this.job.advance = () => undefined;
    }),
  },
  {
    name: 'an Observable passes as a value',
    scenario: 'an async handler returns an Observable',
    breaks: /^worked:/,
    // The worker does not look into a reference of the codec.
    member: [Observable.prototype, Symbol.for('millrace.codec.reference'), { value: true, configurable: true }],
  },
  {
    name: 'an idempotency key loses its job type',
    scenario: 'two types with equal idempotency keys',
    breaks: /^worked:/,
    member: replacing(globalThis, 'encodeURIComponent', () => ''),
  },
  {
    name: 'a credit pool evens out starts, not held slots',
    scenario: 'backlogs of a slow and a fast type',
    breaks: /^type-share:/,
    member: replacing(Member.prototype, 'load', 0),
  },
  {
    name: 'a partition fills one worker first',
    scenario: 'a burst for ten idle workers',
    breaks: /^burst-share:/,
    member: method(WaiterGroup.prototype, 'divide', function (_sound, jobs) {
      return new Map([...this.ready].slice(0, 1).map((waiter) => [waiter, jobs]));
    }),
  },
  {
    name: 'the error of an operator uses no attempt',
    scenario: 'an operator throws before retry',
    breaks: /^attempts:/,
    member: method(Trail.prototype, 'fail', () => undefined),
  },
  {
    name: 'a drain cancels a poll with jobs under way',
    scenario: 'a polling worker restarts while jobs arrive',
    breaks: /^not-stranded:/,
    member: withoutSessions,
  },
  {
    name: 'the calls of drainOnSignal do not know of each other',
    scenario: 'an idle and a busy worker share a process',
    breaks: /^(once|not-stranded):/,
    member: method(AppProcess.prototype, 'globalOf', (sound, key) =>
      key === Symbol.for('millrace.shutdownHooks') ? undefined : sound(key),
    ),
  },
  { name: 'push has no credits', scenario: 'a burst for a small push worker', breaks: /^max:/, member: withoutSessions },
  {
    name: 'the polls of idle types hold slots',
    scenario: 'a polling worker has many idle types',
    breaks: /^starts:/,
    member: withoutSessions,
  },
  {
    name: 'a job that is given back always keeps its place',
    scenario: 'jobs are given back again and again',
    breaks: /^goes-on:/,
    member: method(Jobs.prototype, 'setGivenBack', () => undefined),
  },
];

export function runSound({ scenario }: PlantedBug, seed: number): Promise<Outcome> {
  return runSeed(seed, scenarios[scenario]);
}

export function runPlanted(bug: PlantedBug, seed: number): Promise<Outcome> {
  return withProperties([bug.member], () => runSound(bug, seed));
}
