/** Records of journals: the durable steps of a job's handler. */
import { type FieldValue, flag, int, key, list, longText, shape, since, text, word } from '../field.ts';
import { valueType } from '../value-type.ts';
import { jobOptions } from './job-options.ts';

export const JOURNAL_LEVEL = 3;

/** In the order of their numbers in the contract, which begin at 1. */
export const ENTRY_KINDS = ['STEP', 'SLEEP', 'WAIT', 'CALL'] as const;

/** What a worker says of an entry, and what it gets back. Kind, name and occurrence identify the entry in its journal. */
const entryFields = {
  kind: word(ENTRY_KINDS, 'STEP'),
  name: text(),
  occurrence: int(1),
  /** JSON text, or empty. Of a new call: its variables. */
  value: longText(),
  isFailed: flag(),
  failureType: text(),
  failureMessage: text(),
  failureCode: text(),
  /** The message of a wait, or the process of a call. */
  target: text(),
  correlationKey: text(),
};

/** An entry that a retry takes over from the run that has ended. */
export const keptEntry = shape(entryFields);

/** Characters that the history keeps of each text of an entry, unless its run ends as failed. */
export const ENTRY_TEXT_LENGTH_MAX = 1_000;

/** JOURNAL_ENTRY: a step is SETTLED at once. The other kinds are OPENED first, and WITHDRAWN if their job ends before them. */
export const journalEntry = valueType({
  number: 214,
  level: JOURNAL_LEVEL,
  intents: { OPENED: 0, SETTLED: 1, WITHDRAWN: 2 },
  fields: {
    jobKey: key(),
    processInstanceKey: key(),
    elementInstanceKey: key(),
    tenantId: text('<default>'),
    /** Its place among the settled entries, from 1. 0: it is open. */
    order: int(0),
    startTime: int(-1),
    endTime: int(-1),
    ...entryFields,
    /** Of an open sleep or wait: when its time is over. */
    dueDate: int(-1),
    /** Of an open call. */
    calledInstanceKey: key(),
    /** Of a wait: how many entries had settled when it was opened. */
    openedAfter: since(4, int(0)),
  },
});

export const newEntry = shape({
  ...entryFields,
  /** How long a step has run, a sleep lasts, or a wait may last. -1: not given. */
  durationMs: int(-1),
  /** The end of a sleep without a duration. */
  untilMs: int(-1),
  /** Of a call of a job, whose target is the generated process. */
  jobType: text(),
  jobOptions,
  /** Of a call: the tenants in which the worker may start its process. Empty: all. */
  tenantIds: list(text()),
});
export type NewEntry = FieldValue<typeof newEntry>;

/** JOURNAL: a worker's WRITE, with the key of its job. WRITTEN is only the answer. `journal.proto` explains the fields. */
export const journal = valueType({
  number: 213,
  level: JOURNAL_LEVEL,
  intents: { WRITE: 0, WRITTEN: 1 },
  fields: {
    leaseToken: text(),
    known: int(0),
    entries: list(newEntry),
    park: flag(),
    resumeWithParkDelayMs: int(0),
    settled: list(journalEntry.codec),
    isParked: flag(),
    nextDueInMs: int(-1),
    /** Nothing was written: the gateway must deploy the definition of this type for the tenant of the job, and repeat the command. */
    lackingJobType: text(),
    tenantId: text('<default>'),
  },
});
