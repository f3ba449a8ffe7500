/** Faults of a restore that the simulation must find, each with the invariants that it may break. */
import { Timeline } from '../../../broker/src/core/engine/state/timeline.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { Takeover } from '../../../broker/src/shell/downstream/archive/writing/takeover.ts';
import { RestoredState } from '../../../broker/src/shell/downstream/restore/restored-state.ts';
import { PartitionLoop } from '../../../broker/src/shell/partition/replica/leader/partition-loop.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Knobs } from './site.ts';
import { type RestoresOutcome, runSeed } from './world.ts';

export interface PlantedRestoreBug {
  readonly name: string;
  /** The first seed that found it. */
  readonly seed: number;
  /** Other failures do not count. */
  readonly breaks: RegExp;
  readonly knobs?: Partial<Knobs>;
  readonly member: PlantedMember;
}

const { submitInternal } = PartitionLoop.prototype;
const { apply, replay } = RestoredState.prototype;

function forgetCause(this: PartitionLoop, command: AnyCommand): void {
  submitInternal.call(this, { ...command, cause: undefined });
}

function keepKeys(this: RestoredState, events: readonly AnyRecord[]): Promise<void> {
  return apply.call(
    this,
    events.map((event) => (event.intent === 'RESTORED' ? { ...event, key: -1 } : event)),
  );
}

async function dropFollowUps(this: RestoredState, ...parameters: Parameters<typeof replay>): ReturnType<typeof replay> {
  return { ...(await replay.apply(this, parameters)), commands: [] };
}

export const plantedBugs: readonly PlantedRestoreBug[] = [
  {
    name: 'a cut by time stamps',
    seed: 1,
    breaks: /^(never ends|lost or doubled)/,
    knobs: { skewMs: 1_500 },
    member: [PartitionLoop.prototype, 'submitInternal', { value: forgetCause }],
  },
  { name: 'no jump of keys', seed: 1, breaks: /^used twice: key/, member: [RestoredState.prototype, 'apply', { value: keepKeys }] },
  {
    name: 'a resume records no successor',
    seed: 1,
    breaks: /^wrong timeline/,
    member: [Takeover.prototype, 'run', { value: () => Promise.resolve(undefined) }],
  },
  { name: 'no pause', seed: 1, breaks: /^not paused/, member: [Timeline.prototype, 'isPaused', { get: () => false }] },
  {
    name: 'follow-up commands behind the cut are dropped',
    seed: 1,
    breaks: /^never ends: wide/,
    knobs: { wideShare: 1, skewMs: 0 },
    member: [RestoredState.prototype, 'replay', { value: dropFollowUps }],
  },
];

export async function runPlanted({ member, knobs, breaks }: PlantedRestoreBug, seed: number): Promise<RestoresOutcome> {
  const outcome = await withMember(member, () => runSeed(seed, knobs));
  return breaks.test(outcome.failure) ? outcome : { ...outcome, failure: '' };
}
