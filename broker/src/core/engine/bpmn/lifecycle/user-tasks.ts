/**
 * Native user tasks. Each transition (for example ASSIGNING to ASSIGNED) runs its task listeners one after another. A listener is a job
 * that can correct the change or deny it. The `draft` is the task as it will be after the transition.
 */
import type { TaskListener, UserTask } from '../../../model/executable.ts';
import type { EventIntent } from '../../../protocol/command-intents.ts';
import { NO_KEY, wireKey } from '../../../protocol/key.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { createJob, planJob } from '../../jobs/jobs.ts';
import type { ElementContext } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { setDocument } from '../../processing/variables.ts';
import type { UserTaskRow, UserTaskState } from '../../state/jobs.ts';
import { raiseIncident } from './incident.ts';
import { finishTermination } from './termination.ts';
import { canTrigger, storeTrigger } from './trigger.ts';
import type { UserTaskPlan } from './user-task-plan.ts';

type TaskValue = Value<'USER_TASK'>;
/** Transitions that clients ask for. */
type Transition = 'ASSIGNING' | 'UPDATING' | 'COMPLETING';

/** Creates a user task. If it has `assigning` listeners, the assignee of the model is assigned in a transition of its own. */
export function createUserTask(context: ElementContext, task: UserTask, plan: UserTaskPlan): void {
  const { p, instance, key } = context;
  const userTaskKey = p.nextKey();
  p.emit('USER_TASK', 'CREATING', userTaskKey, {
    userTaskKey,
    assignee: plan.assignee,
    candidateGroupsList: plan.candidateGroups ?? [],
    candidateUsersList: plan.candidateUsers ?? [],
    dueDate: plan.dueDate,
    followUpDate: plan.followUpDate,
    formKey: plan.form?.value.formKey ?? NO_KEY,
    externalFormReference: plan.externalForm,
    customHeaders: task.headers,
    bpmnProcessId: instance.bpmnProcessId,
    processDefinitionVersion: instance.version,
    processDefinitionKey: instance.processDefinitionKey,
    processInstanceKey: instance.processInstanceKey,
    elementId: instance.elementId,
    elementInstanceKey: key,
    priority: plan.priority,
    creationTimestamp: p.nowMs,
    tenantId: instance.tenantId,
  });
  continueUserTask(context);
}

/**
 * Starts a transition that a client asked for. The client is answered when the transition has ended
 * or was denied.
 */
export function beginTransition(context: ElementContext, intent: Transition, draft: TaskValue): void {
  const { p } = context;
  const { userTaskKey } = context.instance;
  p.emit('USER_TASK', intent, userTaskKey, draft);
  if (p.command.requestId > 0) p.awaited.set(userTaskKey, { requestId: p.command.requestId, fetchVariables: [] });
  continueUserTask(context);
}

/**
 * Continues the current transition: creates the job of the next listener, or ends the transition.
 */
export function continueUserTask(context: ElementContext): void {
  const row = context.p.state.userTasks.get(context.instance.userTaskKey);
  if (row?.draft === undefined) return;
  const listener = nextTaskListener(context, row);
  if (listener !== undefined) createTaskListenerJob(context, row.value, row.draft, listener);
  else settle(context, row, row.draft);
}

function settle(context: ElementContext, row: UserTaskRow, draft: TaskValue): void {
  const { userTaskKey } = draft;
  switch (row.state) {
    case 'CREATING':
      return settleCreation(context, draft);
    case 'ASSIGNING':
      return settled(context.p, 'ASSIGNED', draft);
    case 'UPDATING':
      return draft.variableSemantics === 'NONE' ? settled(context.p, 'UPDATED', draft) : settleVariables(context, draft);
    case 'COMPLETING':
      settled(context.p, 'COMPLETED', draft);
      storeTrigger(context, context.element, draft.variables);
      context.p.followWhole('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', context.key, context.value);
      return;
    case 'CANCELING':
      context.p.emit('USER_TASK', 'CANCELED', userTaskKey, draft);
      return finishTermination(context);
    case 'CREATED':
      return;
  }
}

/**
 * Ends the creation of a task. With listeners for assignments, the assignment becomes a transition
 * of its own.
 */
function settleCreation(context: ElementContext, draft: TaskValue): void {
  const { p } = context;
  const assigns = draft.assignee !== '' && hasTaskListeners(context, 'assigning');
  p.emit('USER_TASK', 'CREATED', draft.userTaskKey, assigns ? { ...draft, assignee: '' } : draft);
  if (!assigns) return;
  p.emit('USER_TASK', 'ASSIGNING', draft.userTaskKey, draft);
  continueUserTask(context);
}

