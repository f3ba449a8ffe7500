/** ModifyProcessInstance: activates, terminates and moves elements of a running instance. */

import {
  ModifyProcessInstanceRequest,
  type ModifyProcessInstanceRequest_VariableInstruction,
  ModifyProcessInstanceResponse,
} from '@millrace/proto/gateway';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { processInstanceModification } from '../../../../core/protocol/values/process-instance.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { type Refusal, rejected } from '../requests/refusal.ts';
import { checkedVariables, counterInPartition, operationReferenceOf } from '../requests/request-fields.ts';

type Modification = Value<'PROCESS_INSTANCE_MODIFICATION'>;

/**
 * Checks the variables first. Refuses element instance keys of other partitions here, because their
 * counters could belong to elements of this instance.
 */
export const modifyProcessInstance: CommandRpc<ModifyProcessInstanceRequest, ModifyProcessInstanceResponse> = {
  name: 'ModifyProcessInstance',
  operation: operations.modifyProcessInstance,
  codec: commandCodec(ModifyProcessInstanceRequest, ModifyProcessInstanceResponse),
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  prepare(request, { router }) {
    const documents = variablesRefusal(request);
    if (documents !== undefined) return documents;
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const partition = router.ofKey(request.processInstanceKey);
    if (isProblem(partition)) return partition;
    const unknownKey = unknownKeyRefusal(request, partition.number);
    if (unknownKey !== undefined) return unknownKey;
    const key = counterOfKey(request.processInstanceKey);
    const value = modification(request, key, partition.number);
    return { valueType: 'PROCESS_INSTANCE_MODIFICATION', intent: 'MODIFY', key, value, ...operation };
  },
  respond: () => ({}),
};

function modification(request: ModifyProcessInstanceRequest, processInstanceKey: number, number: number): Modification {
  return {
    ...processInstanceModification.codec.initial,
    processInstanceKey,
    activateInstructions: request.activateInstructions.map((instruction) => ({
      elementId: instruction.elementId,
      ancestorScopeKey: counterInPartition(number, instruction.ancestorElementInstanceKey) ?? -1,
      variableInstructions: variableInstructions(instruction.variableInstructions),
      ancestorScopeKeys: [],
    })),
    terminateInstructions: request.terminateInstructions.map((instruction) => ({
      elementInstanceKey: counterInPartition(number, instruction.elementInstanceKey) ?? -1,
      elementId: instruction.elementId,
    })),
    moveInstructions: request.moveInstructions.map((instruction) => ({
      sourceElementId: instruction.sourceElementId,
      sourceElementInstanceKey: counterInPartition(number, instruction.sourceElementInstanceKey) ?? -1,
      targetElementId: instruction.targetElementId,
      variableInstructions: variableInstructions(instruction.variableInstructions),
      ancestorScopeKey: counterInPartition(number, instruction.ancestorElementInstanceKey) ?? -1,
      inferAncestorScopeFromSourceHierarchy: instruction.inferAncestorScopeFromSourceHierarchy,
      useSourceParentKeyAsAncestorScopeKey: instruction.useSourceParentKeyAsAncestorScopeKey,
    })),
  };
}

function variableInstructions(
  instructions: readonly ModifyProcessInstanceRequest_VariableInstruction[],
): Modification['activateInstructions'][number]['variableInstructions'] {
  return instructions.map(({ variables, scopeId }) => {
    const text = checkedVariables(variables);
    return { variables: isProblem(text) ? '{}' : text, elementId: scopeId };
  });
}

function variablesRefusal(request: ModifyProcessInstanceRequest): Refusal | undefined {
  for (const { variableInstructions: instructions } of [...request.activateInstructions, ...request.moveInstructions]) {
    for (const { variables } of instructions) {
      const text = checkedVariables(variables);
      if (isProblem(text)) return text;
    }
  }
  return undefined;
}

function unknownKeyRefusal(request: ModifyProcessInstanceRequest, number: number): Refusal | undefined {
  const terminated = request.terminateInstructions.find(
    ({ elementInstanceKey }) => counterInPartition(number, elementInstanceKey) === undefined,
  );
  if (terminated !== undefined) return notFound('terminate', 'element instance', terminated.elementInstanceKey);
  const moved = request.moveInstructions.find(
    ({ sourceElementInstanceKey }) => counterInPartition(number, sourceElementInstanceKey) === undefined,
  );
  if (moved !== undefined) return notFound('move', 'element instance', moved.sourceElementInstanceKey);
  const ancestors = [...request.activateInstructions, ...request.moveInstructions];
  const activated = ancestors.find(
    ({ ancestorElementInstanceKey }) => counterInPartition(number, ancestorElementInstanceKey) === undefined,
  );
  return activated === undefined ? undefined : notFound('activate', 'ancestor scope key', activated.ancestorElementInstanceKey);
}

function notFound(instruction: string, what: string, key: bigint): Refusal {
  return rejected(
    'MODIFY',
    'INVALID_ARGUMENT',
    `Expected to modify the process instance but it contains one or more ${instruction} instructions with an ${what} that could not be found: '${key}'`,
  );
}
