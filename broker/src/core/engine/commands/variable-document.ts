/** Processor of VARIABLE_DOCUMENT UPDATE: a client sets variables of a scope. */
import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { updateVariables } from '../bpmn/lifecycle/user-tasks.ts';
import { contextOf } from '../processing/element-context.ts';
import { bytesProblem } from '../processing/instance-limits.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { setDocument } from '../processing/variables.ts';

export const variableDocumentCommands: Processors<'VARIABLE_DOCUMENT'> = { UPDATE: updateDocument };

function updateDocument(p: Processing, command: RecordOf<'VARIABLE_DOCUMENT'>): Rejection | undefined {
  const { scopeKey } = command.value;
  const scope = p.state.elements.get(scopeKey);
  // A terminating element takes no variables, unless an incident of its last listeners needs them.
  if (scope === undefined || (scope.state === 'TERMINATING' && !hasIncident(p, scopeKey))) {
    return rejection(
      'NOT_FOUND',
      `Expected to update variables for element with key '${wireKey(p.config.partition, scopeKey)}', but no such element was found`,
    );
  }
  const before = p.state.sizes.of(scope.processInstanceKey).bytes;
  const context = scope.userTaskKey < 0 ? undefined : contextOf(p, scopeKey);
  if (context !== undefined && updateVariables(context, command.value)) return undefined;
  const key = p.nextKey();
  setDocument(p, scope, command.value);
  // An update that makes variables smaller is the remedy, so it is never refused.
  const tooLarge = p.state.sizes.of(scope.processInstanceKey).bytes > before ? bytesProblem(p, scope.processInstanceKey, 0) : undefined;
  if (tooLarge !== undefined) return rejection('INVALID_STATE', tooLarge.problem);
  p.answer(p.emit('VARIABLE_DOCUMENT', 'UPDATED', key, command.value));
  return undefined;
}

function hasIncident(p: Processing, elementInstanceKey: number): boolean {
  return [...p.state.incidents.ofElement(elementInstanceKey)].length > 0;
}
