/** Faults of a replay that the simulation must find. */
import { JournalState } from '@millrace/proto/v1/journal';
import { JOURNAL_HEADER, Journal } from '../../../workers/src/steps/journal.ts';
import { OldJournal } from '../../../workers/src/steps/old-journal.ts';
import { Operations } from '../../../workers/src/steps/operations.ts';
import { UnreadEntries } from '../../../workers/src/steps/unread-entries.ts';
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
    name: 'in an old journal, a handler acts on a caught failure that a replay sees later',
    breaks: /that of ordinary code|handed back/,
    member: [OldJournal.prototype, 'isOutOfOrder', { get: () => false, configurable: true }],
  },
];

const IGNORING_UNREAD = method(UnreadEntries.prototype, 'add', () => {});
const MIXED_UP = /gets the result of|idempotency key|after its fallback|left out/;

/** Faults that only edited handlers show, each with a seed from which the search is short. */
export const editBugs: readonly (PlantedStepBug & { readonly from: number; readonly needsOldJournal?: true })[] = [
  { name: 'an added step runs for past rounds', breaks: /in the past/, from: 8, member: IGNORING_UNREAD },
  { name: 'a renamed step runs again', breaks: /twice/, from: 14, member: IGNORING_UNREAD },
  {
    name: 'the attempts of today say which entries were tries',
    breaks: /stops without need/,
    from: 13,
    needsOldJournal: true,
    member: method(OldJournal.prototype, 'isRetried', (_sound, _entry, _pause, isWanted) => isWanted),
  },
  {
    name: 'a checkpoint shifts the count',
    breaks: MIXED_UP,
    from: 45,
    needsOldJournal: true,
    member: method(Operations.prototype, 'admitCheckpoint', () => true),
  },
  {
    name: 'a patch in a running loop changes past rounds',
    breaks: /stops without need/,
    from: 28,
    needsOldJournal: true,
    member: method(OldJournal.prototype, 'takesPatch', () => true),
  },
];

export function runPlanted({ member }: PlantedStepBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed));
}
