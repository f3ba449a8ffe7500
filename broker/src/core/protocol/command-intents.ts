/**
 * Says which intents of each record type are commands. The table is complete: an intent that is not listed here is an event, and needs an
 * applier (the function that applies it to the state).
 */
import type { Intent, ValueTypeName } from './value-types.ts';

/** The intents of each value type that are commands. */
export const commandIntents = {
  JOB: [
    'COMPLETE',
    'TIME_OUT',
    'FAIL',
    'UPDATE_RETRIES',
    'CANCEL',
    'THROW_ERROR',
    'RECUR_AFTER_BACKOFF',
    'YIELD',
    'UPDATE_TIMEOUT',
    'UPDATE',
    'SAVE_CHECKPOINT',
    'HAND_OVER',
  ],
  DEPLOYMENT: ['CREATE', 'DISTRIBUTE'],
  PROCESS_INSTANCE: ['CANCEL', 'ACTIVATE_ELEMENT', 'COMPLETE_ELEMENT', 'TERMINATE_ELEMENT', 'COMPLETE_EXECUTION_LISTENER'],
  INCIDENT: ['RESOLVE'],
  MESSAGE: ['PUBLISH', 'EXPIRE', 'ACKNOWLEDGE', 'RETRY'],
  MESSAGE_SUBSCRIPTION: ['CREATE', 'CORRELATE', 'REJECT', 'DELETE', 'MIGRATE', 'RETRY', 'SHARE'],
  PROCESS_MESSAGE_SUBSCRIPTION: ['CREATE', 'CORRELATE', 'DELETE', 'RETRY'],
  JOB_BATCH: ['ACTIVATE'],
  TIMER: ['TRIGGER', 'CANCEL'],
  MESSAGE_START_EVENT_SUBSCRIPTION: [],
  VARIABLE: [],
  VARIABLE_DOCUMENT: ['UPDATE'],
  PROCESS_INSTANCE_CREATION: ['CREATE', 'CREATE_WITH_AWAITING_RESULT', 'ENQUEUE'],
  INSTANCE_WATCH: ['WATCH', 'GET'],
  RUN: ['GET', 'CANCEL', 'RETRY', 'FREE', 'LINK', 'ADVANCE', 'SEND', 'GET_JOURNAL', 'REFER', 'DELETE', 'SEAL', 'UNSEAL', 'SUPERSEDE'],
  ERROR: [],
  PROCESS_INSTANCE_RESULT: [],
  PROCESS: [],
  PROCESS_EVENT: [],
  DECISION: [],
  DECISION_REQUIREMENTS: [],
  DECISION_EVALUATION: ['EVALUATE'],
  PROCESS_INSTANCE_MODIFICATION: ['MODIFY'],
  ESCALATION: [],
  FAILED_RUN: ['EXPIRE', 'GET'],
  OBJECT_REFERENCE: [],
  PLAIN_RUN: [],
  SIGNAL_SUBSCRIPTION: [],
  SIGNAL: ['BROADCAST', 'ACKNOWLEDGE', 'RETRY'],
  RESOURCE_DELETION: ['DELETE'],
  COMMAND_DISTRIBUTION: ['ACKNOWLEDGE', 'RETRY'],
  PROCESS_INSTANCE_BATCH: ['TERMINATE', 'ACTIVATE'],
  MESSAGE_BATCH: ['EXPIRE'],
  FORM: [],
  RESOURCE: [],
  USER_TASK: ['COMPLETE', 'ASSIGN', 'CLAIM', 'UPDATE', 'COMPLETE_TASK_LISTENER', 'DENY_TASK_LISTENER', 'CREATE', 'CANCEL'],
  PROCESS_INSTANCE_MIGRATION: ['MIGRATE'],
  COMPENSATION_SUBSCRIPTION: [],
  MESSAGE_CORRELATION: ['CORRELATE'],
  INSTANCE_SUSPENSION: ['SUSPEND', 'RESUME'],
  SUSPENSION: ['SUSPEND', 'RESUME'],
  HELD_COMMAND: ['RELEASE'],
  FULL_QUEUE: ['NOTE', 'CHECK', 'ASK', 'CLEAR'],
  INSTANCE_MOVE: ['MOVE', 'CHECK', 'CANCEL', 'CONTINUE', 'IMPORT', 'CONCLUDE', 'REMIND'],
  KEY_LOOKUP: ['LOCATE', 'LIST'],
  CLOCK: ['PIN', 'RESET', 'ADVANCE'],
  AD_HOC_SUB_PROCESS_INSTRUCTION: ['ACTIVATE', 'COMPLETE'],
  CONDITIONAL_SUBSCRIPTION: ['TRIGGER'],
  CONDITIONAL_EVALUATION: ['EVALUATE'],
  PARTITION: ['CONFIGURE', 'RAISE_LEVEL'],
  BATCH_OPERATION: ['CREATE', 'ADD_ITEMS', 'ADVANCE', 'CHANGE_STATE'],
  HISTORY_DELETION: ['DELETE', 'ERASE'],
  PARTITION_ADDITION: ['ADD', 'ANNOUNCE'],
  PARTITION_REMOVAL: ['DRAIN', 'CLOSE', 'DELETE', 'SKIP_KEYS'],
  ROUTING: ['CHANGE', 'SETTLE'],
  MESSAGE_START_LOCK: ['RELEASE', 'ACKNOWLEDGE', 'RETRY'],
  MESSAGE_TRANSFER: ['CONTINUE', 'TAKE', 'ACKNOWLEDGE'],
  FORWARDED_COMMAND: ['PROCESS'],
  LINKED_CLUSTER: ['CONTINUE'],
  FLEET_DELIVERY: ['RETRY', 'RECEIVE', 'ACKNOWLEDGE', 'HAND_OVER', 'MOVE_BUFFER', 'ASK', 'INVITE', 'DECLINE', 'START_ELSEWHERE'],
  REQUEST_BATCH: ['EXPIRE'],
  RUN_ID: ['MIGRATE'],
  LASTING_REQUEST: ['FORGET'],
  TIMELINE: ['NOTE_CAUSES', 'RESUME', 'QUIESCE'],
  JOB_LIMIT: ['SET', 'REMOVE', 'DISTRIBUTE_SET', 'DISTRIBUTE_REMOVE'],
  JOB_LIMIT_KEY: [],
  JOURNAL: ['WRITE', 'READ', 'END_STAY'],
  JOURNAL_ENTRY: ['CONTINUE'],
  JOB_PERMIT: ['EXCHANGE', 'RETRY', 'SETTLE'],
  JOB_LIMIT_USE: ['INSPECT'],
  JOB_GIVE_BACK: [],
  JOB_PROGRESS: ['REPORT'],
  RUN_OUTPUT: ['EMIT', 'READ', 'FOLLOW', 'EXPIRE', 'SWEEP'],
  FLEET: [
    'JOIN',
    'ADOPT',
    'ADD',
    'WEIGH',
    'DRAIN',
    'ACTIVATE',
    'LOSE',
    'REMOVE',
    'FORCE',
    'RELOCATE',
    'SCHEDULE',
    'KEEP_ZONE',
    'UPDATE',
    'PROMOTE',
    'SETTLE',
    'PLACE',
    'HAND_OVER',
    'RELEASE',
    'DISTRIBUTE',
  ],
  FLEET_COPY: ['APPLY'],
  SCHEDULE: ['SET', 'GET', 'PAUSE', 'RESUME', 'RUN', 'BACKFILL', 'REMOVE', 'TRIGGER', 'MOVE'],
  SCHEDULE_LIST: ['LIST'],
} as const satisfies { readonly [T in ValueTypeName]: readonly Intent<T>[] };

/** The intents of a value type that are commands. */
export type CommandIntent<T extends ValueTypeName> = (typeof commandIntents)[T][number];
/** The intents of a value type that are events. */
export type EventIntent<T extends ValueTypeName> = Exclude<Intent<T>, CommandIntent<T>>;

/**
 * Whether a command changes nothing, so that the leader answers it without the log. Leaders of older releases still write it to the log.
 */
export function isRead({ valueType, intent }: { readonly valueType: string; readonly intent: string }): boolean {
  if (valueType === 'RUN_OUTPUT') return intent === 'READ';
  return valueType === 'RUN' || valueType === 'FAILED_RUN' ? intent === 'GET' || intent === 'GET_JOURNAL' : valueType === 'KEY_LOOKUP';
}

/**
 * Whether a command only watches an instance or its output. It changes nothing, so the leader need not confirm its leadership first. It is
 * written to the log only if the leader cannot answer from its memory.
 */
export function isWatch({ valueType, intent }: { readonly valueType: string; readonly intent: string }): boolean {
  return valueType === 'INSTANCE_WATCH' || (valueType === 'RUN_OUTPUT' && intent === 'FOLLOW');
}
