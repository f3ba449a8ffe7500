/** Tells what a command does to a broker that is short of memory or disk space, and how much of either it may use. */
import { nameOfSchedule } from '../../../../core/engine/state/schedules.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../../core/protocol/value-types.ts';
import type { SubmitOptions } from '../partition.ts';

const ALL = Number.POSITIVE_INFINITY;

/**
 * `memory`: the share of the budget up to which a command is accepted. `disk`: the share of the reserves that it may use up.
 * Each effect leaves room for those above it, and what stores bytes leaves half of the reserves for a flush and a start.
 */
export const ALLOWANCES = {
  /** It ends, removes, releases or only reads work, and brings no data to speak of. */
  relieves: { memory: ALL, disk: ALL },
  /** The outcome of a job, with data. Its instance can leave the memory afterwards. */
  ends: { memory: ALL, disk: 1 / 2 },
  /** What a running job has done so far, or a person. */
  records: { memory: 1.75, disk: 3 / 8 },
  /** Accepted work cannot go on without it, such as a job that a handler starts. */
  advances: { memory: 1.75, disk: 1 / 4 },
  /** A message or a signal that an instance waits for. */
  wakes: { memory: 1.75, disk: 1 / 4 },
  /** Output outlasts its job, so it must leave the disk's room to steps. It can leave the memory at once. */
  emits: { memory: 1.75, disk: 1 / 8 },
  /** A call that waits in memory, and stores nothing. */
  waits: { memory: 1.25, disk: ALL },
  /** It adds data to accepted work, which may never need it. */
  continues: { memory: 1.25, disk: 1 / 8 },
  /** It adds work. */
  begins: { memory: 1, disk: 0 },
  /** It adds a message that nobody waits for, which may stay for days. */
  buffers: { memory: 0.75, disk: 0 },
} as const;

export type CommandEffect = keyof typeof ALLOWANCES;

/** A remedy with less text takes about as much space as its job has already, in bytes. */
const REMEDY_BYTES_MAX = 1024;

const EFFECTS: Readonly<Partial<Record<ValueTypeName, CommandEffect>>> = {
  BATCH_OPERATION: 'relieves',
  FAILED_RUN: 'relieves',
  HISTORY_DELETION: 'relieves',
  INCIDENT: 'relieves',
  INSTANCE_SUSPENSION: 'relieves',
  JOB: 'relieves',
  JOB_LIMIT_USE: 'relieves',
  KEY_LOOKUP: 'relieves',
  RESOURCE_DELETION: 'relieves',
  RUN: 'relieves',
  SCHEDULE_LIST: 'relieves',
  SUSPENSION: 'relieves',
  INSTANCE_WATCH: 'waits',
  PROCESS_INSTANCE_MIGRATION: 'continues',
  PROCESS_INSTANCE_MODIFICATION: 'continues',
  USER_TASK: 'continues',
  VARIABLE_DOCUMENT: 'continues',
};

/** Whatever its kind, a command that brings data is never accepted without a limit. */
export function effectOf(command: AnyCommand, state: State, { exempt, allowance }: SubmitOptions): CommandEffect {
  if (command.valueType === 'JOURNAL' && command.value.entries.length > 0)
    return command.value.entries.some(({ kind }) => kind === 'CALL') && carriesPayload(command) ? 'advances' : 'records';
  const effect = exempt === true ? 'relieves' : (allowance ?? effectOfKind(command, state));
  if (ALLOWANCES[effect].disk < ALL || !carriesPayload(command)) return effect;
  if (exempt === true) return command.valueType === 'JOB' ? 'ends' : 'records';
  return effect === 'waits' ? 'continues' : 'advances';
}

function carriesPayload({ value }: AnyCommand): boolean {
  return dataBytes(value) > REMEDY_BYTES_MAX;
}

function effectOfKind(command: AnyCommand, state: State): CommandEffect {
  if (command.valueType === 'MESSAGE' || command.valueType === 'MESSAGE_CORRELATION') {
    if (state.messageSubscriptions.mayAwait(command.value)) return 'wakes';
    return command.valueType === 'MESSAGE' && (command.value.timeToLive > 0 || command.value.openAt >= 0) ? 'buffers' : 'begins';
  }
  if (command.valueType === 'SIGNAL') return state.signalSubscriptions.isAwaited(command.value) ? 'wakes' : 'begins';
  if (command.valueType === 'RUN' && command.intent === 'SEND') return command.value.orEnqueue.input === '' ? 'continues' : 'begins';
  if (command.valueType === 'JOB' && command.intent === 'SAVE_CHECKPOINT') return 'records';
  if (command.valueType === 'RUN_OUTPUT' && command.intent === 'SWEEP') return 'relieves';
  if (command.valueType === 'RUN_OUTPUT') return command.intent === 'EMIT' ? 'emits' : 'waits';
  if (command.valueType !== 'SCHEDULE') return EFFECTS[command.valueType] ?? 'begins';
  // Services set their schedules at each start, and must be able to start to work a backlog off.
  const isReplaced = command.intent === 'SET' && state.schedules.keyOf(nameOfSchedule(command.value)) !== undefined;
  return isReplaced || command.intent === 'GET' ? 'relieves' : 'begins';
}

/** The length of all texts and bytes in a value, however deep they lie. So no new field can be forgotten. */
export function dataBytes(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  let bytes = 0;
  for (const member of Object.values(value)) bytes += dataBytes(member);
  return bytes;
}
