/** Activates the first elements of a process instance or a scope: its start event, or chosen ones. BPMN 2.0.2 section 10.5.2. */

import type { ExecutableElement, ExecutableProcess } from '../../../model/executable.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { JOINING_GATEWAYS } from '../../../protocol/values/process-instance.ts';
import { contextOf, type ElementContext, type Failure, valueInScope } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { enterElement } from './activation.ts';
import { createAdHocVariables, scopeToEnter } from './ad-hoc.ts';
import type { NewInstance } from './new-instance.ts';
import { openScopeSubscriptions } from './subscriptions.ts';
import { removeTrigger } from './trigger.ts';

/**
 * Starts an instance at chosen elements. It activates the process and the scopes around each element, and queues the elements. `created`
 * runs before any of them begins. A chosen joining gateway is entered directly, because a queued one would wait for its incoming flows.
 */
export function startAtElements(
  p: Processing,
  instance: NewInstance,
  model: ExecutableProcess,
  elementIds: readonly string[],
  created: () => void,
): Failure | undefined {
  const root = activateScope(p, { ...instance, bpmnElementType: 'PROCESS', elementId: model.root.id }, instance.processInstanceKey);
  let refused = openScopeSubscriptions(root);
  const scopes = new Map<ExecutableElement, ElementInstanceRow>([[model.root, root.instance]]);
  const joins: [ExecutableElement, ElementInstanceRow][] = [];
  for (const id of elementIds) {
    const element = model.elements.get(id);
    if (element?.scope === undefined) continue;
    refused ??= enterScopes(p, element.scope, scopes);
    const around = scopes.get(element.scope);
    if (around === undefined) continue;
    const scope = scopeToEnter(p, around, element);
    if (JOINING_GATEWAYS.has(element.type)) joins.push([element, scope]);
    else queueActivation(p, scope, element);
  }
  if (refused !== undefined) return refused;
  created();
  for (const [element, scope] of joins) enterElement(p, scope, element);
  return undefined;
}

function enterScopes(p: Processing, element: ExecutableElement, scopes: Map<ExecutableElement, ElementInstanceRow>): Failure | undefined {
  if (scopes.has(element) || element.scope === undefined) return undefined;
  const refused = enterScopes(p, element.scope, scopes);
  const around = scopes.get(element.scope);
  if (refused !== undefined || around === undefined) return refused;
  const context = activateScope(p, valueInScope(scopeToEnter(p, around, element), element), p.nextKey());
  scopes.set(element, context.instance);
  return openScopeSubscriptions(context);
}

/**
 * Activates a scope that only leads to a chosen element. Its mappings, listeners and start event
 * are skipped.
 */
function activateScope(p: Processing, value: Partial<Value<'PROCESS_INSTANCE'>>, key: number): ElementContext {
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', key, value);
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', key, value);
  const context = contextOf(p, key) as ElementContext;
  createAdHocVariables(context);
  return context;
}

/** Queues the activation of an element in an active scope, without taking a sequence flow. A joining gateway still waits for its flows. */
export function queueActivation(p: Processing, scope: ElementInstanceRow, element: ExecutableElement): void {
  p.followWhole('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', -1, valueInScope(scope, element));
}

/**
 * Activates the start event of a scope. It is queued, except after an event that started the
 * process: then it begins at once with the variables of the event.
 */
export function activateStartEvent(scope: ElementContext): void {
  const { p, element, instance } = scope;
  const pending = p.state.triggers.first(scope.key);
  const triggeredStart = element.startEvents.find((event) => event.id === pending?.targetElementId);
  if (pending !== undefined && triggeredStart !== undefined && element.type === 'PROCESS') {
    removeTrigger(pending, scope, instance.processDefinitionKey);
    enterElement(p, instance, triggeredStart, { variables: pending.variables });
    return;
  }
  const start = triggeredStart ?? element.startEvents.find((event) => event.eventType === 'NONE') ?? element.startEvents[0];
  if (start !== undefined) queueActivation(p, instance, start);
}

/** Queues the command that creates the next children of a parallel loop. */
export function queueNextBatch(body: ElementContext): void {
  body.p.follow('PROCESS_INSTANCE_BATCH', 'ACTIVATE', -1, {
    processInstanceKey: body.instance.processInstanceKey,
    batchElementInstanceKey: body.key,
    index: body.instance.loopCounter,
  });
}
