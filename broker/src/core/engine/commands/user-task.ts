/**
 * Processors of USER_TASK: the commands of people, and the repetition of a listener after its
 * incident.
 */
import { parseDateTime } from '../../model/time/date-time.ts';
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { canTrigger } from '../bpmn/lifecycle/trigger.ts';
import { PRIORITY_MAX } from '../bpmn/lifecycle/user-task-plan.ts';
import { beginTransition, changeUserTask, continueUserTask, denyTransition } from '../bpmn/lifecycle/user-tasks.ts';
import { contextOf, type ElementContext } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';

type Command = RecordOf<'USER_TASK'>;
type TaskValue = Value<'USER_TASK'>;

export const userTaskCommands: Processors<'USER_TASK'> = {
  COMPLETE: complete,
  ASSIGN: (p, command) => assign(p, command, 'assign'),
  CLAIM: claim,
  UPDATE: update,
  COMPLETE_TASK_LISTENER: continueAfterIncident,
  DENY_TASK_LISTENER: deny,
  CREATE: notFromClients,
  CANCEL: notFromClients,
};

interface OpenTask {
  readonly context: ElementContext;
  readonly value: TaskValue;
}

/** Finds the task of a command if no other transition is running. */
function openTask(p: Processing, key: number, verb: string): OpenTask | Rejection {
  const row = p.state.userTasks.get(key);
  const context = row === undefined ? undefined : contextOf(p, row.value.elementInstanceKey);
  const name = wireKey(p.config.partition, key);
  if (row === undefined || context === undefined) {
    return rejection('NOT_FOUND', `Expected to ${verb} user task with key '${name}', but no such user task was found`);
  }
  if (row.state === 'CREATED' && canTrigger(context)) return { context, value: row.value };
  const state = row.state === 'CREATED' ? context.instance.state : row.state;
  return rejection('INVALID_STATE', `Expected to ${verb} user task with key '${name}', but it is in state '${state}'`);
}

/**
 * A command that completes, assigns or claims may name a person in `candidateUsersList`, and their groups in `candidateGroupsList`. It then
 * needs a task that is assigned to this person, or an unassigned one for which the person is a candidate.
 */
function ownTask(p: Processing, { key, value: asker }: Command, verb: string): OpenTask | Rejection {
  const open = openTask(p, key, verb);
  const [person] = asker.candidateUsersList;
  if (isProblem(open) || person === undefined) return open;
  const { assignee, candidateUsersList: users, candidateGroupsList: groups } = open.value;
  const isCandidate = users.includes(person) || groups.some((group) => asker.candidateGroupsList.includes(group));
  if (assignee === '' ? isCandidate : assignee === person) return open;
  const cause = assignee === '' ? 'they are no candidate for it' : 'it is assigned to another person';
  return rejection(
    'INVALID_STATE',
    `Expected to ${verb} user task with key '${wireKey(p.config.partition, key)}' for ${person}, but ${cause}`,
  );
}

function complete(p: Processing, command: Command): Rejection | undefined {
  const open = ownTask(p, command, 'complete');
  if (isProblem(open)) return open;
  const { variables, action } = command.value;
  beginTransition(open.context, 'COMPLETING', { ...open.value, variables, action: action === '' ? 'complete' : action });
  return undefined;
}

function assign(p: Processing, command: Command, verb: string): Rejection | undefined {
  const open = ownTask(p, command, verb);
  if (isProblem(open)) return open;
  const { assignee, action } = command.value;
  beginTransition(open.context, 'ASSIGNING', { ...open.value, assignee, action: action === '' ? verb : action });
  return undefined;
}

function claim(p: Processing, command: Command): Rejection | undefined {
  const open = openTask(p, command.key, 'claim');
  if (isProblem(open)) return open;
  const holder = open.value.assignee;
  if (holder === '' || holder === command.value.assignee) return assign(p, command, 'claim');
  const name = wireKey(p.config.partition, command.key);
  return rejection('INVALID_STATE', `Expected to claim user task with key '${name}', but it has already been assigned`);
}

function update(p: Processing, command: Command): Rejection | undefined {
  const open = openTask(p, command.key, 'update');
  if (isProblem(open)) return open;
  const { value } = command;
  const problem = problemOf(value);
  if (problem !== undefined) {
    const name = wireKey(p.config.partition, command.key);
    return rejection('INVALID_ARGUMENT', `Expected to update user task with key '${name}', but ${problem}`);
  }
  const changed = changeUserTask(open.value, value, value.changedAttributes);
  beginTransition(open.context, 'UPDATING', { ...changed, action: value.action === '' ? 'update' : value.action });
  return undefined;
}

function problemOf({ changedAttributes, dueDate, followUpDate, priority }: TaskValue): string | undefined {
  for (const date of [dueDate, followUpDate])
    if (date !== '' && parseDateTime(date) === undefined) return `'${date}' is no date and time with an offset`;
  if (changedAttributes.includes('priority') && (priority < 0 || priority > PRIORITY_MAX))
    return `the priority ${priority} is not in 0 to ${PRIORITY_MAX}`;
  return undefined;
}

/** Continues after the incident of a listener was resolved. */
function continueAfterIncident(p: Processing, command: Command): Rejection | undefined {
  const context = contextOfTask(p, command);
  if (context === undefined) return rejection('NOT_FOUND', `Expected to go on with user task ${command.key}, but it has ended`);
  if (context.instance.jobKey < 0) continueUserTask(context);
  return undefined;
}

function deny(p: Processing, command: Command): Rejection | undefined {
  const context = contextOfTask(p, command);
  if (context === undefined) return rejection('NOT_FOUND', `Expected to deny a change of user task ${command.key}, but it has ended`);
  denyTransition(context, command.value.deniedReason);
  return undefined;
}

function contextOfTask(p: Processing, command: Command): ElementContext | undefined {
  const row = p.state.userTasks.get(command.key);
  return row === undefined ? undefined : contextOf(p, row.value.elementInstanceKey);
}

function notFromClients(_p: Processing, command: Command): Rejection {
  return rejection(
    'INVALID_STATE',
    `Expected user tasks to come and go with their elements, but '${command.intent}' was asked for by itself`,
  );
}
