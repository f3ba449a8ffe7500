/** Commands for process instances: create, cancel, modify and migrate. */

import type {
  CreateProcessInstanceRequest,
  ModifyProcessInstanceRequest,
  ModifyProcessInstanceRequest_MoveInstruction,
} from '@millrace/proto/gateway';
import { cancelProcessInstance } from '../../../gateway/service/commands/cancel-process-instance.ts';
import { createProcessInstance } from '../../../gateway/service/commands/create-process-instance.ts';
import { createProcessInstanceWithResult } from '../../../gateway/service/commands/create-process-instance-with-result.ts';
import { migrateProcessInstance } from '../../../gateway/service/commands/migrate-process-instance.ts';
import { modifyProcessInstance } from '../../../gateway/service/commands/modify-process-instance.ts';
import { invalidRequest } from '../../http/problem-document.ts';
import { command, JsonText, type Operation, positionHeaders, readBody, requesterOf, runRpc, writeJson } from '../operation.ts';
import { document, enumValue, flag, integer, key, list, nullable, object, optional, text } from '../shape.ts';
import { migrationChecks, operationReference, referenceOf, tenantId } from './common-members.ts';

const createBody = object({
  processDefinitionId: optional(text),
  processDefinitionKey: optional(key),
  processDefinitionVersion: optional(integer),
  variables: optional(document),
  startInstructions: optional(list(object({ elementId: text }))),
  runtimeInstructions: optional(list(object({ type: optional(enumValue(['TERMINATE_PROCESS_INSTANCE'])), afterElementId: text }))),
  tenantId,
  operationReference,
  awaitCompletion: optional(flag),
  requestTimeout: optional(integer),
  fetchVariables: optional(list(text)),
  tags: optional(list(text)),
  businessId: optional(text),
});

type CreateBody = ReturnType<typeof createBody.read>;

const created = object({
  processDefinitionId: text,
  processDefinitionVersion: integer,
  processDefinitionKey: key,
  processInstanceKey: key,
  tenantId: text,
  variables: document,
  tags: list(text),
  businessId: nullable(text),
});

/** Creates an instance. With `awaitCompletion`, the answer comes when it has completed. */
const createOperation: Operation = {
  id: 'createProcessInstance',
  method: 'POST',
  path: '/process-instances',
  summary: 'Creates a process instance. With awaitCompletion, answers with its variables when it has completed.',
  body: createBody.schema,
  answer: created.schema,
  run: async (asked, bytes, context) => {
    const body = readBody(createBody, bytes);
    const request = creationRequest(body);
    const awaited = { request, requestTimeout: BigInt(body.requestTimeout ?? 0), fetchVariables: [...(body.fetchVariables ?? [])] };
    const { response, written } =
      body.awaitCompletion === true
        ? await runRpc(createProcessInstanceWithResult, awaited, context, requesterOf(asked))
        : await runRpc(createProcessInstance, request, context, requesterOf(asked));
    return {
      headers: positionHeaders(written),
      body: writeJson({
        processDefinitionId: response.bpmnProcessId,
        processDefinitionVersion: response.version,
        processDefinitionKey: response.processDefinitionKey,
        processInstanceKey: response.processInstanceKey,
        tenantId: response.tenantId,
        variables: new JsonText('variables' in response && typeof response.variables === 'string' ? response.variables : '{}'),
        tags: response.tags,
        businessId: response.businessId ?? null,
      }),
    };
  },
};

function creationRequest(body: CreateBody): CreateProcessInstanceRequest {
  if ((body.processDefinitionId === undefined) === (body.processDefinitionKey === undefined))
    throw invalidRequest("use either 'processDefinitionId' or 'processDefinitionKey'");
  return {
    bpmnProcessId: body.processDefinitionId ?? '',
    processDefinitionKey: body.processDefinitionKey ?? 0n,
    version: body.processDefinitionVersion ?? -1,
    variables: body.variables ?? '',
    startInstructions: (body.startInstructions ?? []).map(({ elementId }) => ({ elementId })),
    runtimeInstructions: (body.runtimeInstructions ?? []).map(({ afterElementId }) => ({ terminate: { afterElementId } })),
    tenantId: body.tenantId ?? '',
    tags: [...(body.tags ?? [])],
    businessId: body.businessId,
    ...referenceOf(body),
  };
}

const variableInstructions = optional(list(object({ variables: document, scopeId: optional(text) })));

