/** Processors of PROCESS_INSTANCE: CANCEL comes from clients, all others from the lifecycle. */
import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { queueChildren } from '../bpmn/elements/multi-instance-body.ts';
import { activateElementCommand } from '../bpmn/lifecycle/activation.ts';
import { continueCompensation } from '../bpmn/lifecycle/compensation.ts';
import { completeElementCommand } from '../bpmn/lifecycle/completion.ts';
import { completeListenerCommand } from '../bpmn/lifecycle/listeners.ts';
import { terminateElement, terminateElementCommand, terminateNextChildren } from '../bpmn/lifecycle/termination.ts';
import { releaseStranded } from '../fleet/move/source.ts';
import { contextOf } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';

export const processInstanceCommands: Processors<'PROCESS_INSTANCE'> = {
  CANCEL: cancelInstance,
  ACTIVATE_ELEMENT: activateElementCommand,
  COMPLETE_ELEMENT: completeElementCommand,
  TERMINATE_ELEMENT: terminateElementCommand,
  COMPLETE_EXECUTION_LISTENER: completeListenerCommand,
};

function cancelInstance(p: Processing, command: RecordOf<'PROCESS_INSTANCE'>): Rejection | undefined {
  const key = wireKey(p.config.partition, command.key);
  releaseStranded(p, command.key);
  const context = contextOf(p, command.key);
  if (context === undefined || context.instance.elementType !== 'PROCESS' || context.instance.state === 'TERMINATING') {
    return rejection('NOT_FOUND', `Expected to cancel a process instance with key '${key}', but no such process was found`);
  }
  if (context.instance.parentProcessInstanceKey >= 0 && !p.state.journals.isCalled(command.key)) {
    const root = wireKey(p.config.partition, rootOf(p, command.key));
    return rejection(
      'INVALID_STATE',
      `Expected to cancel a process instance with key '${key}', but it is created by a parent process instance. Cancel the root process instance '${root}' instead.`,
    );
  }
  terminateElement(context);
  const event = p.records.find((record) => record.intent === 'ELEMENT_TERMINATING');
  if (event !== undefined) p.answer(event as never);
  return undefined;
}

function rootOf(p: Processing, key: number): number {
  let root = key;
  for (let row = p.state.elements.get(root); row !== undefined && row.parentProcessInstanceKey >= 0; row = p.state.elements.get(root))
    root = row.parentProcessInstanceKey;
  return root;
}

/**
 * Processes PROCESS_INSTANCE_BATCH ACTIVATE: creates the next children of a parallel loop, or
 * continues a long compensation.
 */
export function activateBatch(p: Processing, command: RecordOf<'PROCESS_INSTANCE_BATCH'>): Rejection | undefined {
  const body = contextOf(p, command.value.batchElementInstanceKey);
  if (body?.instance.elementType === 'MULTI_INSTANCE_BODY') queueChildren(body);
  else if (body?.element.trigger?.kind === 'compensation') continueCompensation(body);
  return undefined;
}

/** Processes PROCESS_INSTANCE_BATCH TERMINATE: terminates the next children of a scope. */
export function terminateBatch(p: Processing, command: RecordOf<'PROCESS_INSTANCE_BATCH'>): Rejection | undefined {
  terminateNextChildren(p, command.value);
  return undefined;
}
