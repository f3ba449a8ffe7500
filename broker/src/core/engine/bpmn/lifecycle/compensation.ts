/**
 * Compensation: completed activities leave a subscription, and a throw event starts their handlers.
 * BPMN 2.0.2 section 13.5.5.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { contextOf, type ElementContext, instanceValue } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { CompensationRow } from '../../state/triggers.ts';
import { isInnerInstance } from './subscriptions.ts';

/**
 * Activities that one command compensates. The rest follows in further commands, so that each step
 * is bounded.
 */
export const COMPENSATE_BATCH_MAX = 50;

/**
 * DELETED events that the end of a scope writes at most. Further rows are deleted without an event
 * of their own, so that each step is bounded.
 */
export const DELETED_EVENTS_MAX = 1_000;

/**
 * Creates the compensation subscription of a completed activity. It needs a handler, or, for a
 * sub-process, an activity inside that can be compensated. The handler of a loop belongs to its
 * body.
 */
export function openCompensation(context: ElementContext): void {
  const { element, instance } = context;
  if (instance.elementType === 'PROCESS' || instance.elementType === 'EVENT_SUB_PROCESS') return;
  const isPart = isInnerInstance(context) || instance.elementType === 'AD_HOC_SUB_PROCESS_INNER_INSTANCE';
  subscribe(context, isPart ? undefined : element.compensationHandler);
}

/**
 * For a terminated sub-process: keeps its completed activities compensable from the scope around it, unless that scope is ending too and
 * keeps nothing. The handler of the sub-process itself never runs.
 */
export function keepCompensation(context: ElementContext): void {
  const { p, key, instance } = context;
  const scope = contextOf(p, instance.flowScopeKey);
  const isWanted = scope?.instance.state !== 'TERMINATING' || scope.element.keepsCompensation;
  if (isWanted && p.state.compensations.hasOpenIn(key)) subscribe(context, undefined);
  else deleteCompensation(p, key);
}

function subscribe({ p, element, instance, key }: ElementContext, handler: ExecutableElement | undefined): void {
  // Without a handler, the subscription only leads to the activities inside, so it needs one that is still to be compensated. An activity
  // whose compensation has begun does not count, even if its handler was interrupted.
  if (handler === undefined && !p.state.compensations.hasOpenIn(key)) return;
  p.emit('COMPENSATION_SUBSCRIPTION', 'CREATED', p.nextKey(), {
    tenantId: instance.tenantId,
    processInstanceKey: instance.processInstanceKey,
    processDefinitionKey: instance.processDefinitionKey,
    compensableActivityId: element.id,
    compensationHandlerId: handler?.id ?? '',
    compensableActivityScopeKey: instance.flowScopeKey,
    compensableActivityInstanceKey: key,
  });
}

/**
 * Compensates what completed before `thrower` began: everything in its scope, or the one activity
 * that the event names. In an event sub-process the scope around it counts, too. Returns false if
 * there is nothing to wait for.
 */
export function compensate(thrower: ElementContext): boolean {
  const { p, key } = thrower;
  let left = COMPENSATE_BATCH_MAX;
  for (const row of openRows(thrower)) {
    if (left-- === 0) {
      const { processInstanceKey } = thrower.instance;
      p.follow('PROCESS_INSTANCE_BATCH', 'ACTIVATE', -1, { processInstanceKey, batchElementInstanceKey: key });
      return true;
    }
    trigger(thrower, row);
  }
  return p.state.compensations.openOfThrower(key) > 0;
}

/**
 * Compensates the next activities, or completes a throw event that has nothing left to wait for.
 */
export function continueCompensation(thrower: ElementContext): void {
  if (thrower.instance.state !== 'ACTIVATED' || compensate(thrower)) return;
  thrower.p.followWhole('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', thrower.key, thrower.value);
}

/**
 * The subscriptions that a throw event has still to trigger. This is a generator, because there may
 * be many.
 */
function* openRows(thrower: ElementContext): Generator<CompensationRow> {
  const { p, element, instance } = thrower;
  const activity = element.trigger?.kind === 'compensation' ? element.trigger.activity : undefined;
  const scope = p.state.elements.get(instance.flowScopeKey);
  const scopeKeys = [instance.flowScopeKey, ...(scope?.elementType === 'EVENT_SUB_PROCESS' ? [scope.flowScopeKey] : [])];
  for (const scopeKey of scopeKeys) {
    for (const key of p.state.compensations.ofScope(scopeKey)) {
      const row = p.state.compensations.table.get(key);
      if (row === undefined || row.state !== 'OPEN' || key > thrower.key) continue;
      if (activity === undefined || row.value.compensableActivityId === activity.id) yield row;
    }
  }
}

