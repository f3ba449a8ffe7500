/**
 * Finds the process instance of a command. Commands of a banned instance are skipped, and a command
 * that makes the engine fail bans its instance.
 */

import { NO_KEY } from '../../protocol/key.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import type { State } from '../state/state.ts';

/** The key of the process instance; -1 for commands that belong to none. */
export function instanceOf(state: State, command: AnyRecord): number {
  switch (command.valueType) {
    case 'PROCESS_INSTANCE':
      // A banned instance can still be cancelled.
      return command.intent === 'CANCEL' || command.intent === 'TERMINATE_ELEMENT' ? -1 : command.value.processInstanceKey;
    case 'JOB':
    case 'JOB_PROGRESS':
    case 'JOURNAL':
      return instanceOfJob(state, command.key);
    case 'TIMER':
      return state.timers.get(command.key)?.value.processInstanceKey ?? NO_KEY;
    case 'RUN_OUTPUT':
      return command.intent === 'EMIT' ? instanceOfJob(state, command.key) : -1;
    case 'INCIDENT':
      return state.incidents.get(command.key)?.value.processInstanceKey ?? NO_KEY;
    // The processor rejects the offer of a message. Without an answer it would be repeated for
    // ever.
    case 'PROCESS_MESSAGE_SUBSCRIPTION':
      return command.intent === 'CORRELATE' ? -1 : command.value.processInstanceKey;
    case 'PROCESS_INSTANCE_BATCH':
      return command.intent === 'TERMINATE' ? -1 : command.value.processInstanceKey;
    case 'PROCESS_INSTANCE_MODIFICATION':
    case 'PROCESS_INSTANCE_MIGRATION':
    case 'JOURNAL_ENTRY':
    case 'USER_TASK':
      return command.value.processInstanceKey;
    default:
      return -1;
  }
}

function instanceOfJob(state: State, key: number): number {
  return state.jobs.get(key)?.value.processInstanceKey ?? NO_KEY;
}

/** The process instance to ban after a command has made the engine fail; -1 for none. */
export function instanceToBan(state: State, command: AnyRecord): number {
  if (command.valueType === 'PROCESS_INSTANCE' && command.intent === 'CANCEL') return command.key;
  if (command.valueType === 'PROCESS_INSTANCE' || command.valueType === 'PROCESS_INSTANCE_BATCH') return command.value.processInstanceKey;
  if (command.valueType === 'HELD_COMMAND') return state.suspensions.deferred.get(command.key)?.value.processInstanceKey ?? NO_KEY;
  return instanceOf(state, command);
}
