/** The result of a process instance: all its variables, or for an enqueued job only what the handler returned, without the input. */
import { documentOfVariables } from '../../protocol/document.ts';
import { isJobDefinition, RESULT_VARIABLE } from '../../protocol/job-definition.ts';
import type { ElementContext } from '../processing/element-context.ts';
import type { Processing } from '../processing/processing.ts';
import { setVariable } from '../processing/variables.ts';

/** Stores the variables of a completed job as its result, and returns true, if its definition is that of a job type. */
export function keepResult({ p, instance }: ElementContext, result: string): boolean {
  if (!isJobDefinition(p.models.process(instance.processDefinitionKey))) return false;
  const key = instance.processInstanceKey;
  if (result !== '{}' || p.state.variables.get(key, RESULT_VARIABLE) !== undefined) setVariable(p, instance, key, RESULT_VARIABLE, result);
  return true;
}

/** JSON text of an object. The variables of the instance must still exist. */
export function resultOf(p: Processing, processInstanceKey: number, hasInherited = true): string {
  const { elements, variables } = p.state;
  const instance = elements.get(processInstanceKey);
  if (instance !== undefined && isJobDefinition(p.models.process(instance.processDefinitionKey)))
    return variables.get(processInstanceKey, RESULT_VARIABLE)?.value ?? '{}';
  const rows = variables.of(processInstanceKey).values();
  return documentOfVariables(hasInherited ? rows : [...rows].filter(({ isInherited }) => !isInherited));
}
