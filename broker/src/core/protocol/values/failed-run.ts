/**
 * Declares the records of failed runs. A run is an enqueued job. When it fails for good, its process instance ends, and the partition's
 * state keeps one row with all that a retry needs: input, options, journal (the results of its durable steps) and mailbox (its unread
 * messages). `engine/runs/README.md` has the details.
 */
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
  /** A step may have run without being recorded in the journal, because an attempt was interrupted. */
  wasCutOff: flag(),
  /**
   * Its journal, and then its mailbox. The value of a fan-out (a call of many child jobs) is the outcomes of its children, unless they are
   * too large.
   */
  entries: list(keptFailedEntry),
  /** A later run has taken its id, so the id no longer names this run. */
  isSuperseded: flag(),
  /**
   * That later run has completed or failed, so a bulk retry skips this one. In an answer about one run, the later run may also be open. A
   * canceled one does not count.
   */
  isOutdated: flag(),
  /**
   * Only in an answer about one run: later runs with its id may exist on another partition or cluster, or the id is reserved by another
   * run. So the two flags above may miss a later run.
   */
  isAway: flag(),
  /** Only in a page of results: the cursor of a page that begins with this run. */
  place: int(),
  /** Until this time the mailbox is *sealed*: a retry has read it, so a new message would be left behind, and is not accepted. */
  sealedUntil: int(-1),
  /** The request ids of the retries that have sealed it and may still start a run. One empty string stands for too many to list. */
  sealedBy: list(text()),
  /** It has got messages after its end, which the history does not have. */
  hasLateMail: flag(),
  /** The key of the run that retries it. The row is then only a link to that run, and has `endedAt` only if the run had failed. */
  nextKey: remoteKey(),
};

const run = shape(runFields);
export type FailedRun = FieldValue<typeof run>;

/**
 * FAILED_RUN: the life of that row.
 *
 * - KEPT creates it, just before the run's instance is terminated. The event has no data, because that is copied from the state.
 * - LINKED follows any retry, and sets `nextKey`.
 * - DROPPED removes the row: after EXPIRE, after a deletion, or after a KEPT that exceeds the limit on stored bytes.
 * - GET asks for one run by its key or by `view.businessId`, or for a page of runs. The response ANSWERED is not written to the log.
 * - MAILED adds its `entries` to the mailbox. SEALED seals or unseals the mailbox.
 */
export const failedRun = valueType({
  number: 219,
  level: 5,
  intents: { KEPT: 0, LINKED: 1, DROPPED: 2, EXPIRE: 3, GET: 4, ANSWERED: 5, MAILED: 6, SEALED: 7 },
  fields: {
    ...runFields,
    /** The fields from here on belong to GET and its answer. `scopes`: the tenants and processes that the caller may see. */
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
