/**
 * Appliers, which change the state as events say, for the life cycle of BPMN element instances and for their variables. A process instance
 * is itself an element instance, the one without a flow scope. A "run" is an enqueued job, which is an instance with one task.
 */

import { documentOfVariables } from '../../../protocol/document.ts';
import { isJobDefinition } from '../../../protocol/job-definition.ts';
import { counterOfKey } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import { EARLY_LEVEL } from '../../../protocol/values/message.ts';
import { JOINING_GATEWAYS } from '../../../protocol/values/process-instance.ts';
import { REQUEST_IN_CREATION_LEVEL, REQUEST_IN_ID_LEVEL } from '../../upgrade/applier-levels.ts';
import { type ElementInstanceRow, type ElementState, newElementRow } from '../element-instances.ts';
import { idOfCreation } from '../failed-runs.ts';
import { inheritedStart, startOf } from '../instance-start.ts';
import { notesRequest, type RequestEvent } from '../requests.ts';
import type { State } from '../state.ts';
import { variableRowOf } from '../variables.ts';
import { type Appliers, noStateChange } from './applier.ts';

type Record = RecordOf<'PROCESS_INSTANCE'>;

/** Appliers of PROCESS_INSTANCE: an element instance gets a row when it activates, changes its phase, and loses the row when it ends. */
export const processInstanceEvents: Appliers<'PROCESS_INSTANCE'> = {
  SEQUENCE_FLOW_TAKEN(state, record) {
    const { flowScopeKey, elementId, targetElementId } = record.value;
    state.elements.takeFlow(flowScopeKey, targetElementId, elementId);
  },
  ELEMENT_ACTIVATING: activating,
  ELEMENT_ACTIVATED(state, record) {
    enterPhase(state, record, 'ACTIVATED');
    const { loopSize, processInstanceKey } = record.value;
    state.sizes.note(processInstanceKey);
    if (loopSize >= 0) state.elements.change(record.key, { loop: { completed: 0, terminated: 0, size: loopSize } });
  },
  ELEMENT_COMPLETING: (state, record) => enterPhase(state, record, 'COMPLETING'),
  ELEMENT_COMPLETED: ended,
  ELEMENT_TERMINATING: (state, record) => enterPhase(state, record, 'TERMINATING'),
  ELEMENT_TERMINATED: ended,
  ELEMENT_MIGRATED(state, record) {
    const { processDefinitionKey, bpmnProcessId, version, elementId, flowScopeKey } = record.value;
    state.elements.change(record.key, { processDefinitionKey, bpmnProcessId, version, elementId, flowScopeKey });
  },
  ANCESTOR_MIGRATED: () => {},
  SEQUENCE_FLOW_DELETED: (state, { value }) => state.elements.deleteFlow(value.flowScopeKey, value.elementId),
};

function enterPhase(state: State, record: Record, next: ElementState): void {
  state.elements.enterPhase(record.key, next);
}

function activating(state: State, record: Record): void {
  const { value } = record;
  const scope = state.elements.get(value.flowScopeKey);
  state.elements.table.put(record.key, newRow(state, record));
  if (scope !== undefined) enterScope(state, record, scope);
  const undone = value.bpmnEventType === 'COMPENSATION' ? state.compensations.ofHandler(record.key) : undefined;
  if (undone !== undefined) state.compensations.put(undone.key, 'HANDLING', undone.value);
  if (value.flowScopeKey < 0 && value.parentElementInstanceKey >= 0) {
    if (!state.journals.isCalled(record.key)) state.elements.change(value.parentElementInstanceKey, { calledInstanceKey: record.key });
    state.creations.addCalled(record.key, value.bpmnProcessId, value.parentProcessInstanceKey);
    if (value.callRootKey >= 0) state.sizes.addCalled(record.key, value.callRootKey);
  }
}

