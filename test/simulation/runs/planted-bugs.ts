/** Faults of ids and schedules that the model must find. */
import { ScheduleDraft } from '../../../broker/src/core/engine/schedules/schedule-draft.ts';
import { Messages } from '../../../broker/src/core/engine/state/messages.ts';
import { Schedules } from '../../../broker/src/core/engine/state/schedules.ts';
import { type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import type { StageName } from './stages.ts';
import { runSeed } from './world.ts';

interface PlantedRunBug extends Bug {
  readonly stage: StageName;
  readonly member: PlantedMember;
}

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
    member: replacing(Messages.prototype, 'keyOfId', () => undefined),
  },
  {
    name: 'a time passes without a run',
    stage: 'fleet',
    breaks: /^time lost/,
    member: replacing(ScheduleDraft.prototype, 'offer', () => true),
  },
];

export function runSound({ stage }: PlantedRunBug, seed: number): Promise<Outcome> {
  return runSeed(seed, stage);
}

export function runPlanted(bug: PlantedRunBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