/**
 * Compensates one activity and everything inside it. Its boundary event completes at once and the
 * activation of its handler is queued.
 */
function trigger(thrower: ElementContext, row: CompensationRow): void {
  const { p, element, instance } = thrower;
  const elements = p.models.process(instance.processDefinitionKey).elements;
  const handler = elements.get(row.value.compensationHandlerId);
  const handlerKey = handler === undefined ? -1 : completeBoundaryEvent(thrower, elements.get(row.value.compensableActivityId));
  p.emit('COMPENSATION_SUBSCRIPTION', 'TRIGGERED', row.key, {
    ...row.value,
    throwEventId: element.id,
    throwEventInstanceKey: thrower.key,
    compensationHandlerInstanceKey: handlerKey,
  });
  if (handler !== undefined) {
    const value = {
      ...instanceValue(instance),
      bpmnElementType: handler.type,
      bpmnEventType: 'COMPENSATION',
      elementId: handler.id,
    } as const;
    p.follow('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', handlerKey, value);
  }
  for (const key of p.state.compensations.ofScope(row.value.compensableActivityInstanceKey)) {
    const inner = p.state.compensations.table.get(key);
    if (inner?.state === 'OPEN') trigger(thrower, inner);
  }
}

/**
 * Writes the whole life of a compensation boundary event. Returns the key that its handler will
 * have.
 */
function completeBoundaryEvent(thrower: ElementContext, activity: ExecutableElement | undefined): number {
  const { p, instance } = thrower;
  const boundary = activity?.boundaryEvents.find((event) => event.trigger?.kind === 'compensation');
  if (boundary !== undefined) {
    const key = p.nextKey();
    const value = {
      ...instanceValue(instance),
      bpmnElementType: boundary.type,
      bpmnEventType: boundary.eventType,
      elementId: boundary.id,
    };
    for (const intent of ['ELEMENT_ACTIVATING', 'ELEMENT_ACTIVATED', 'ELEMENT_COMPLETING', 'ELEMENT_COMPLETED'] as const)
      p.emit('PROCESS_INSTANCE', intent, key, value);
  }
  return p.nextKey();
}

/**
 * Ends the subscription of a handler that has ended. After the last handler of a sub-process the
 * subscription of the sub-process ends, too, and after the last of all the throw event continues.
 */
export function compensationHandled(handler: ElementContext): void {
  const { p } = handler;
  let row = p.state.compensations.ofHandler(handler.key);
  if (row === undefined) return;
  const throwerKey = row.value.throwEventInstanceKey;
  while (row !== undefined) {
    p.emit('COMPENSATION_SUBSCRIPTION', 'COMPLETED', row.key, row.value);
    const scopeKey: number = row.value.compensableActivityScopeKey;
    const outer = p.state.compensations.ofActivity(scopeKey);
    const isWaiting = outer?.state === 'TRIGGERED' && outer.value.compensationHandlerId === '';
    const isSettled = isWaiting && !p.state.compensations.isAwaitedIn(scopeKey, outer.value.throwEventInstanceKey);
    row = isSettled ? outer : undefined;
  }
  const thrower = p.state.elements.get(throwerKey);
  if (thrower === undefined || p.state.compensations.openOfThrower(throwerKey) > 0) return;
  p.follow('PROCESS_INSTANCE_BATCH', 'ACTIVATE', -1, {
    processInstanceKey: thrower.processInstanceKey,
    batchElementInstanceKey: throwerKey,
  });
}

/**
 * Deletes the subscriptions of a scope that ends, and those of the sub-processes that completed in
 * it.
 */
export function deleteCompensation(p: Processing, scopeKey: number): void {
  let deleted = 0;
  const open = [scopeKey];
  for (let scope = open.pop(); scope !== undefined; scope = open.pop()) {
    for (const key of p.state.compensations.ofScope(scope)) {
      const row = p.state.compensations.table.get(key);
      if (row === undefined || deleted++ >= DELETED_EVENTS_MAX) continue;
      open.push(row.value.compensableActivityInstanceKey);
      p.emit('COMPENSATION_SUBSCRIPTION', 'DELETED', key, row.value);
    }
  }
}
