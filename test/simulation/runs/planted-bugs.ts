/** Faults of runs, ids and schedules that the model must find. */

import { Engine } from '../../../broker/src/core/engine/engine.ts';
import { ScheduleDraft } from '../../../broker/src/core/engine/runs/schedules/schedule-draft.ts';
import { Jobs } from '../../../broker/src/core/engine/state/jobs.ts';
import { LastingRequests } from '../../../broker/src/core/engine/state/lasting-requests.ts';
import { RunIds } from '../../../broker/src/core/engine/state/run-ids.ts';
import { Schedules } from '../../../broker/src/core/engine/state/schedules.ts';
import type { RecordOf } from '../../../broker/src/core/protocol/record.ts';
import type { JobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { FailedRuns } from '../../../broker/src/shell/gateway/service/commands/failed-runs.ts';
import { RunHistory } from '../../../broker/src/shell/gateway/service/runs/run-history.ts';
import { DiskMonitor } from '../../../broker/src/shell/partition/replica/disk-monitor.ts';
import { PageStore } from '../../../broker/src/shell/partition/replica/state/page-store.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { method, type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import type { Cell } from './table.ts';
import type { WalkPlan } from './walk.ts';
import { budgetWalks, calmWalks } from './walk-stages.ts';
import { runSeed, type StageName } from './world.ts';

interface PlantedRunBug extends Bug {
  /** A stage with faults, or one with a calm broker. */
  readonly stage: StageName | ((random: Random) => Promise<Outcome>);
  readonly member: PlantedMember;
}

const WALKS = 10;

function misreading(change: (options: JobOptions) => Partial<JobOptions>): PlantedMember {
  return method(Engine.prototype, 'process', (sound, command, ...rest) => {
    if (command.valueType !== 'PROCESS_INSTANCE_CREATION') return sound(command, ...rest);
    const { enqueued } = command.value;
    return sound({ ...command, value: { ...command.value, enqueued: { ...enqueued, ...change(enqueued) } } }, ...rest);
  });
}

function misreadingRun(change: (command: RecordOf<'RUN'>) => Partial<RecordOf<'RUN'>>): PlantedMember {
  return method(Engine.prototype, 'process', (sound, command, ...rest) =>
    sound(command.valueType === 'RUN' ? { ...command, ...change(command) } : command, ...rest),
  );
}

const planOf = (first: Cell, more: Partial<WalkPlan> = {}): WalkPlan => ({ first, randomSteps: 0, pauseMsMax: 0, ...more });

/** Several, because a walk draws its filters and options. */
function walksTo(first: Cell, more?: Partial<WalkPlan>): (random: Random) => Promise<Outcome> {
  return (random) => calmWalks(random, Array<WalkPlan>(WALKS).fill(planOf(first, more)));
}

/** The state keeps no failed run, as in the data of an old release, so only the history can tell of later runs. */
function historyWalksTo(first: Cell, more: Partial<WalkPlan>): PlantedRunBug['stage'] {
  const keepsNone = replacing(FailedRuns.prototype, 'find', async () => undefined);
  return (random) => withMember(keepsNone, () => walksTo(first, more)(random));
}

/** The search for the later runs of an id finds none. */
const seesNoLaterRun = method(RunHistory.prototype, 'search', (sound, search, ...rest) =>
  sound(search.filter?.$and === undefined ? search : { ...search, filter: { type: 'no such type' } }, ...rest),
);

export const plantedBugs: readonly PlantedRunBug[] = [
  {
    name: 'a schedule forgets which times have started',
    stage: 'fleet',
    breaks: /^started twice: \S+ at /,
    member: replacing(ScheduleDraft.prototype, 'has', () => false),
  },
  {
    name: 'a restored schedule starts the times of the lost work again',
    stage: 'restore',
    breaks: /^started twice: \S+ at /,
    member: replacing(Schedules.prototype, 'noteLoss', () => undefined),
  },
  {
    name: 'an id is forgotten when its run ends or moves',
    stage: 'fleet',
    breaks: /^id forgotten/,
    member: replacing(RunIds.prototype, 'keyOf', () => -1),
  },
  {
    name: 'a repeated job is answered with the key of another run',
    stage: 'fleet',
    breaks: /^swallowed: job \S+ was answered with/,
    member: method(RunIds.prototype, 'get', (sound, key) => {
      const hold = sound(key);
      return hold && { ...hold, latestKey: hold.latestKey + 1n };
    }),
  },
  {
    name: 'a time passes without a run',
    stage: 'fleet',
    breaks: /^time lost/,
    member: replacing(ScheduleDraft.prototype, 'offer', () => true),
  },
  {
    name: 'a run of a sequence does not wait for its turn',
    stage: 'fleet',
    breaks: /^out of order/,
    seed: 5,
    member: method(Jobs.prototype, 'put', (sound, key, state, value, bucket) =>
      sound(key, state === 'PARKED' && value.run.id === '' ? 'ACTIVATABLE' : state, value, bucket),
    ),
  },
  {
    name: 'replace keeps the run that has the id',
    stage: 'fleet',
    breaks: /^not replaced/,
    seed: 2,
    member: misreading(({ ifExists }) => (ifExists === 'REPLACE' ? { ifExists: 'KEEP' } : {})),
  },
  {
    name: 'a run that should end as failed gets an incident',
    stage: 'fleet',
    breaks: /^not ended/,
    member: misreading(() => ({ failsWhenExhausted: false })),
  },
  {
    name: 'a retry is confirmed and changes nothing',
    stage: 'fleet',
    breaks: /^not retried/,
    member: misreadingRun(({ intent }) => (intent === 'RETRY' ? { intent: 'GET' } : {})),
  },
  {
    name: 'retryAll repeats work that has since completed',
    stage: historyWalksTo({ call: 'retryAll', state: 'completed' }, { earlier: 'failed' }),
    breaks: /^wrong count: retryAll .* expected 0, but found 1/,
    member: seesNoLaterRun,
  },
  {
    name: 'retryAll picks the oldest input of an id',
    stage: historyWalksTo({ call: 'retryAll', state: 'failed' }, { earlier: 'failed' }),
    breaks: /^wrong run: retryAll on failed/,
    member: seesNoLaterRun,
  },
  {
    name: 'cancelAll takes the children before their callers',
    stage: walksTo({ call: 'cancelAll', state: 'sleeping' }),
    breaks: /^caller woken/,
    seed: 2,
    member: method(RunHistory.prototype, 'search', (sound, search, ...rest) =>
      sound({ ...search, filter: { ...search.filter, parentProcessInstanceKey: undefined } }, ...rest),
    ),
  },
  {
    name: 'a successor does not get its turn',
    stage: walksTo({ call: 'after', state: 'running' }),
    breaks: /^work stops/,
    member: method(Jobs.prototype, 'put', function stayParked(sound, key, state, value, bucket) {
      sound(key, this.get(key)?.state === 'PARKED' && state === 'ACTIVATABLE' ? 'PARKED' : state, value, bucket);
    }),
  },
  {
    name: 'a deletion is confirmed and leaves the run',
    stage: walksTo({ call: 'delete', state: 'failed' }),
    breaks: /^not deleted/,
    member: misreadingRun(({ intent }) => (intent === 'DELETE' ? { intent: 'GET' } : {})),
  },
  {
    name: 'retryAll repeats work whose completed run was deleted',
    stage: historyWalksTo({ call: 'retryAll', state: 'completed' }, { earlier: 'failed', before: ['delete'] }),
    breaks: /^wrong count: retryAll .* expected 0, but found 1/,
    member: method(RunHistory.prototype, 'search', async (sound, ...rest) => {
      const page = await sound(...rest);
      return 'items' in page ? { ...page, items: page.items.map((run) => ({ ...run, isSuperseded: false, hasLostId: false })) } : page;
    }),
  },
  {
    name: 'a retry keeps the old input',
    stage: walksTo({ call: 'retry + input', state: 'incident' }),
    breaks: /^wrong answer: retry \+ input|^wrong run: retry \+ input/,
    member: misreadingRun(({ value }) => ({ value: { ...value, newInput: '' } })),
  },
  {
    name: 'a retry ignores ifState',
    stage: walksTo({ call: 'retry + ifState', state: 'delayed' }),
    breaks: /^wrong answer: retry \+ ifState/,
    member: misreadingRun(({ value }) => ({ value: { ...value, ifStates: [] } })),
  },
  {
    name: 'a lasting request id is forgotten',
    stage: walksTo({ call: 'requestId', state: 'waiting' }, { before: ['keep', 'keep', 'after'] }),
    breaks: /^request forgotten/,
    member: replacing(LastingRequests.prototype, 'find', () => undefined),
  },
  {
    name: 'an id within a sequence does not deduplicate',
    stage: walksTo({ call: 'sequence + keep', state: 'completed' }, { isSequence: true }),
    breaks: /^wrong answer: sequence \+ keep on completed/,
    member: misreading(({ inSequence }) => ({ inSequence: { ...inSequence, id: '' } })),
  },
  {
    name: 'an id has two pending runs',
    stage: walksTo({ call: 'after + latest', state: 'delayed' }),
    breaks: /^wrong answer: after \+ latest on delayed/,
    member: misreading(() => ({ latestWins: false })),
  },
  {
    name: 'a message starts a run beside a failed one',
    stage: walksTo({ call: 'orEnqueue + alias', state: 'failed' }),
    breaks: /^wrong answer: orEnqueue \+ alias on failed/,
    member: misreadingRun(({ value }) => ({ value: { ...value, reachesFailed: false } })),
  },
  {
    name: 'a refused retry leaves the mailbox of a failed run sealed',
    stage: (random) =>
      calmWalks(random, [planOf({ call: 'retry + input', state: 'waiting' }, { earlier: 'failed', after: ['send + alias'] })]),
    breaks: /^work stops: send \+ alias/,
    member: misreadingRun(({ intent }) => (intent === 'UNSEAL' ? { intent: 'GET' } : {})),
  },
  {
    name: 'a full disk refuses the steps of accepted work',
    stage: (random) => budgetWalks(random, 'disk', [planOf({ call: 'send', state: 'running' })]),
    breaks: /^work stops/,
    member: method(DiskMonitor.prototype, 'allowanceRefusal', (sound, share, ...rest) => sound(share > 1 ? share : 0, ...rest)),
  },
  {
    name: 'a run that was paged out does not come back',
    stage: (random) => budgetWalks(random, 'memory', [planOf({ call: 'retry', state: 'incident' })]),
    breaks: /^work stops|^wrong answer/,
    member: method(PageStore.prototype, 'load', async (sound, missing) =>
      missing.keys.length > 0 ? { problem: 'the page is lost' } : await sound(missing),
    ),
  },
];

export function runSound({ stage }: PlantedRunBug, seed: number): Promise<Outcome> {
  return typeof stage === 'string' ? runSeed(seed, stage) : stage(createSeededRandom(seed));
}

export function runPlanted(bug: PlantedRunBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
