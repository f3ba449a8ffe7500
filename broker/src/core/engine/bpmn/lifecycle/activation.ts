/**
 * Activates elements: everything between ELEMENT_ACTIVATING and ELEMENT_ACTIVATED. The README of
 * the engine shows the order.
 */
import type { ExecutableElement, SequenceFlow } from '../../../model/executable.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { type EventType, JOINING_GATEWAYS } from '../../../protocol/values/process-instance.ts';
import { awaitingEntry } from '../../journal/calls.ts';
import { contextOf, ElementContext, type Failure, innerScopeOf, valueInScope } from '../../processing/element-context.ts';
import { sizeProblem } from '../../processing/instance-limits.ts';
import type { Processing } from '../../processing/processing.ts';
import { setLocal } from '../../processing/variables.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import type { Cell } from '../../state/table.ts';
import { behaviorOf } from '../elements/index.ts';
import { completeElement } from './completion.ts';
import { raiseIncident } from './incident.ts';
import { isJoinReady } from './joins.ts';
import { createListenerJob, nextListener } from './listeners.ts';
import { applyInputs } from './mappings.ts';
import { openSubscriptions } from './subscriptions.ts';

/**
 * Processes ACTIVATE_ELEMENT. Without a key (-1) a sequence flow has arrived; with a key the
 * activation of that element instance continues.
 */
export function activateElementCommand(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  const { elementId, flowScopeKey } = command.value;
  if (command.key >= 0) return activateKnown(p, command);
  if (flowScopeKey < 0) return activateCalled(p, command);
  const scope = p.state.elements.get(flowScopeKey);
  if (scope === undefined || isStaleArrival(command.value, scope)) return notActive(elementId);
  const element = p.models.element(scope.processDefinitionKey, elementId);
  if (!isOpenFor(scope, element)) return notActive(elementId);
  if (behaviorOf(scope.elementType).admits?.(contextOf(p, flowScopeKey) as ElementContext) === false) return notActive(elementId);
  if (!isJoinReady(p, scope, element)) {
    return rejection(
      'INVALID_STATE',
      `Expected to be able to activate ${element.type} '${elementId}', but not all sequence flows have been taken that it waits for`,
    );
  }
  enterElement(p, scope, element);
  return undefined;
}

/** Whether a flow has arrived at a joining gateway that was migrated since. The migration has checked the new gateway itself. */
function isStaleArrival(arrival: Value<'PROCESS_INSTANCE'>, scope: ElementInstanceRow): boolean {
  return arrival.processDefinitionKey !== scope.processDefinitionKey && JOINING_GATEWAYS.has(arrival.bpmnElementType);
}

/**
 * Whether an element may begin in a scope. In an interrupted scope only the event sub-process that
 * interrupted it may.
 */
export function isOpenFor(scope: ElementInstanceRow, element: ExecutableElement): boolean {
  return (
    scope.state === 'ACTIVATED' && (scope.interruptedBy === '' || element.startEvents.some((event) => event.id === scope.interruptedBy))
  );
}

/** Starts a called process that has no key yet, because no variables or business id had to be written for it beforehand. */
function activateCalled(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  if (isCallerGone(p, command)) return notActive(command.value.elementId);
  const key = p.nextKey();
  return activateKnown(p, { ...command, key, value: { ...command.value, processInstanceKey: key } });
}

/**
 * Starts a new process instance whose key exists already, or continues an activation after its
 * incident.
 */
function activateKnown(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  if (p.state.elements.get(command.key) === undefined) {
    if (command.value.flowScopeKey >= 0) return activateHandler(p, command);
    if (isCallerGone(p, command)) {
      // The variables of the process exist already and must be removed with it.
      p.emit('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', command.key, command.value);
      return undefined;
    }
    p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', command.key, command.value);
  }
  const context = contextOf(p, command.key);
  if (context?.instance.state !== 'ACTIVATING') return notActive(command.value.elementId);
  continueActivation(context);
  return undefined;
}

/** Activates a compensation handler. Its key is already in the compensation subscription. */
function activateHandler(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  const { elementId, flowScopeKey, bpmnEventType } = command.value;
  const scope = p.state.elements.get(flowScopeKey);
  const isAwaited = p.state.compensations.ofHandler(command.key)?.state === 'TRIGGERED';
  if (!isAwaited || scope?.state !== 'ACTIVATED' || scope.interruptedBy !== '') return notActive(elementId);
  enterElement(p, scope, p.models.element(scope.processDefinitionKey, elementId), { key: command.key, eventType: bpmnEventType });
  return undefined;
}

