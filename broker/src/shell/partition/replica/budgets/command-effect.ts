/** Tells what a command does to a broker that is short of memory or disk space. */
import { nameOfSchedule } from '../../../../core/engine/state/schedules.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../../core/protocol/value-types.ts';

/**
 * - `relieves`: it ends, removes, releases or only reads work.
 * - `wakes`: a message or a signal that an instance waits for. It brings data, but it may be the only way to free memory.
 * - `continues`: work that was accepted may need it to end, but it brings data of its own.
 * - `begins`: it adds work.
 * - `buffers`: it adds a message that nobody waits for, which may stay for days.
 */
export type CommandEffect = 'relieves' | 'wakes' | 'continues' | 'begins' | 'buffers';

const EFFECTS: Readonly<Partial<Record<ValueTypeName, CommandEffect>>> = {
  BATCH_OPERATION: 'relieves',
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
  INSTANCE_WATCH: 'continues',
  PROCESS_INSTANCE_MIGRATION: 'continues',
  PROCESS_INSTANCE_MODIFICATION: 'continues',
  USER_TASK: 'continues',
  VARIABLE_DOCUMENT: 'continues',
};

/**
 * For commands without `SubmitOptions.exempt`. That option also puts a command first in the inbox and frees it from rate limits,
 * which repairs must not be.
 */
export function effectOf(command: AnyCommand, state: State): CommandEffect {
  if (command.valueType === 'MESSAGE' || command.valueType === 'MESSAGE_CORRELATION') {
    if (state.messageSubscriptions.mayAwait(command.value)) return 'wakes';
    return command.valueType === 'MESSAGE' && command.value.timeToLive > 0 ? 'buffers' : 'begins';
  }
  if (command.valueType === 'SIGNAL') return state.signalSubscriptions.isAwaited(command.value) ? 'wakes' : 'begins';
  if (command.valueType === 'RUN' && command.intent === 'SEND') return command.value.orEnqueue.input === '' ? 'wakes' : 'begins';
  if (command.valueType !== 'SCHEDULE') return EFFECTS[command.valueType] ?? 'begins';
  // Services set their schedules at each start, and must be able to start to work a backlog off.
  const isReplaced = command.intent === 'SET' && state.schedules.keyOf(nameOfSchedule(command.value)) !== undefined;
  return isReplaced || command.intent === 'GET' ? 'relieves' : 'begins';
}

/** The size of the inputs with which a running job starts others. */
export function calledBytes(command: AnyCommand): number {
  if (command.valueType !== 'JOURNAL') return 0;
  return command.value.entries.reduce(
    (sum, { kind, value, inputs }) => (kind === 'CALL' ? inputs.reduce((all, { length }) => all + length, sum + value.length) : sum),
    0,
  );
}