function enterScope(state: State, record: Record, scope: ElementInstanceRow): void {
  const { value } = record;
  state.elements.consumeFlows(scope.key, value.elementId, JOINING_GATEWAYS.has(value.bpmnElementType));
  if (scope.elementType === 'MULTI_INSTANCE_BODY' && scope.elementId === value.elementId) {
    state.elements.change(scope.key, { loopCounter: scope.loopCounter + 1 });
    state.elements.change(record.key, { loopCounter: scope.loopCounter + 1 });
  }
  if (value.bpmnElementType === 'EVENT_SUB_PROCESS') {
    const pending = state.triggers.firstStarting(scope.key, value.elementId);
    if (pending !== undefined) state.triggers.table.put(pending.key, { ...pending, scopeKey: record.key });
  }
}

function newRow(state: State, record: Record): ElementInstanceRow {
  const { value } = record;
  const caller = state.elements.get(value.parentProcessInstanceKey);
  const row = newElementRow(record.key, value, 'ACTIVATING');
  if (value.flowScopeKey < 0 && caller !== undefined) row.callDepth = caller.callDepth + 1;
  row.correlationLock = state.messageStarts.locks.get(record.key)?.correlationKey ?? '';
  if (value.flowScopeKey < 0 && state.partition.level >= EARLY_LEVEL) row.startedAt = startOfProcess(state, record);
  return row;
}

/**
 * The start time that decides which early messages an instance gets: those without a time to live that were published while it ran, but
 * before it subscribed. 0 for an enqueued job that nothing has called, because its job row has the time.
 */
function startOfProcess(state: State, { value, timestampMs }: Record): number {
  const calling = state.elements.get(value.parentElementInstanceKey);
  if (calling !== undefined) return inheritedStart(startOf(state, calling));
  const definition = state.definitions.get(value.processDefinitionKey);
  return definition === undefined || isJobDefinition(definition.value) ? 0 : timestampMs;
}

/**
 * Applies PROCESS_INSTANCE_CREATION CREATED: stores how the instance was created, and remembers the request id for deduplication, unless
 * the reservation of the run's id already does.
 */
export function instanceCreated(state: State, record: RequestEvent<'PROCESS_INSTANCE_CREATION'>): void {
  const { value } = record;
  if (!value.isCalled) state.failedRuns.supersede(idOfCreation(value));
  const { level } = state.partition;
  const isNoted = level >= REQUEST_IN_ID_LEVEL && notesRequest(value);
  state.creations.add(value.processInstanceKey, isNoted && level < REQUEST_IN_CREATION_LEVEL ? { ...value, requestId: '' } : value);
  if (!isNoted) (value.enqueued.requestPart > 0 ? state.enqueueRequests : state.requests).remember(record);
}

/** Applies PROCESS_INSTANCE_CREATION JOINED, which creates no instance: it remembers that an enqueue request belongs to an existing run. */
export function runJoined(state: State, record: RequestEvent<'PROCESS_INSTANCE_CREATION'>): void {
  const { enqueued } = record.value;
  if (enqueued.latestWins) state.creations.setOptions(counterOfKey(enqueued.runKey), enqueued);
  state.requests.remember(record);
}

function ended(state: State, record: Record): void {
  const { value } = record;
  if (record.intent === 'ELEMENT_COMPLETED') completed(state, record);
  else forgetCompensations(state, record);
  state.variables.removeScope(record.key);
  state.triggers.removeScope(record.key);
  state.elements.clearTakenFlows(record.key);
  if (value.bpmnElementType === 'MULTI_INSTANCE_BODY') state.loopOutputs.removeBody(record.key);
  if (value.flowScopeKey < 0) state.journals.removeMailbox(record.key);
  state.elements.table.delete(record.key);
  if (value.flowScopeKey >= 0) {
    leaveScope(state, record);
    return;
  }
  instanceEnded(state, record.key, record.timestampMs, record.intent === 'ELEMENT_TERMINATED');
  if (state.journals.isCalled(record.key)) state.journals.calls.delete(record.key);
  else if (value.parentElementInstanceKey >= 0 && state.elements.get(value.parentElementInstanceKey) !== undefined) {
    state.elements.change(value.parentElementInstanceKey, { calledInstanceKey: -1 });
  }
}

