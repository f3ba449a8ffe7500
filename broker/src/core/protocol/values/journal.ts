/** Records of journals: the durable steps of a job's handler. */
import { enumValue, errorText, type FieldValue, flag, int, key, list, longText, shape, since, text } from '../field.ts';
import { entryValue } from '../packed-failures.ts';
import { valueType } from '../value-type.ts';
import { jobOptions } from './job-options.ts';

/** In the order of their numbers in the contract, which begin at 1. */
export const ENTRY_KINDS = ['STEP', 'SLEEP', 'WAIT', 'CALL'] as const;

/**
 * What an entry is beyond its kind. UNDO announces steps that are UNDOABLE, and UNDOING says that their run ends. RESTART, UNDONE and
 * CUT_OFF are never stored. Those from MESSAGE on are stored like entries, but are no part of the journal: see "Journals" in the engine's README.
 */
const ENTRY_FORMS = [
  'PLAIN',
  'RECEIVE',
  'FAN_OUT',
  'UNDO',
  'UNDOABLE',
  'UNDOING',
  'RESTART',
  'UNDONE',
  'MESSAGE',
  'INPUTS',
  'CHILD',
  'EDITION',
  'STARTED',
  'FAILED',
  'KEPT_CHILD',
  'ENDING_CHILD',
  'CUT_OFF',
  'CHECKPOINT',
] as const;
export type EntryForm = (typeof ENTRY_FORMS)[number];
export const form = since(
  4,
  enumValue(ENTRY_FORMS, 'PLAIN', { EDITION: 5, STARTED: 5, FAILED: 5, KEPT_CHILD: 5, ENDING_CHILD: 5, CUT_OFF: 5, CHECKPOINT: 5 }),
);

/** The failure of an entry that has lost a race. */
export const LOST = 'Lost';
/** The value of a failed step that gets another try. */
export const RETRIED = '{"retried":true}';

/** `Race` of `journal.proto`. */
const raceFields = { races: since(5, list(text())), decidesRace: since(5, flag()) };
const stepRefs = list(shape({ name: text(), occurrence: int(1) }));

/** `journal.proto` explains the fields. The `total` of INPUTS is their own number. */
export const fanOutPlan = shape({ total: int(), digest: int(), concurrency: int(), jobOptions, tags: list(text()) });

/** What a worker says of an entry, and what it gets back. Kind, name and occurrence identify the entry in its journal. */
export const entryFields = {
  kind: enumValue(ENTRY_KINDS, 'STEP'),
  name: text(),
  occurrence: int(1),
  /** JSON text, or empty. Of a new call: its variables. */
  value: entryValue(),
  isFailed: flag(),
  failureType: text(),
  failureMessage: errorText(),
  failureCode: text(),
  /** The message of a wait, or the process of a call. */
  target: text(),
  correlationKey: text(),
};

/** An entry that a retry takes over from the run that has ended. */
export const keptEntry = shape({ ...entryFields, form });

/** Tells the retry of a run that its job `wasCutOff`. */
export const CUT_OFF = { kind: 'SLEEP', form: 'CUT_OFF', name: 'millrace:interrupted', occurrence: 0 } as const;

/** Characters that the history keeps of each text of an entry, unless its run ends as failed. */
export const ENTRY_TEXT_LENGTH_MAX = 1_000;

/**
 * JOURNAL_ENTRY: a step is SETTLED at once. The other kinds are OPENED first, and WITHDRAWN if their job ends before them.
 * The command CONTINUE starts the next child of a fan-out.
 */
export const journalEntry = valueType({
  number: 214,
  level: 3,
  intents: { OPENED: 0, SETTLED: 1, WITHDRAWN: 2, CONTINUE: 3 },
  intentLevels: { CONTINUE: 4 },
  fields: {
    jobKey: key(),
    processInstanceKey: key(),
    elementInstanceKey: key(),
    tenantId: text('<default>'),
    /** Its place among the settled entries, from 1. 0: it is open. -1: it is no part of the journal. */
    order: int(0),
    startTime: int(-1),
    endTime: int(-1),
    ...entryFields,
    /** Of an open sleep or wait: when its time is over. */
    dueDate: int(-1),
    /** Of an open call, and of an ENDING_CHILD. */
    calledInstanceKey: key(),
    /** Of a wait: how many entries had settled when it was opened. In format 2027, of any entry: how many its handler had been given. */
    openedAfter: since(4, int(0)),
    form,
    /** Of an open receive. */
    messageNames: since(4, list(text())),
    /** Of an open receive: its time is over, and only a stored message keeps it open. */
    isOverdue: since(4, flag()),
    /** Of a receive: the key that its message had, and gets again if it is put back. */
    takenKey: since(4, key()),
    /** JSON text that no worker gets. Of a MESSAGE: the input of `or_enqueue`. Of UNDOING: the variables of the error. */
    keptValue: since(4, longText()),
    /** Of a FAN_OUT, its INPUTS and each CHILD. The occurrence of the last two is the index of their first input. */
    fanOutNumber: since(4, int()),
    fanOut: since(4, fanOutPlan),
    ...raceFields,
    /** Of a call or FAN_OUT whose handler can undo its children. A FAN_OUT loses it if it settles without a completed child. */
    hasUndo: since(6, flag()),
  },
});

/** Whether the end of its run must undo this entry: a step or call that has succeeded, or a fan-out with a child that has. */
export function isUndoable({ form, order, isFailed, hasUndo }: FieldValue<typeof journalEntry.codec>): boolean {
  return order > 0 && (form === 'UNDOABLE' ? !isFailed : form === 'FAN_OUT' && hasUndo);
}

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
  form,
  messageNames: since(4, list(text())),
  /** Of a call of a job. */
  tags: since(4, list(text())),
  timeoutMs: since(4, int(-1)),
  /** Of a part of a fan-out. */
  fanOut: since(4, fanOutPlan),
  offset: since(4, int()),
  inputs: since(4, list(longText())),
  edition: since(5, int()),
  beganAfter: since(5, int(-1)),
  ...raceFields,
  /** Of a call or fan-out whose handler can undo its children. Such a call has the form UNDOABLE. */
  hasUndo: since(6, flag()),
});
export type NewEntry = FieldValue<typeof newEntry>;

/**
 * JOURNAL: a worker's WRITE, or its READ of outcomes, with the key of its job. WRITTEN is only the answer. END_STAY answers a WRITE
 * that was held. `journal.proto` explains the fields.
 */
export const journal = valueType({
  number: 213,
  level: 3,
  intents: { WRITE: 0, WRITTEN: 1, READ: 2, END_STAY: 3 },
  intentLevels: { READ: 4, END_STAY: 4 },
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
    stayMs: since(4, int()),
    /** Of END_STAY. */
    jobKey: since(4, key()),
    /** Of READ, whose offset is `known`. */
    fanOutNumber: since(4, int()),
    startedSteps: since(5, stepRefs),
    failedSteps: since(5, stepRefs),
    handBack: since(5, text()),
    /** Of the answer. 0: the journal has none. -1: the feature level is too low for one. */
    edition: since(5, int(-1)),
    abortedSteps: since(5, stepRefs),
    /** With `handBack`, as in a job. */
    wasCutOff: since(5, flag()),
  },
});