/** Whether the caller of a process, a call activity or a job's handler, has stopped waiting for it before it began. */
function isCallerGone(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): boolean {
  const { parentElementInstanceKey } = command.value;
  if (p.state.journals.isCalled(command.key)) return awaitingEntry(p, command.key, parentElementInstanceKey) === undefined;
  return parentElementInstanceKey >= 0 && p.state.elements.get(parentElementInstanceKey)?.state !== 'ACTIVATED';
}

function notActive(elementId: string): Rejection {
  return rejection('INVALID_STATE', `Expected to activate element '${elementId}', but its flow scope is not active or was interrupted`);
}

/** Optional properties of an element instance that is about to be activated. */
export interface Entry {
  /**
   * For a catch event that has occurred already, such as a boundary event: the variables that came with it, as a JSON object. They become
   * local variables of the event.
   */
  readonly variables?: string;
  /** The key of the element instance, if an earlier record has had to name it already. Default: a new key. */
  readonly key?: number;
  /** Replaces the event type of the element. */
  readonly eventType?: EventType;
}

/** Activates an element in a scope that is open for it. Returns the key of the element instance. */
export function enterElement(p: Processing, scope: ElementInstanceRow, element: ExecutableElement, entry: Entry = {}): number {
  const key = entry.key ?? p.nextKey();
  const isInner = scope.elementType === 'MULTI_INSTANCE_BODY' && scope.elementId === element.id;
  const isBody = element.loop !== undefined && !isInner;
  const { id } = element;
  const type = isBody ? 'MULTI_INSTANCE_BODY' : element.type;
  const eventType = entry.eventType ?? (isBody ? 'UNSPECIFIED' : element.eventType);
  const value = valueInScope(scope, { type, id, eventType });
  p.emitWhole('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', key, value);
  const cell = p.state.elements.cell(key) as Cell<ElementInstanceRow>;
  const context = new ElementContext(p, cell, p.models.element(scope.processDefinitionKey, id), value);
  continueActivation(context);
  if (entry.variables !== undefined) setLocal(p, context.instance, key, entry.variables);
  return key;
}

/** Continues an activation: from the start, after a listener, or after an incident. */
export function continueActivation(context: ElementContext): void {
  if (context.instance.listenersDone === 0) {
    // An end event makes the instance smaller.
    const tooLarge = context.element.type === 'END_EVENT' ? undefined : sizeProblem(context.p, context.instance.processInstanceKey);
    const refused = tooLarge ?? enterVariables(context);
    if (refused !== undefined) return raiseIncident(context, refused);
  }
  const listener = nextListener(context, 'start');
  if (listener !== undefined) {
    const refused = createListenerJob(context, listener);
    if (refused !== undefined) raiseIncident(context, refused);
    return;
  }
  finishActivation(context);
}

/**
 * Creates the first variables of an element: those that its scope gives each child (the item of a
 * loop), then its input mappings.
 */
function enterVariables(context: ElementContext): Failure | undefined {
  const scope = innerScopeOf(context);
  const refused = scope === undefined ? undefined : behaviorOf(scope.instance.elementType).childEntering?.(scope, context);
  if (refused !== undefined) return refused;
  return behaviorOf(context.instance.elementType).mappings === 'both' ? applyInputs(context) : undefined;
}

function finishActivation(context: ElementContext): void {
  const { p, key } = context;
  const behavior = behaviorOf(context.instance.elementType);
  const plan = behavior.prepare?.(context);
  if (isProblem<Failure>(plan)) return raiseIncident(context, plan);
  const refused = openSubscriptions(context, behavior.subscribes);
  if (refused !== undefined) return raiseIncident(context, refused);
  behavior.enter?.(context, plan);
  const value = context.value;
  p.emitWhole(
    'PROCESS_INSTANCE',
    'ELEMENT_ACTIVATED',
    key,
    behavior.loopSize === undefined ? value : { ...value, loopSize: behavior.loopSize(plan) },
  );
  if (behavior.activated(context, plan) === 'wait') return;
  if (behavior.completesAtOnce === true) completeElement(context, plan);
  else p.followWhole('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', key, context.value);
}

/**
 * Takes a sequence flow. The activation of its target is queued after the commands that already
 * wait in this step.
 */
export function takeFlow(p: Processing, scope: ElementInstanceRow, flow: SequenceFlow): void {
  const { id, target } = flow;
  const value = valueInScope(scope, { type: 'SEQUENCE_FLOW', id, eventType: 'UNSPECIFIED' }, target.id);
  p.emitWhole('PROCESS_INSTANCE', 'SEQUENCE_FLOW_TAKEN', p.nextKey(), value);
  p.followWhole('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', -1, valueInScope(scope, target));
}
