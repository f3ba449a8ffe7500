/** Appliers of the entries of journals. */

import type { RecordOf } from '../../protocol/record.ts';
import type { EntryRow } from '../state/journals.ts';
import type { State } from '../state/state.ts';
import type { Appliers } from './applier.ts';

export const journalEntryEvents: Appliers<'JOURNAL_ENTRY'> = {
  OPENED(state, record) {
    putEntry(state, record);
    if (record.value.calledInstanceKey >= 0) state.journals.calls.put(record.value.calledInstanceKey, { entryKey: record.key });
  },
  SETTLED(state, record) {
    putEntry(state, record);
    const { kind, jobKey } = record.value;
    const job = kind === 'STEP' ? state.jobs.get(jobKey) : undefined;
    // A job that gets on is not the one that kills its workers.
    if (job?.state === 'ACTIVATED' && job.value.lostLeases > 0) state.jobs.put(jobKey, job.state, { ...job.value, lostLeases: 0 });
  },
  WITHDRAWN(state, { key, value }) {
    state.elements.require(value.processInstanceKey);
    if (value.form === 'FAN_OUT')
      for (const part of state.journals.loaded(state.journals.of(value.jobKey).fanOuts.keys(value.fanOutNumber)))
        state.journals.entries.delete(part);
    state.journals.entries.delete(key);
    if (value.form !== 'PLAIN') state.sizes.note(value.processInstanceKey);
  },
};

/** Applies RUN INHERITED. The messages keep their keys, and so their order. */
export function inheritMailbox({ elements, jobs, journals }: State, { key: processInstanceKey, value: run }: RecordOf<'RUN'>): void {
  elements.require(run.processInstanceKey);
  const owner = { processInstanceKey, jobKey: run.jobKey, elementInstanceKey: jobs.get(run.jobKey)?.value.elementInstanceKey ?? -1 };
  const messages = journals
    .mailboxOf(run.processInstanceKey)
    .keys()
    .map((key) => [key, journals.entries.get(key) as EntryRow] as const);
  journals.removeMailbox(run.processInstanceKey);
  for (const [key, { value }] of messages) journals.entries.put(key, { value: { ...value, ...owner } });
}

function putEntry(state: State, { key, value }: RecordOf<'JOURNAL_ENTRY'>): void {
  state.elements.require(value.processInstanceKey);
  state.journals.entries.put(key, { value });
  state.sizes.note(value.processInstanceKey);
}
