/** Faults that the simulation of rollouts must find. */
import { Journal as StoredJournal } from '../../../broker/src/core/engine/state/journals.ts';
import { NonRetryable } from '../../../workers/src/job/errors.ts';
import { outcomeOfError } from '../../../workers/src/job/outcome.ts';
import { Execution } from '../../../workers/src/steps/execution.ts';
import { Journal } from '../../../workers/src/steps/journal.ts';
import { UnreadEntries } from '../../../workers/src/steps/unread-entries.ts';
import { method, type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import type { Feature } from './order-program.ts';
import { runSeed } from './rollout-world.ts';

interface RolloutBug extends Bug {
  readonly features: readonly Feature[];
  readonly member: PlantedMember;
}

function takingLeaseAsLost(isInterrupted: boolean): PlantedMember {
  return method(Journal.prototype, 'merge', function (sound, headersJson) {
    sound(headersJson);
    this.isInterrupted = isInterrupted;
  });
}

export const plantedBugs: readonly RolloutBug[] = [
  {
    name: 'a retried caller pays again',
    features: ['call', 'outage'],
    breaks: /happens twice/,
    member: method(StoredJournal.prototype, 'markKeyOf', (sound, form, named) => (form === 'KEPT_CHILD' ? undefined : sound(form, named))),
  },
  {
    name: 'a bad release undoes healthy orders',
    features: ['bad release', 'undo'],
    breaks: /is undone, but no step has failed/,
    member: method(Execution.prototype, 'handlerEnded', (sound, end, failed) =>
      sound(end.kind === 'fail' ? outcomeOfError(new NonRetryable(end.message)) : end, failed),
    ),
  },
  {
    name: 'a bad release fails healthy orders',
    features: ['bad release'],
    breaks: /a bad release ends a run whose results it has not read/,
    member: method(UnreadEntries.prototype, 'add', () => {}),
  },
  {
    name: 'a patch ignores a lost lease',
    features: ['patch', 'crash', 'rollback'],
    seed: 62,
    breaks: /but not in ordinary code/,
    member: takingLeaseAsLost(false),
  },
  {
    name: 'a patch takes the old way without a lost lease',
    features: ['patch', 'rollback'],
    breaks: /the patch .* answers false/,
    member: takingLeaseAsLost(true),
  },
  {
    name: 'a patch takes the old way after a new result',
    features: ['patch', 'crash'],
    seed: 13,
    breaks: /the patch .* answers false/,
    member: method(Execution.prototype, 'takesPatch', function (sound, marker) {
      const { receivedCount } = this;
      this.receivedCount = 0;
      const answer = sound(marker);
      this.receivedCount = receivedCount;
      return answer;
    }),
  },
  ...(['drain deadline', 'timeout'] as const).map(
    (cause): RolloutBug => ({
      name: `a step that a ${cause} has cut off pays again under a new name`,
      features: ['patch', cause],
      seed: cause === 'timeout' ? 4 : 17,
      breaks: /but not in ordinary code/,
      member: method(Journal.prototype, 'lastToken', (_, token) => token),
    }),
  ),
  {
    name: 'a cancellation after a crash skips an undo',
    features: ['undo', 'crash', 'cancel'],
    seed: 2,
    breaks: /left without an undo or an incident/,
    member: method(Journal.prototype, 'write', (sound, entries, park, marks) => sound(entries, park, { ...marks, started: [] })),
  },
];

export function runPlanted({ features, member }: RolloutBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed, { features }));
}

export function runSound({ features }: RolloutBug, seed: number): Promise<Outcome> {
  return runSeed(seed, { features });
}
