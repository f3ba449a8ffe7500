/** Bugs that the simulation of upgrades must find, each by the invariant that is about it. */
import type { Effect } from '../../../broker/src/core/engine/step.ts';
import { Outbox } from '../../../broker/src/shell/partition/replica/leader/outbox.ts';
import { Pin } from '../../../broker/src/shell/partition/replica/pin.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import { NEW } from './builds.ts';
import type { Invariant } from './invariants.ts';
import { runSeed, type UpgradeOutcome } from './world.ts';

export interface PlantedUpgradeBug {
  readonly name: string;
  readonly invariant: Invariant;
  /** A seed that finds it. */
  readonly seed: number;
  readonly members: readonly PlantedMember[];
}

function returning(owner: object, name: string, value: unknown): PlantedMember {
  return [owner, name, { value: () => value, configurable: true }];
}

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
    invariant: 'answers agree with the log',
    seed: 1,
    members: [returning(Pin.prototype, 'wanted', ''), [Outbox.prototype, 'answersEarly', { get: () => true, configurable: true }]],
  },
  {
    name: 'early answers while open',
    invariant: 'answers agree with the log',
    seed: 1,
    members: [[Outbox.prototype, 'answersEarly', { get: alsoWhileOpen, configurable: true }]],
  },
  {
    name: 'a new leader processes the commands of the pinned build',
    invariant: 'answers agree with the log',
    seed: 8,
    members: [returning(Pin.prototype, 'successor', 'lead')],
  },
  {
    name: 'a partition is never opened',
    invariant: 'the update goes on',
    seed: 1,
    members: [returning(Pin.prototype, 'wanted', 'old')],
  },
  {
    name: 'the level gates nothing',
    invariant: 'no record above its level',
    seed: 1,
    members: [returning(NEW.levels, 'above', undefined)],
  },
  {
    name: 'early commands for other partitions while open',
    invariant: 'sent commands agree with the log',
    seed: 8,
    members: [[Outbox.prototype, 'execute', { value: sendAtOnce, configurable: true }]],
  },
];

/** Runs a seed with a bug. Only the invariant that is about the bug counts as a failure. */
export async function runPlanted({ members, invariant }: PlantedUpgradeBug, seed: number): Promise<UpgradeOutcome> {
  const run = members.reduce(
    (inner, member) => () => withMember(member, inner),
    () => runSeed(seed),
  );
  const outcome = await run();
  return outcome.failure.startsWith(invariant) ? outcome : { ...outcome, failure: '' };
}
