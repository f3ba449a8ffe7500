/** Records of the runs that have ended as failed, which the state keeps. `engine/runs/README.md` explains them. */
import { type FieldValue, flag, int, key, list, longText, remoteKey, shape, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { jobOptions } from './job-options.ts';
import { entryFields, form } from './journal.ts';
import { runView } from './run.ts';
import { scopes } from './schedule.ts';

export const keptFailedEntry = shape({ ...entryFields, form, order: int(), startTime: int(-1), endTime: int(-1), openedAfter: int() });

const runFields = {
  processInstanceKey: key(),
  tenantId: text('<default>'),
  bpmnProcessId: text(),
  view: runView,
  endedAt: int(-1),
  expiresAt: int(-1),
  options: jobOptions,
  /** The idempotency key of its job. */
  jobId: text(),
  checkpoint: longText(),
  /** As in its job. */
  wasCutOff: flag(),
  /** Its journal, and then its mailbox. A fan-out has the outcomes of its children as its value, unless they are too large. */
  entries: list(keptFailedEntry),
  /** A later run has had its id. */
  isSuperseded: flag(),
  /** Such a run has completed or failed; in an answer about one run, it may also be open. A canceled one does not count. */
  isOutdated: flag(),
  /** Only in an answer about one run: its id may have had another owner, or is held, so the two flags above do not know of all later runs. */
  isAway: flag(),
  /** Only in a page: the cursor that begins with it. */
  place: int(),
  /** A retry has read its mailbox, which takes no message before this time. */
  sealedUntil: int(-1),
  /** The retries that may still start a run. An empty name stands for too many. */
  sealedBy: list(text()),
  /** It has got messages after its end, which the history does not have. */
  hasLateMail: flag(),
  /** It was retried, and goes on with this key. Nothing else is left of it, and it has `endedAt` only if it had failed. */
  nextKey: remoteKey(),
};

const run = shape(runFields);
export type FailedRun = FieldValue<typeof run>;

/**
 * FAILED_RUN: KEPT precedes the termination of the run, and has no data, because its applier takes that from the state. LINKED follows
 * any retry. DROPPED follows EXPIRE, a deletion, and a KEPT that exceeds the limit. GET names a run by its key or by `view.businessId`,
 * or asks for a page. It gets ANSWERED, which is not written. MAILED adds its `entries` to the mailbox, and SEALED closes or opens that.
 */
export const failedRun = valueType({
  number: 219,
  level: 5,
  intents: { KEPT: 0, LINKED: 1, DROPPED: 2, EXPIRE: 3, GET: 4, ANSWERED: 5, MAILED: 6, SEALED: 7 },
  fields: {
    ...runFields,
    /** The following are of GET and its answer. */
    scopes,
    withJournal: flag(),
    /** Where a page begins, from 0; in the answer, where the next one does. -1: none. */
    cursor: int(-1),
    lastCursor: int(),
    isBackward: flag(),
    /** A page leaves out runs that have failed later. -1: none. */
    endedUntil: int(-1),
    found: list(run),
  },
});
