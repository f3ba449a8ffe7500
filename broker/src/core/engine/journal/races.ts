/** The races that a handler has declared. Their losers settle in the command of the winner, so they take no message. */
import { LOST } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import { requireAll } from '../state/table-rows.ts';
import { noteCanceledChildren } from './ending-children.ts';
import { cancelCalled, settleEntry } from './journal.ts';

const LOSS = { isFailed: true, failureType: LOST } as const;

/** Must be called when an entry has settled. */
export function withdrawLosers(p: Processing, { jobKey, races, decidesRace }: Entry): void {
  if (!decidesRace) return;
  const journal = p.state.journals.of(jobKey);
  const race = races.at(-1) ?? '';
  for (const [key, loser] of journal.open()) {
    if (!loser.races.includes(race)) continue;
    const called = [loser.calledInstanceKey, ...(journal.fanOuts.get(loser.fanOutNumber)?.running ?? [])].filter((one) => one >= 0);
    requireAll(p.state, called);
    if (loser.form === 'FAN_OUT') {
      // Its inputs and outcomes go with it.
      p.emit('JOURNAL_ENTRY', 'WITHDRAWN', key, { ...loser, value: '' });
      addLost(p, loser);
    } else settleEntry(p, key, { ...loser, decidesRace: false, messageNames: [] }, LOSS);
    for (const instanceKey of called.sort((one, other) => one - other)) cancelCalled(p, instanceKey);
    noteCanceledChildren(p, jobKey, called);
  }
}

/** Whether a new sleep, wait or call comes too late for one of its races. */
export function hasLost(p: Processing, { jobKey, kind, races }: Entry): boolean {
  return kind !== 'STEP' && races.some((race) => p.state.journals.of(jobKey).isDecided(race));
}

export function addLost(p: Processing, entry: Entry): undefined {
  const form = entry.form === 'FAN_OUT' ? 'PLAIN' : entry.form;
  const lost = { ...entry, form, value: '', correlationKey: '', fanOutNumber: 0, decidesRace: false, messageNames: [] };
  const { key, value } = p.emit('JOURNAL_ENTRY', 'OPENED', p.nextKey(), lost);
  settleEntry(p, key, value, LOSS);
}
