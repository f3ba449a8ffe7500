/**
 * Processors of AD_HOC_SUB_PROCESS_INSTRUCTION: activate elements of a running ad-hoc sub-process,
 * or complete it.
 */
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { ACTIVATIONS_MAX, activateElements, activationProblem, completeAdHocSubProcess } from '../bpmn/lifecycle/ad-hoc.ts';
import { continueScope } from '../bpmn/lifecycle/scope.ts';
import { terminatePresentChildren } from '../bpmn/lifecycle/termination.ts';
import { canTrigger } from '../bpmn/lifecycle/trigger.ts';
import { contextOf, type ElementContext } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';

type Command = RecordOf<'AD_HOC_SUB_PROCESS_INSTRUCTION'>;

export const adHocSubProcessInstructionCommands: Processors<'AD_HOC_SUB_PROCESS_INSTRUCTION'> = {
  ACTIVATE: activate,
  COMPLETE: complete,
};

function activate(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  const context = openAdHoc(p, value.adHocSubProcessInstanceKey, 'activate elements in');
  if (isProblem(context)) return context;
  const ids = value.activateElements.map(({ elementId }) => elementId);
  const refused = activationProblem(context.element, ids);
  if (refused !== undefined) return rejection(ids.length > ACTIVATIONS_MAX ? 'INVALID_ARGUMENT' : 'NOT_FOUND', refused);
  p.answer(p.emit('AD_HOC_SUB_PROCESS_INSTRUCTION', 'ACTIVATED', context.key, value));
  // What is active is terminated first, so that the new elements are not terminated with it.
  if (value.cancelRemainingInstances) terminatePresentChildren(p, context.key);
  activateElements(context, value.activateElements);
  return undefined;
}

function complete(p: Processing, command: Command): Rejection | undefined {
  const context = openAdHoc(p, command.value.adHocSubProcessInstanceKey, 'complete');
  if (isProblem(context)) return context;
  completeAdHocSubProcess(context, command.value.cancelRemainingInstances);
  continueScope(context);
  return undefined;
}

function openAdHoc(p: Processing, key: number, verb: string): ElementContext | Rejection {
  const name = wireKey(p.config.partition, key);
  const context = contextOf(p, key);
  if (context?.instance.elementType !== 'AD_HOC_SUB_PROCESS')
    return rejection('NOT_FOUND', `Expected to ${verb} ad-hoc sub-process with key '${name}', but no such one was found`);
  if (canTrigger(context) && !context.instance.fulfilled) return context;
  return rejection('INVALID_STATE', `Expected to ${verb} ad-hoc sub-process with key '${name}', but it is not active or about to end`);
}
