/** Bugs that the simulation of upgrades must find, each by the invariant that is about it. */
import type { Effect } from '../../../broker/src/core/engine/processing/step.ts';
import { ClockWatch } from '../../../broker/src/shell/cluster/clocks/clock-watch.ts';
import { FeatureLevel } from '../../../broker/src/shell/cluster/upgrade/feature-level.ts';
import { Outbox } from '../../../broker/src/shell/partition/replica/leader/outbox.ts';
import { Pin } from '../../../broker/src/shell/partition/replica/pin.ts';
import { method, type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import { NEW, OLD } from './builds.ts';
import { type Fixed, runSeed, type ScenarioName } from './world.ts';

export interface PlantedUpgradeBug extends Bug {
  readonly knobs?: Fixed;
  readonly scenario?: ScenarioName;
  readonly member: PlantedMember;
  readonly also?: PlantedMember;
}

function returning(owner: object, name: string, value: unknown): PlantedMember {
  return replacing(owner, name, () => value);
}

/** The shortest way to a finalized cluster. */
const FORWARD: Fixed = {
  ...CALM,
  brokers: 3,
  gateways: 0,
  partitions: 1,
  crashShare: 0,
  breakShare: 0,
  losesDisk: false,
  route: 'forward',
};
/** Leaders often die right after an answer, and the operator makes no mistake. */
const CRASHING: Fixed = { ...FORWARD, crashShare: 0.3, syncMsMax: 5, delayMsMax: 10, mistakes: [] };
/** The power fails while a clock is behind. */
export const CLOCK_BEHIND: Fixed = { ...FORWARD, losesPower: true, setsClockBack: true, mistakes: ['wrongClock'] };

const sound = Object.getOwnPropertyDescriptor(Outbox.prototype, 'answersEarly');

function alsoWhileOpen(this: Outbox): boolean {
  return this.committedPin === '' || sound?.get?.call(this) === true;
}

const { execute } = Outbox.prototype;

function sendAtOnce(this: Outbox, effect: Effect): void {
  Object.defineProperty(this, 'answersEarly', { value: true, configurable: true });
  execute.call(this, effect);
  Reflect.deleteProperty(this, 'answersEarly');
}

export const plantedBugs: readonly PlantedUpgradeBug[] = [
  {
    name: 'no pin',
    breaks: /^answers agree with the log/,
    knobs: CRASHING,
    member: returning(Pin.prototype, 'wanted', ''),
    also: [Outbox.prototype, 'answersEarly', { get: () => true }],
  },
  {
    name: 'early answers while open',
    breaks: /^answers agree with the log/,
    knobs: CRASHING,
    member: [Outbox.prototype, 'answersEarly', { get: alsoWhileOpen }],
  },
  {
    name: 'a new leader processes the commands of the pinned build',
    breaks: /^answers agree with the log/,
    knobs: FORWARD,
    scenario: 'returnWithNewMajority',
    member: returning(Pin.prototype, 'successor', 'lead'),
  },
  { name: 'a partition is never opened', breaks: /^the update goes on/, knobs: FORWARD, member: returning(Pin.prototype, 'wanted', 'old') },
  {
    name: 'the level gates nothing',
    breaks: /^no record above its level/,
    knobs: FORWARD,
    member: returning(NEW.levels, 'above', undefined),
  },
  {
    name: 'early commands for other partitions while open',
    breaks: /^sent commands agree with the log/,
    knobs: { ...CRASHING, partitions: 2, crashShare: 0, sentCrashShare: 1 },
    member: replacing(Outbox.prototype, 'execute', sendAtOnce),
  },
  {
    name: 'finalize takes all members for new ones',
    breaks: /^finalize waits for all members/,
    knobs: { ...FORWARD, gateways: 1, isInOrder: true, mistakes: ['earlyFinalize'] },
    member: method(FeatureLevel.prototype, 'builds', (sound) => sound().map((build) => ({ ...build, levelMax: NEW.levels.max }))),
  },
  {
    name: 'finalize overlooks gateways',
    breaks: /^finalize waits for all members: .* without replicas/,
    knobs: { ...FORWARD, gateways: 1, isInOrder: true, mistakes: ['earlyFinalize'] },
    member: method(FeatureLevel.prototype, 'builds', (sound) => sound().filter(({ member }) => Number(member) < 3)),
  },
  {
    name: 'a new leader whose clock is behind forgets the time without a leader',
    breaks: /went to a second worker \d+ ms too early/,
    knobs: FORWARD,
    scenario: 'returnWithClockBehind',
    member: method(ClockWatch.prototype, 'resumedMs', (_, newestRecordMs) => newestRecordMs),
  },
  {
    name: 'no level is written to the data folder',
    breaks: /^an old build is refused: broker \d has opened/,
    knobs: { ...FORWARD, mistakes: ['oldBuild'] },
    member: returning(FeatureLevel.prototype, 'follow', undefined),
  },
  {
    name: 'a finalized cluster takes connections of an old build',
    breaks: /^an old build is refused: member \d is connected/,
    knobs: { ...FORWARD, mistakes: ['oldSnapshot'] },
    member: [
      FeatureLevel.prototype,
      'hello',
      {
        get(this: FeatureLevel) {
          return { ...this.properties, level: OLD.levels.max };
        },
      },
    ],
  },
];

export function runSound({ knobs, scenario }: PlantedUpgradeBug, seed: number): Promise<Outcome> {
  return runSeed(seed, knobs, scenario);
}

export function runPlanted(bug: PlantedUpgradeBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => withMember(bug.also, () => runSound(bug, seed)));
}
