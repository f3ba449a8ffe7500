/** Queues the start of a process instance: at its none start event, by an event, or by a message. BPMN 2.0.2 section 10.5.2. */
import type { ExecutableElement, ExecutableProcess } from '../../../model/executable.ts';
import { ID_LENGTH_MAX } from '../../../protocol/gen/bounds.ts';
import { NO_KEY } from '../../../protocol/key.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { processInstance } from '../../../protocol/values/process-instance.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ProcessRow } from '../../state/definitions.ts';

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
    parentProcessInstanceKey: instance.parentProcessInstanceKey ?? NO_KEY,
    parentElementInstanceKey: instance.parentElementInstanceKey ?? NO_KEY,
    callRootKey: instance.parentProcessInstanceKey === undefined ? -1 : p.state.sizes.rootOf(instance.parentProcessInstanceKey),
    tenantId: instance.tenantId,
  });
}

/** The none start event of a process; undefined if only events start it. */
export function noneStartOf(model: ExecutableProcess): ExecutableElement | undefined {
  return model.root.startEvents.find((event) => event.eventType === 'NONE');
}

/**
 * Starts an instance at a start event with the variables of the trigger (a JSON object). Returns the key of the instance. The record names
 * the definition as the trigger's scope, but the state stores the trigger at the new instance, whose start event takes it.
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
