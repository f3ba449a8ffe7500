/**
 * Handles triggers. A trigger records that an event, such as a message or a timer, has occurred for an element instance. It is stored with
 * its variables until a boundary event, an event sub-process or the element itself takes it.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { type ElementContext, valueInScope } from '../../processing/element-context.ts';
import type { EventTriggerRow } from '../../state/triggers.ts';
import { enterElement } from './activation.ts';
import { isScopeOpen } from './scope.ts';
import { closeSubscriptions } from './subscriptions.ts';
import { cancelJob, terminateChildren } from './termination.ts';

/**
 * Whether an element instance can take a trigger of `event` now: it is active, and neither it nor
 * its scope was interrupted before. A scope that its event sub-process interrupted can still be
 * ended by its boundary events.
 */
export function canTrigger(context: ElementContext, event?: ExecutableElement): boolean {
  const { instance } = context;
  const isOpen = instance.interruptedBy === '' || event?.attachedTo === context.element;
  return isOpen && instance.state === 'ACTIVATED' && !isDecidedAgainst(context, event) && isScopeOpen(context);
}

/**
 * Whether an earlier trigger, which will complete or interrupt the element, prevents this one. A non-interrupting boundary event can still
 * be triggered if the earlier trigger completes its activity.
 */
function isDecidedAgainst(context: ElementContext, event: ExecutableElement | undefined): boolean {
  if (!context.p.state.triggers.isDecided(context.key)) return false;
  const runsBeside = event?.attachedTo === context.element && !event.interrupting;
  return !runsBeside || pendingBoundary(context) !== undefined;
}

/**
 * Triggers an event for an element instance; the caller has checked {@link canTrigger}. The target
 * is the element itself, one of its boundary events, the start event of an event sub-process in it,
 * or a catch event behind the event-based gateway that it is. `variables` is a JSON object.
 * `announce` runs when the trigger is stored and before an interrupted activity ends.
 */
export function triggerEvent(context: ElementContext, target: ExecutableElement, variables: string, announce = (): void => {}): void {
  if (target.attachedTo === context.element) return triggerBoundary(context, target, variables, announce);
  if (isEventSubProcessStart(target)) {
    triggerEventSubProcess(context, target, variables);
    return announce();
  }
  storeTrigger(context, target, variables);
  context.p.followWhole('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', context.key, context.value);
}

/** Stores a trigger until an element takes it. Returns its key. */
export function storeTrigger(context: ElementContext, target: ExecutableElement, variables: string): number {
  const { p, instance } = context;
  const key = p.nextKey();
  p.emitWhole('PROCESS_EVENT', 'TRIGGERING', key, {
    scopeKey: context.key,
    targetElementId: target.id,
    variables,
    processDefinitionKey: instance.processDefinitionKey,
    processInstanceKey: instance.processInstanceKey,
    tenantId: instance.tenantId,
    interrupting: isEventSubProcessStart(target) && target.interrupting,
    startsElementId: isEventSubProcessStart(target) ? (target.scope?.id ?? '') : '',
  });
  return key;
}

function isEventSubProcessStart(target: ExecutableElement): boolean {
  return target.type === 'START_EVENT' && target.scope?.type === 'EVENT_SUB_PROCESS';
}

/**
 * Removes a trigger that `context` has taken. `scopeKey` is the owner in the record: the
 * definition, if the trigger started a process.
 */
export function removeTrigger(row: EventTriggerRow, context: ElementContext, scopeKey = context.key): void {
  context.p.emit('PROCESS_EVENT', 'TRIGGERED', row.key, {
    scopeKey,
    targetElementId: row.targetElementId,
    processDefinitionKey: context.instance.processDefinitionKey,
    processInstanceKey: context.instance.processInstanceKey,
    tenantId: context.instance.tenantId,
  });
}

function triggerBoundary(context: ElementContext, boundary: ExecutableElement, variables: string, announce: () => void): void {
  // An earlier boundary event is already interrupting the activity, and only one can, as when two errors are thrown inside it.
  if (pendingBoundary(context) !== undefined) return announce();
  const key = storeTrigger(context, boundary, variables);
  if (boundary.interrupting) {
    announce();
    return context.p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', context.key, context.value);
  }
  const row = context.p.state.triggers.table.get(key);
  const scope = context.p.state.elements.get(context.instance.flowScopeKey);
  if (row === undefined || scope === undefined) return;
  removeTrigger(row, context);
  enterElement(context.p, scope, boundary, { variables });
  announce();
}

/** The boundary event that begins when its interrupted activity has ended. */
export function pendingBoundary({ p, key, element }: ElementContext): EventTriggerRow | undefined {
  if (element.boundaryEvents.length === 0) return undefined;
  for (const triggerKey of p.state.triggers.ofScope(key)) {
    const row = p.state.triggers.table.get(triggerKey);
    for (const event of element.boundaryEvents) if (event.id === row?.targetElementId) return row;
  }
  return undefined;
}

/**
 * Activates the boundary event of an interrupted activity that has ended. Returns false if its
 * scope does not allow it.
 */
export function startPendingBoundary(context: ElementContext, pending: EventTriggerRow): boolean {
  const { p } = context;
  const boundary = context.element.boundaryEvents.find((event) => event.id === pending.targetElementId);
  const scope = p.state.elements.get(context.instance.flowScopeKey);
  if (boundary === undefined || scope === undefined || scope.state !== 'ACTIVATED' || scope.interruptedBy !== '') return false;
  removeTrigger(pending, context);
  enterElement(p, scope, boundary, { variables: pending.variables });
  return true;
}

function triggerEventSubProcess(scope: ElementContext, start: ExecutableElement, variables: string): void {
  const { p } = scope;
  const key = storeTrigger(scope, start, variables);
  if (start.interrupting) {
    // Only an ad-hoc sub-process has a job of its own while it is active.
    cancelJob(p, scope.instance.jobKey);
    closeSubscriptions(p, scope.key, scope.element.boundaryEvents);
    if (p.state.elements.childCount(scope.key) > 0) return terminateChildren(p, scope.key);
  }
  startPendingEventSubProcess(scope, key);
}

/**
 * Starts the event sub-process whose trigger waits at this scope. Returns false if no trigger
 * waits, and true if it started or must wait until the scope is empty.
 */
export function startPendingEventSubProcess(scope: ElementContext, triggerKey?: number): boolean {
  const { p } = scope;
  const pending =
    triggerKey === undefined ? p.state.triggers.firstFor(scope.key, scope.instance.interruptedBy) : p.state.triggers.table.get(triggerKey);
  if (pending === undefined) return false;
  const start = p.models.process(scope.instance.processDefinitionKey).elements.get(pending.targetElementId);
  if (start?.scope === undefined || !isEventSubProcessStart(start)) return false;
  if (start.interrupting && p.state.elements.childCount(scope.key) > 0) return true;
  // The trigger moves to the event sub-process when that is activated. Its start event takes the
  // trigger when it completes.
  p.followWhole('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', -1, valueInScope(scope.instance, start.scope));
  return true;
}

/**
 * Removes and returns the trigger of an element that completes. A start event takes the one that
 * started its scope.
 */
export function takeTrigger(context: ElementContext): EventTriggerRow | undefined {
  const { p, element } = context;
  const own = p.state.triggers.first(context.key);
  const row = own ?? (element.type === 'START_EVENT' ? p.state.triggers.first(context.instance.flowScopeKey) : undefined);
  if (row === undefined || row.targetElementId !== element.id) return undefined;
  removeTrigger(row, context);
  return row;
}
