/** Records of runs. `engine/runs/README.md` explains them. */

import {
  definitionKey,
  enumValue,
  errorText,
  type Field,
  type FieldValue,
  flag,
  hintSince,
  int,
  key,
  list,
  longText,
  remoteKey,
  type ShapeValues,
  shape,
  since,
  text,
} from '../field.ts';
import { entryValue } from '../packed-failures.ts';
import { valueType } from '../value-type.ts';
import { claimFields } from './claim-fields.ts';
import { jobOptions } from './job-options.ts';
import { scopes } from './schedule.ts';

/** In the order of their numbers in the contract, which begin at 1. */
export const RUN_STATES = ['DELAYED', 'WAITING', 'RUNNING', 'SLEEPING', 'RETRYING', 'COMPLETED', 'FAILED', 'CANCELED'] as const;
export type RunState = (typeof RUN_STATES)[number];

/** Of RUN SUPERSEDED: whether the later run has completed or failed, so that a bulk retry must skip the earlier one. */
export const isOutdatedBy = (states: readonly RunState[]): boolean => !states.includes('CANCELED');

export const UNREAD_LEVEL = 6;

const view = shape({
  type: text(),
  businessId: text(),
  tenantId: text('<default>'),
  state: enumValue(RUN_STATES, 'WAITING'),
  attempt: int(1),
  tags: list(text()),
  /** Empty: the caller may not read it. */
  input: longText(),
  error: text(),
  enqueuedAt: int(-1),
  dueAt: int(-1),
  callerKey: key(),
  queue: text(),
  isUndoing: flag(),
  unreadMessages: int(),
  idInSequence: since(5, text()),
  lacksWorker: since(5, flag()),
});
export interface RunView extends FieldValue<typeof view> {}
export const runView: Field<RunView> & ShapeValues<RunView> = view;

/** What the history tells of a run beside its view. */
const reports = shape({
  /** The leader knows all of this, and the run has no output. */
  areKnown: flag(),
  startedAt: int(-1),
  /** -1 without a report. `total` is 0 if it is unknown. */
  done: int(-1),
  total: int(),
  message: text(),
  /** The following are of a run that has just completed. */
  endedAt: int(-1),
  result: longText(),
});
export interface RunReports extends FieldValue<typeof reports> {}
export const runReports: Field<RunReports> & ShapeValues<RunReports> = reports;

/**
 * RUN: GET, CANCEL and RETRY name a run by their key or by its id, and get ANSWERED, which is not written. FREE frees an id if the run
 * `otherKey` holds it. LINK and LINKED say that a run which has ended goes on as `otherKey`. ADVANCE lets the next run of a sequence begin.
 * FAILED precedes the termination of a run that ends as failed. SEND and SENT add a message to its mailbox. GET_JOURNAL is
 * answered like GET. RESTARTED follows the creation of its next job. With INHERITED, it gets the mailbox of `processInstanceKey`.
 * REFER asks for the key to which the enqueue `requestId` is forwarded. A command with a key and an id is for the id's runs at that key.
 * DELETE deletes a run that has ended, and DELETED precedes the deletion of its history. SEAL begins the retry `requestId` of a failed
 * run, and UNSEAL ends one that has started no run. SUPERSEDE and SUPERSEDED say that another partition deletes a later run of its id.
 * UNREAD: the run completes with `view.unreadMessages` in its mailbox.
 */
export const run = valueType({
  number: 247,
  level: 4,
  intents: {
    GET: 0,
    CANCEL: 1,
    RETRY: 2,
    FREE: 3,
    LINK: 4,
    ADVANCE: 5,
    ANSWERED: 6,
    LINKED: 7,
    FAILED: 8,
    SEND: 9,
    SENT: 10,
    GET_JOURNAL: 11,
    RESTARTED: 12,
    INHERITED: 13,
    DELETE: 14,
    DELETED: 15,
    SEAL: 16,
    REFER: 30,
    UNSEAL: 31,
    SUPERSEDE: 32,
    SUPERSEDED: 33,
    UNREAD: 40,
  },
  intentLevels: { DELETE: 5, DELETED: 5, SEAL: 5, UNSEAL: 5, SUPERSEDE: 5, SUPERSEDED: 5, REFER: 5, UNREAD: UNREAD_LEVEL },
  fields: {
    processInstanceKey: key(),
    tenantId: text('<default>'),
    bpmnProcessId: text(),
    businessId: text(),
    /** If there are any, a run in another state is not found. Of SUPERSEDE: the state of the later run. */
    states: list(enumValue(RUN_STATES, 'WAITING')),
    fromStep: text(),
    /** Of an answer without a key: the run that holds the id. Of ADVANCE: the key in the reservation of its sequence. */
    otherKey: remoteKey(),
    scopes,
    /** The runs whose input the caller may see. */
    readScopes: scopes,
    view: runView,
    /** Of ADVANCE, REFER and FREE. */
    isSequence: flag(),
    /** The following are of FAILED. */
    jobKey: key(),
    errorMessage: text(),
    keepMs: int(-1),
    /** The entries of its journal that the history has cut, and that a retry needs whole. */
    longEntries: list(shape({ entryKey: key(), value: entryValue(), failureMessage: errorText() })),
    ...claimFields,
    /** The following are of SEND. */
    messageName: text(),
    variables: longText(),
    requestId: text(),
    /** The run to start if none is open. An empty input: none. */
    orEnqueue: shape({ input: longText(), tags: list(text()), options: jobOptions }),
    /** Of SENT. */
    isEnqueued: flag(),
    /** Of the answer to GET_JOURNAL, with `jobKey` and `variables`: as in the header of a job. */
    journal: longText(),
    /** Of RETRY: the input that replaces the run's. Empty: none. */
    newInput: since(5, longText()),
    /** Of RETRY: if there are any, it is refused for a run in another state. */
    ifStates: since(5, list(enumValue(RUN_STATES, 'WAITING'))),
    /** Of SEND: a run that has ended as failed takes the message, too. */
    reachesFailed: since(5, flag()),
    /** Of FREE: the id stays taken, and its reservation only notes that its runs have ended. */
    keepsId: since(5, flag()),
    /** Of FREE: this id within the sequence is meant. */
    idInSequence: since(5, text()),
    /** Of FAILED. */
    processDefinitionKey: since(5, definitionKey()),
    /** Of an answer: the run whose retry this one is. */
    retryOf: since(5, remoteKey()),
    /** Of the answer to GET. */
    reports: since(5, runReports),
    /** With `requestId`: see the field of a first answer in `lasting-request.ts`. */
    inputDigest: hintSince(6, text()),
  },
});