/** Writes variables that a client has set and the listeners have seen, and answers the client. */
function settleVariables({ p, key, instance }: ElementContext, draft: TaskValue): void {
  const { userTaskKey, variables, variableSemantics, tenantId } = draft;
  const updateSemantics = variableSemantics === 'LOCAL' ? 'LOCAL' : 'PROPAGATE';
  p.emit('USER_TASK', 'UPDATED', userTaskKey, draft);
  const { value } = p.compose('VARIABLE_DOCUMENT', 'UPDATED', -1, { scopeKey: key, updateSemantics, variables, tenantId });
  const documentKey = p.nextKey();
  setDocument(p, instance, value);
  answerAwaiting(p, userTaskKey, p.emit('VARIABLE_DOCUMENT', 'UPDATED', documentKey, value));
}

/**
 * Starts an update if listeners of the task must see the variables first. Returns false if the variables can be
 * written at once.
 */
export function updateVariables(context: ElementContext, { variables, updateSemantics }: Value<'VARIABLE_DOCUMENT'>): boolean {
  const row = context.p.state.userTasks.get(context.instance.userTaskKey);
  if (row?.state !== 'CREATED' || !canTrigger(context) || !hasTaskListeners(context, 'updating')) return false;
  beginTransition(context, 'UPDATING', { ...row.value, variables, variableSemantics: updateSemantics });
  return true;
}

function settled(p: Processing, intent: EventIntent<'USER_TASK'>, value: TaskValue): void {
  const event = p.emit('USER_TASK', intent, value.userTaskKey, value);
  answerAwaiting(p, value.userTaskKey, event);
}

function answerAwaiting<T extends 'USER_TASK' | 'VARIABLE_DOCUMENT'>(p: Processing, userTaskKey: number, record: RecordOf<T>): void {
  const awaited = p.awaited.get(userTaskKey);
  if (awaited === undefined) return;
  p.awaited.delete(userTaskKey);
  p.answerTo(awaited.requestId, record);
}

const denials = {
  ASSIGNING: { event: 'ASSIGNMENT_DENIED', command: 'ASSIGN', what: 'Assignment' },
  UPDATING: { event: 'UPDATE_DENIED', command: 'UPDATE', what: 'Update' },
  COMPLETING: { event: 'COMPLETION_DENIED', command: 'COMPLETE', what: 'Completion' },
} as const;

/** Whether a listener may deny the current transition. */
export function isDeniable(row: UserTaskRow): boolean {
  return row.state in denials;
}

/** Denies the current transition: the task stays as it was, and the client gets a rejection. */
export function denyTransition(context: ElementContext, deniedReason: string): void {
  const { p } = context;
  const row = p.state.userTasks.get(context.instance.userTaskKey);
  if (row?.draft === undefined || !isDeniable(row)) return;
  const { event, command, what } = denials[row.state as keyof typeof denials];
  const record = p.emit('USER_TASK', event, row.value.userTaskKey, { ...row.value, deniedReason });
  refuseAwaiting(p, record, command, `${what} of the user task was denied by a task listener. Reason to deny: '${deniedReason}'`);
}

function refuseAwaiting(p: Processing, record: RecordOf<'USER_TASK'>, intent: RecordOf<'USER_TASK'>['intent'], reason: string): void {
  answerAwaiting(p, record.key, {
    ...record,
    recordType: 'COMMAND_REJECTION',
    intent,
    rejectionType: 'INVALID_STATE',
    rejectionReason: `Expected to ${intent.toLowerCase()} the user task, but it cannot be done: ${reason}`,
  });
}

/**
 * Cancels the task of an element that ends. Returns 'wait' if listeners must run first: the last
 * one ends the element.
 */
export function cancelUserTask(context: ElementContext): 'wait' | undefined {
  const { p } = context;
  const row = p.state.userTasks.get(context.instance.userTaskKey);
  if (row === undefined) return undefined;
  const { userTaskKey } = row.value;
  const record = p.emit('USER_TASK', 'CANCELING', userTaskKey, row.value);
  refuseAwaiting(p, record, 'COMPLETE', 'its element was terminated');
  if (hasTaskListeners(context, 'canceling')) {
    continueUserTask(context);
    return 'wait';
  }
  p.emit('USER_TASK', 'CANCELED', userTaskKey, row.value);
  return undefined;
}

/** Prefix of the headers that tell a listener about the task. */
const RESERVED = 'io.camunda.zeebe:';

