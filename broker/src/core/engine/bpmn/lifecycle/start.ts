/**
 * How process instances and scopes begin: at the none start event, by an event, or at chosen
 * elements. BPMN 2.0.2 section 10.5.2.
 */

import type { ExecutableElement, ExecutableProcess } from '../../../model/executable.ts';
import { ID_LENGTH_MAX } from '../../../protocol/gen/bounds.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { JOINING_GATEWAYS, processInstance } from '../../../protocol/values/process-instance.ts';
import { contextOf, type ElementContext, type Failure, valueInScope } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ProcessRow } from '../../state/definitions.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { enterElement } from './activation.ts';
import { createAdHocVariables, scopeToEnter } from './ad-hoc.ts';
import { openScopeSubscriptions } from './subscriptions.ts';
import { removeTrigger } from './trigger.ts';

/** Longest business id, in characters. */
export const BUSINESS_ID_MAX: number = ID_LENGTH_MAX;

/** What identifies a new process instance. */
export interface NewInstance {
  readonly processInstanceKey: number;
  readonly processDefinitionKey: number;
  readonly bpmnProcessId: string;
  readonly version: number;
  readonly tenantId: string;
  /** The caller of a called process. */
  readonly parentProcessInstanceKey?: number;
  readonly parentElementInstanceKey?: number;
}

/** Queues the activation of a new process instance. */
export function startProcess(p: Processing, instance: NewInstance): void {
  p.followWhole('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', instance.processInstanceKey, processValue(p, instance));
}

/** The value of the records that activate a new process instance. */
export function processValue(p: Processing, instance: NewInstance): Value<'PROCESS_INSTANCE'> {
  return processInstance.codec.complete({
    bpmnElementType: 'PROCESS',
    elementId: instance.bpmnProcessId,
    bpmnProcessId: instance.bpmnProcessId,
    version: instance.version,
    processDefinitionKey: instance.processDefinitionKey,
    processInstanceKey: instance.processInstanceKey,
    parentProcessInstanceKey: instance.parentProcessInstanceKey ?? -1,
    parentElementInstanceKey: instance.parentElementInstanceKey ?? -1,
    callRootKey: instance.parentProcessInstanceKey === undefined ? -1 : p.state.sizes.rootOf(instance.parentProcessInstanceKey),
    tenantId: instance.tenantId,
  });
}

/** The none start event of a process; undefined if only events start it. */
export function noneStartOf(model: ExecutableProcess): ExecutableElement | undefined {
  return model.root.startEvents.find((event) => event.eventType === 'NONE');
}

/**
 * Starts an instance at chosen elements. It activates the process and the scopes around each
 * element, and queues the elements. `created` runs before any of them begins. Gateways that join
 * flows are not queued, because they wait for none of their flows.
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

/** Queues the activation of an element in an active scope. Flows and joins are not checked. */
export function queueActivation(p: Processing, scope: ElementInstanceRow, element: ExecutableElement): void {
  p.followWhole('PROCESS_INSTANCE', 'ACTIVATE_ELEMENT', -1, valueInScope(scope, element));
}

/**
 * Starts an instance at a start event with the variables of the trigger (a JSON object). Returns
 * the key of the instance. In the record the trigger belongs to the definition, in the state to the
 * new instance.
 */
export function startByEvent(p: Processing, definition: ProcessRow, startEventId: string, variables: string, key = p.nextKey()): number {
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = definition.value;
  p.emit('PROCESS_EVENT', 'TRIGGERING', p.nextKey(), {
    scopeKey: processDefinitionKey,
    targetElementId: startEventId,
    variables,
    processDefinitionKey,
    processInstanceKey: key,
    tenantId,
  });
  startProcess(p, { processInstanceKey: key, processDefinitionKey, bpmnProcessId, version, tenantId });
  return key;
}

/**
 * Starts an instance by a message. No other instance starts for the same correlation key until this
 * one has ended. Returns the key of the instance.
 */
export function startByMessage(p: Processing, subscriptionKey: number, messageKey: number, message: Value<'MESSAGE'>): number {
  const subscription = p.state.messageStarts.get(subscriptionKey);
  const definition = subscription === undefined ? undefined : p.state.definitions.get(subscription.value.processDefinitionKey);
  if (subscription === undefined || definition === undefined)
    throw new Error(`Expected subscription ${subscriptionKey} to belong to a process definition, but it does not`);
  const processInstanceKey = p.nextKey();
  const { correlationKey, variables } = message;
  p.emit('MESSAGE_START_EVENT_SUBSCRIPTION', 'CORRELATED', subscriptionKey, {
    ...subscription.value,
    processInstanceKey,
    messageKey,
    correlationKey,
    variables,
  });
  return startByEvent(p, definition, subscription.value.startEventId, variables, processInstanceKey);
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
