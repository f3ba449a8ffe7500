/**
 * Appliers of JOURNAL_ENTRY. A journal records the steps, sleeps, waits and calls of a job's handler as entries, so that a replay gets
 * their results again. An entry is opened, and settled when it has its result. Its `order` is positive once it has a place among the
 * results. A fan-out is one call of many child jobs.
 */

import { NO_KEY } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Entry } from '../journals.ts';
import { entrySettled, entryWithdrawn } from '../output-parts.ts';
import type { State } from '../state.ts';
import type { Appliers } from './applier.ts';

export const journalEntryEvents: Appliers<'JOURNAL_ENTRY'> = {
  OPENED(state, record) {
    putEntry(state, record);
    if (record.value.calledInstanceKey >= 0) state.journals.calls.put(record.value.calledInstanceKey, { entryKey: record.key });
  },
  SETTLED(state, record) {
    putEntry(state, record);
    if (record.value.order > 0) entrySettled(state, record.value);
    if (record.value.kind !== 'STEP') return;
    forgetLostLeases(state, record.value);
    if (record.value.occurrence > 1) forgetEarlierFailure(state, record.value);
  },
  WITHDRAWN(state, { key, value }) {
    state.elements.require(value.processInstanceKey);
    if (value.form === 'FAN_OUT')
      for (const part of state.journals.loaded(state.journals.of(value.jobKey).fanOuts.keys(value.fanOutNumber)))
        state.journals.entries.delete(part);
    state.journals.entries.delete(key);
    if (value.order > 0) entryWithdrawn(state, value);
    if (value.form !== 'PLAIN') state.sizes.note(value.processInstanceKey);
  },
};

/**
 * A job that has finished a step is not crashing its workers, so its lost leases are forgiven. `wasCutOff`, which says that a step may have
 * run without an entry, is cleared only by a step of the handler, not by a bookkeeping entry.
 */
function forgetLostLeases({ jobs }: State, { jobKey, name, order }: Entry): void {
  const job = jobs.get(jobKey);
  if (job?.state !== 'ACTIVATED' || (job.value.lostLeases === 0 && !job.value.wasCutOff)) return;
  const wasCutOff = job.value.wasCutOff && (order < 0 || name.startsWith('millrace:'));
  jobs.put(jobKey, job.state, { ...job.value, lostLeases: 0, wasCutOff });
}

/** Drops the failure message of the previous try. No replay reads it, and a step that polls would fill the journal with such messages. */
function forgetEarlierFailure({ journals }: State, { jobKey, kind, name, occurrence, order }: Entry): void {
  const journal = journals.of(jobKey);
  const key = journal.edition > 0 && order > 0 ? journal.keyOf({ kind, name, occurrence: occurrence - 1 }) : undefined;
  const earlier = journals.entries.get(key)?.value;
  if (key !== undefined && earlier?.isFailed) journals.entries.put(key, { value: { ...earlier, failureMessage: '' } });
}

/** Applies RUN INHERITED: gives the unread messages of a completed run to its successor. They keep their keys, and so their order. */
export function inheritMailbox({ elements, jobs, journals }: State, { key: processInstanceKey, value: run }: RecordOf<'RUN'>): void {
  elements.require(run.processInstanceKey);
  const owner = { processInstanceKey, jobKey: run.jobKey, elementInstanceKey: jobs.get(run.jobKey)?.value.elementInstanceKey ?? NO_KEY };
  const messages = journals
    .mailboxOf(run.processInstanceKey)
    .keys()
    .map((key) => [key, journals.entries.known(key)] as const);
  journals.removeMailbox(run.processInstanceKey);
  for (const [key, { value }] of messages) journals.entries.put(key, { value: { ...value, ...owner } });
}

function putEntry(state: State, { key, value }: RecordOf<'JOURNAL_ENTRY'>): void {
  state.elements.require(value.processInstanceKey);
  state.journals.entries.put(key, { value });
  state.sizes.note(value.processInstanceKey);
}
