/**
 * Called processes: how they begin, how they return to their call activity, and the path of calls
 * that incidents show. BPMN 2.0.2 section 13.3.5.
 */
import type { Value } from '../../../protocol/value-types.ts';
import { contextOf, type ElementContext, instanceValue } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { inheritVariable, setVariable, visibleVariables } from '../../processing/variables.ts';
import type { ProcessRow } from '../../state/definitions.ts';
import { startProcess } from './new-instance.ts';

/**
 * Queues the start of the called process. Its variables are written first. Without `businessId` the
 * process has the business id of its caller; an empty text means none.
 */
export function callProcess(context: ElementContext, called: ProcessRow, businessId: string | undefined): void {
  const { p, instance, element } = context;
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = called.value;
  const passes = element.calledElement?.propagateAllParentVariables === true;
  const variables = passes ? visibleVariables(p, context.key) : [...p.state.variables.of(context.key).values()];
  // A new key must appear in an event, or a replay of the log would not know that it is used. Without variables or a business id, no event
  // is written here, so the key is left to the activation.
  const key = variables.length === 0 && businessId === undefined ? -1 : p.nextKey();
  const child = {
    processInstanceKey: key,
    processDefinitionKey,
    bpmnProcessId,
    version,
    tenantId,
    parentProcessInstanceKey: instance.processInstanceKey,
    parentElementInstanceKey: context.key,
  };
  if (businessId !== undefined) {
    const tags = p.state.creations.get(instance.processInstanceKey)?.value.tags ?? [];
    p.emit('PROCESS_INSTANCE_CREATION', 'CREATED', p.nextKey(), { ...child, businessId, tags, isCalled: true });
  }
  const pass = element.calledElement?.returnsChanges === true ? inheritVariable : setVariable;
  for (const { name, value } of variables) pass(p, child, key, name, value);
  startProcess(p, child);
}

/**
 * Completes the call activity of a process that has completed. The variables of the process are already stored at the call activity, as the
 * result ("trigger") that it passes on when it completes.
 */
export function returnToCaller(context: ElementContext): void {
  const caller = contextOf(context.p, context.instance.parentElementInstanceKey);
  if (caller !== undefined) context.p.follow('PROCESS_INSTANCE', 'COMPLETE_ELEMENT', caller.key, caller.value);
}

/** Terminates the called process before its call activity ends. */
export function terminateCalled(context: ElementContext): void {
  const child = context.p.state.elements.get(context.instance.calledInstanceKey);
  if (child !== undefined) context.p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', child.key, instanceValue(child));
}

/** The fields of an incident that say where its element is. */
export type CallPath = Pick<Value<'INCIDENT'>, 'elementInstancePath' | 'processDefinitionPath' | 'callingElementPath'>;

/** The path from the process instance that nobody called down to an active element instance. */
export function callPathOf(p: Processing, elementInstanceKey: number): CallPath {
  const elementInstancePath: number[][] = [];
  const processDefinitionPath: number[] = [];
  const callingElementPath: number[] = [];
  let scopes: number[] = [];
  for (let row = p.state.elements.get(elementInstanceKey); row !== undefined;) {
    scopes.push(row.key);
    const isProcess = row.flowScopeKey < 0;
    if (isProcess) {
      elementInstancePath.push(scopes.reverse());
      processDefinitionPath.push(row.processDefinitionKey);
      scopes = [];
    }
    row = p.state.elements.get(isProcess ? row.parentElementInstanceKey : row.flowScopeKey);
    if (isProcess && row !== undefined) callingElementPath.push(callActivityIndex(p, row.processDefinitionKey, row.elementId));
  }
  return {
    elementInstancePath: elementInstancePath.reverse(),
    processDefinitionPath: processDefinitionPath.reverse(),
    callingElementPath: callingElementPath.reverse(),
  };
}

/** The position of a call activity among those of its process, in the order of their ids. */
function callActivityIndex(p: Processing, processDefinitionKey: number, callActivityId: string): number {
  let place = 0;
  for (const [id, element] of p.models.process(processDefinitionKey).elements)
    if (element.type === 'CALL_ACTIVITY' && id < callActivityId) place++;
  return place;
}
