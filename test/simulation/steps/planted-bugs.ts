/** Faults of a replay that the simulation must find. */
import { JournalState } from '@millrace/proto/v1/journal';
import { JOURNAL_HEADER, Journal } from '../../../workers/src/steps/journal.ts';
import { Replay } from '../../../workers/src/steps/replay.ts';
import { method, type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { runSeed } from './world.ts';

interface PlantedStepBug extends Bug {
  readonly breaks: RegExp;
  readonly member: PlantedMember;
}

/** The worker reads another journal from the header than the broker has written. */
function misreading(change: (settled: JournalState['settled']) => JournalState['settled']): PlantedMember {
  return method(Journal.prototype, 'merge', (sound, headersJson) => {
    const state = JournalState.decode(Buffer.from(JSON.parse(headersJson)[JOURNAL_HEADER] ?? '', 'base64'));
    const bytes = JournalState.encode({ ...state, settled: change(state.settled) }).finish();
    sound(JSON.stringify({ [JOURNAL_HEADER]: Buffer.from(bytes).toString('base64') }));
  });
}

export const plantedBugs: readonly PlantedStepBug[] = [
  {
    name: 'a replay hands results over in another order',
    breaks: /that of ordinary code/,
    member: misreading((settled) => settled.toReversed()),
  },
  { name: 'a replay lacks the last entry', breaks: /confirmed step .* runs again/, member: misreading((settled) => settled.slice(0, -1)) },
  {
    name: 'a handler acts on a caught failure that a replay sees later',
    breaks: /that of ordinary code/,
    member: method(Replay.prototype, 'agreesWithJournal', () => true),
  },
];

export function runPlanted({ member }: PlantedStepBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed));
}