/** Removes what other tables keep about a process instance. */
export function instanceEnded(state: State, key: number, atMs: number, isTerminated = false): void {
  const creation = isTerminated || state.failedRuns.table.size === 0 ? undefined : state.creations.get(key);
  if (creation !== undefined && creation.isCalled !== true) state.failedRuns.outdate(idOfCreation(creation.value), key);
  state.creations.table.delete(key);
  state.outputs.ended(key, isTerminated, atMs);
  state.sizes.ended(key);
  if (state.moves.formerKeys.size > 0) state.moves.formerKeys.delete(key);
  state.suspensions.instanceEnded(key);
  state.partition.banned.delete(key);
  state.messageStarts.locks.delete(key);
}

/**
 * The effects of a completion: a process leaves its variables to its call activity, the child of a large loop leaves its output to the
 * loop's body, and a terminate end event interrupts its scope.
 */
function completed(state: State, record: Record): void {
  const { value, key } = record;
  const caller = value.flowScopeKey < 0 && !state.journals.isCalled(key) ? state.elements.get(value.parentElementInstanceKey) : undefined;
  if (value.flowScopeKey < 0) forgetCompensations(state, record);
  if (caller?.state === 'ACTIVATED') {
    const variables = documentOfVariables([...state.variables.of(key).values()].filter(({ isInherited }) => !isInherited));
    state.triggers.table.put(caller.key, {
      key: caller.key,
      scopeKey: caller.key,
      targetElementId: caller.elementId,
      variables,
      startsElementId: '',
    });
  }
  if (value.loopOutput !== '') {
    const loopCounter = state.elements.get(key)?.loopCounter ?? 0;
    state.loopOutputs.table.put(key, { bodyKey: value.flowScopeKey, loopCounter, output: value.loopOutput });
  }
  if (value.bpmnEventType === 'TERMINATE' && state.elements.get(value.flowScopeKey) !== undefined) {
    state.elements.change(value.flowScopeKey, { interruptedBy: value.elementId });
    state.elements.clearTakenFlows(value.flowScopeKey);
  }
}

/** Deletes the compensation subscriptions of a process instance that ends, including any that have had no DELETED event. */
function forgetCompensations(state: State, record: Record): void {
  if (record.value.flowScopeKey >= 0) return;
  for (const key of state.compensations.ofInstance(record.value.processInstanceKey)) state.compensations.table.delete(key);
}

function leaveScope(state: State, record: Record): void {
  const body = state.elements.get(record.value.flowScopeKey);
  if (body?.elementType !== 'MULTI_INSTANCE_BODY' || body.elementId !== record.value.elementId) return;
  const counts = body.loop ?? { completed: 0, terminated: 0, size: 0 };
  const completed = record.intent === 'ELEMENT_COMPLETED' ? 1 : 0;
  const loop = {
    completed: counts.completed + completed,
    terminated: counts.terminated + 1 - completed,
    size: record.value.loopSize >= 0 ? record.value.loopSize : counts.size,
  };
  state.elements.change(body.key, { loop });
}

/** Appliers of VARIABLE: the variables of a scope are set and deleted. */
export const variableEvents: Appliers<'VARIABLE'> = {
  CREATED: putVariable,
  UPDATED: putVariable,
  MIGRATED: noStateChange,
  DELETED: (state, { value }) => state.variables.remove(value.scopeKey, value.name),
};

function putVariable(state: State, record: RecordOf<'VARIABLE'>): void {
  state.variables.put(variableRowOf(record.key, record.value));
  // Any write into a loop's scope follows the write of its pending outputs into the collection, so their rows can go.
  state.loopOutputs.removeBody(record.value.scopeKey);
}