const eventOf: { readonly [S in UserTaskState]: TaskListener['event'] | undefined } = {
  CREATING: 'creating',
  CREATED: undefined,
  ASSIGNING: 'assigning',
  UPDATING: 'updating',
  COMPLETING: 'completing',
  CANCELING: 'canceling',
};

const jobEventOf = {
  creating: 'CREATING',
  assigning: 'ASSIGNING',
  updating: 'UPDATING',
  completing: 'COMPLETING',
  canceling: 'CANCELING',
} as const;

/** Whether the element has listeners for an event. */
export function hasTaskListeners(context: ElementContext, event: TaskListener['event']): boolean {
  return context.element.taskListeners.some((listener) => listener.event === event);
}

/** The next listener of the current transition; undefined when all have run. */
export function nextTaskListener(context: ElementContext, row: UserTaskRow): TaskListener | undefined {
  return context.element.taskListeners.filter((listener) => listener.event === eventOf[row.state])[row.listenersDone];
}

/**
 * Creates the job of a listener, or an incident if its expressions fail. It sees the task as `draft` has it, and what
 * the transition has changed since `before`.
 */
function createTaskListenerJob(context: ElementContext, before: TaskValue, draft: TaskValue, listener: TaskListener): void {
  const changedAttributes = differences(before, draft);
  const headers = headersOf(context, { ...draft, changedAttributes });
  const plan = planJob(context, { type: listener.type, retries: listener.retries, headers, priority: undefined, linkedResources: [] });
  if (isProblem(plan)) return raiseIncident(context, plan);
  createJob(context, plan, {
    jobKind: 'TASK_LISTENER',
    jobListenerEventType: jobEventOf[listener.event],
    changedAttributes,
  });
}

/** The headers that show a listener the task after the change. */
function headersOf(context: ElementContext, draft: Value<'USER_TASK'>): Record<string, string> {
  const { partition, deploymentPartition } = context.p.config;
  const headers: Record<string, string> = { ...draft.customHeaders };
  const set = (name: string, value: string): void => {
    if (value !== '') headers[RESERVED + name] = value;
  };
  const names = (list: readonly string[]): string => (list.length === 0 ? '' : JSON.stringify(list));
  set('userTaskKey', String(wireKey(partition, draft.userTaskKey)));
  set('action', draft.action);
  set('assignee', draft.assignee);
  set('candidateGroups', names(draft.candidateGroupsList));
  set('candidateUsers', names(draft.candidateUsersList));
  set('changedAttributes', names(draft.changedAttributes));
  set('dueDate', draft.dueDate);
  set('followUpDate', draft.followUpDate);
  set('formKey', draft.formKey < 0 ? '' : String(wireKey(deploymentPartition, draft.formKey)));
  set('priority', String(draft.priority));
  return headers;
}

/** Attributes that can be changed, with their names in records and in their order. */
type Attribute = 'assignee' | 'candidateGroupsList' | 'candidateUsersList' | 'dueDate' | 'followUpDate' | 'priority';
const ATTRIBUTES: readonly Attribute[] = ['assignee', 'candidateGroupsList', 'candidateUsersList', 'dueDate', 'followUpDate', 'priority'];

/**
 * Returns the task with the named attributes of `changes`. `changedAttributes` has those that differ from the task
 * before the transition.
 */
export function changeUserTask(
  before: TaskValue,
  changes: Pick<TaskValue, Attribute>,
  names: readonly string[],
  draft = before,
): TaskValue {
  const taken = Object.fromEntries(ATTRIBUTES.filter((name) => names.includes(name)).map((name) => [name, changes[name]]));
  const next = { ...draft, ...(taken as Partial<TaskValue>) };
  return { ...next, changedAttributes: differences(before, next) };
}

function differences(before: TaskValue, after: TaskValue): readonly Attribute[] {
  return ATTRIBUTES.filter((name) => !isSame(before[name], after[name]));
}

/** Returns the draft of a task with the corrections of a listener. */
export function correctUserTask(
  before: TaskValue,
  draft: TaskValue,
  { corrections, correctedAttributes }: Value<'JOB'>['result'],
): TaskValue {
  const { assignee, dueDate, followUpDate, candidateGroups, candidateUsers, priority } = corrections;
  const changes = { assignee, dueDate, followUpDate, candidateGroupsList: candidateGroups, candidateUsersList: candidateUsers, priority };
  return changeUserTask(before, changes, correctedAttributes, draft);
}

function isSame(a: TaskValue[Attribute], b: TaskValue[Attribute]): boolean {
  if (typeof a !== 'object' || typeof b !== 'object') return a === b;
  return a.length === b.length && a.every((entry, index) => entry === b[index]);
}