const modifyBody = object({
  operationReference,
  activateInstructions: optional(list(object({ elementId: text, variableInstructions, ancestorElementInstanceKey: optional(key) }))),
  moveInstructions: optional(
    list(
      object({
        sourceElementInstruction: object({
          sourceType: optional(text),
          sourceElementId: optional(text),
          sourceElementInstanceKey: optional(key),
        }),
        targetElementId: text,
        ancestorScopeInstruction: optional(
          object({ ancestorScopeType: enumValue(['DIRECT', 'INFERRED', 'SOURCEPARENT']), ancestorElementInstanceKey: optional(key) }),
        ),
        variableInstructions,
      }),
    ),
  ),
  terminateInstructions: optional(list(object({ elementId: optional(text), elementInstanceKey: optional(key) }))),
});

type ModifyBody = ReturnType<typeof modifyBody.read>;
type VariableInstructions = ReturnType<typeof variableInstructions.read>;
type MoveInstruction = NonNullable<ModifyBody['moveInstructions']>[number];

function modificationRequest(body: ModifyBody, processInstanceKey: bigint): ModifyProcessInstanceRequest {
  return {
    processInstanceKey,
    activateInstructions: (body.activateInstructions ?? []).map((instruction) => ({
      elementId: instruction.elementId,
      ancestorElementInstanceKey: instruction.ancestorElementInstanceKey ?? -1n,
      variableInstructions: variableInstructionsOf(instruction.variableInstructions),
    })),
    terminateInstructions: (body.terminateInstructions ?? []).map((instruction) => ({
      elementId: instruction.elementId ?? '',
      elementInstanceKey: instruction.elementInstanceKey ?? -1n,
    })),
    moveInstructions: (body.moveInstructions ?? []).map(moveInstruction),
    ...referenceOf(body),
  };
}

function moveInstruction(instruction: MoveInstruction): ModifyProcessInstanceRequest_MoveInstruction {
  const { sourceElementInstruction: source, ancestorScopeInstruction: ancestor } = instruction;
  return {
    sourceElementId: source.sourceElementId ?? '',
    sourceElementInstanceKey: source.sourceElementInstanceKey ?? -1n,
    targetElementId: instruction.targetElementId,
    variableInstructions: variableInstructionsOf(instruction.variableInstructions),
    ancestorElementInstanceKey: ancestor?.ancestorElementInstanceKey ?? -1n,
    inferAncestorScopeFromSourceHierarchy: ancestor?.ancestorScopeType === 'INFERRED',
    useSourceParentKeyAsAncestorScopeKey: ancestor?.ancestorScopeType === 'SOURCEPARENT',
  };
}

function variableInstructionsOf(instructions: VariableInstructions): { variables: string; scopeId: string }[] {
  return (instructions ?? []).map(({ variables, scopeId }) => ({ variables, scopeId: scopeId ?? '' }));
}

export const processInstanceCommands: readonly Operation[] = [
  createOperation,
  command({
    id: 'cancelProcessInstance',
    method: 'POST',
    path: '/process-instances/{processInstanceKey}/cancellation',
    summary: 'Cancels a running process instance and everything in it.',
    rpc: cancelProcessInstance,
    body: object({ operationReference }),
    request: (body, { processInstanceKey = 0n }) => ({ processInstanceKey, ...referenceOf(body) }),
  }),
  command({
    id: 'modifyProcessInstance',
    method: 'POST',
    path: '/process-instances/{processInstanceKey}/modification',
    summary: 'Activates, moves and terminates elements of a running process instance.',
    rpc: modifyProcessInstance,
    body: modifyBody,
    request: (body, { processInstanceKey = 0n }) => modificationRequest(body, processInstanceKey),
  }),
  command({
    id: 'migrateProcessInstance',
    method: 'POST',
    path: '/process-instances/{processInstanceKey}/migration',
    summary: 'Migrates a running process instance to another process definition.',
    rpc: migrateProcessInstance,
    body: object({
      targetProcessDefinitionKey: key,
      mappingInstructions: list(object({ sourceElementId: text, targetElementId: text })),
      ...migrationChecks,
      operationReference,
    }),
    request: ({ targetProcessDefinitionKey, mappingInstructions, ...rest }, { processInstanceKey = 0n }) => ({
      processInstanceKey,
      checkJoins: rest.checkJoins ?? true,
      checkCompensation: rest.checkCompensation ?? true,
      migrationPlan: { targetProcessDefinitionKey, mappingInstructions: [...mappingInstructions] },
      ...referenceOf(rest),
    }),
  }),
];
