/**
 * Appliers of FAILED_RUN. An enqueued job (a run) that ends as failed is kept as one row, so that it can be retried.
 *
 * KEPT copies its input, checkpoint, journal of durable steps and unread messages into that row. MAILED adds a message that arrives later.
 * A retry closes the row to further messages (SEALED), and then replaces it with a link to the new run (LINKED).
 */
import { documentOfVariables } from '../../../protocol/document.ts';
import { NO_KEY } from '../../../protocol/key.ts';
import type { failedRun } from '../../../protocol/values/failed-run.ts';
import { FORMAT } from '../../../protocol/values/job-options.ts';
import { isOutdatedBy } from '../../../protocol/values/run.ts';
import { packOutcomes } from '../fan-out-outcomes.ts';
import { taskOfRun } from '../run-state.ts';
import type { State } from '../state.ts';
import { type Appliers, noStateChange } from './applier.ts';

export const failedRunEvents: Appliers<'FAILED_RUN'> = {
  KEPT(state, { key, value }) {
    const { elements, variables, journals } = state;
    elements.require(key);
    const taskKey = taskOfRun(elements, key);
    const jobKey = elements.get(taskKey)?.jobKey ?? NO_KEY;
    const messageKeys = journals
      .mailboxOf(key)
      .keys()
      .sort((one, other) => one - other);
    state.failedRuns.add({
      ...value,
      view: { ...value.view, input: documentOfVariables(variables.of(key).values()) },
      checkpoint: documentOfVariables(variables.of(taskKey).values()),
      entries: [...journals.of(jobKey).keys(), ...messageKeys].map((entryKey) => keptEntryOf(state, entryKey)),
    });
  },
  LINKED({ failedRuns }, { key, value }) {
    // A new row, so that links are in the order of the retries.
    failedRuns.replace(key);
    failedRuns.add(value);
  },
  MAILED({ failedRuns }, { key, value: { entries } }) {
    const run = failedRuns.ofRun(key)?.value;
    if (run === undefined) return;
    failedRuns.replace(key, {
      ...run,
      view: { ...run.view, unreadMessages: run.view.unreadMessages + entries.length },
      // Only this row has the message. Rows of the old format 0 may be dropped to make room, so it gets the present format.
      options: { ...run.options, edition: FORMAT },
      entries: [...run.entries, ...entries],
      hasLateMail: true,
    });
  },
  SEALED({ failedRuns }, { key, value: { sealedUntil, sealedBy } }) {
    const run = failedRuns.ofRun(key)?.value;
    if (run !== undefined) failedRuns.replace(key, { ...run, sealedUntil, sealedBy });
  },
  DROPPED: ({ failedRuns }, { key }) => failedRuns.replace(key),
  ANSWERED: noStateChange,
};

/**
 * Applies RUN SUPERSEDED: a later run has taken the id of this failed one. The row is "outdated" once such a run has completed or failed.
 */
export const supersedeFailedRun: Appliers<'RUN'>['SUPERSEDED'] = ({ failedRuns }, { key, value: { states } }) => {
  const run = failedRuns.ofRun(key)?.value;
  if (run !== undefined) failedRuns.replace(key, { ...run, isSuperseded: true, isOutdated: run.isOutdated || isOutdatedBy(states) });
};

function keptEntryOf({ journals }: State, entryKey: number): (typeof failedRun.codec.initial.entries)[number] {
  const entry = journals.entries.known(entryKey).value;
  const { kind, name, occurrence, isFailed, failureType, failureMessage, failureCode, target, correlationKey } = entry;
  const { form, order, startTime, endTime, openedAfter } = entry;
  const value = form !== 'FAN_OUT' ? entry.value : ((order > 0 ? packOutcomes(journals, entry) : undefined) ?? '');
  const failure = { isFailed, failureType, failureMessage, failureCode };
  return { kind, name, occurrence, value, ...failure, target, correlationKey, form, order, startTime, endTime, openedAfter };
}
