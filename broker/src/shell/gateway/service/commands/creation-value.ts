/**
 * Makes the value of the command that creates a process instance. All RPCs that create instances
 * use it.
 */
import type { CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { DEFINITION_NOT_FOUND } from '../../../../core/protocol/reasons.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { processInstanceCreation } from '../../../../core/protocol/values/process-instance.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { type Refusal, rejected } from '../requests/refusal.ts';
import { checkedTenant, checkedVariables, counterInPartition } from '../requests/request-fields.ts';
import type { Router } from '../routing/router.ts';

/**
 * Returns the value or a refusal. The variables are checked first, then the tenant. The process id
 * has priority over the key. `command` is the name of the RPC in the refusal of a tenant.
 */
export function creationValue(
  request: CreateProcessInstanceRequest,
  context: GatewayContext,
  command: string,
): Value<'PROCESS_INSTANCE_CREATION'> | Refusal {
  const variables = checkedVariables(request.variables);
  if (isProblem(variables)) return variables;
  const tenantId = checkedTenant(command, request.tenantId, context);
  if (isProblem(tenantId)) return tenantId;
  const processDefinitionKey = request.bpmnProcessId === '' ? definitionCounter(request.processDefinitionKey, context.router) : -1;
  if (processDefinitionKey === undefined) return processNotFound(request.processDefinitionKey);
  return processInstanceCreation.codec.complete({
    bpmnProcessId: request.bpmnProcessId,
    processDefinitionKey,
    version: request.version,
    variables,
    startInstructions: request.startInstructions,
    runtimeInstructions: request.runtimeInstructions.map((instruction) => ({
      afterElementId: instruction.terminate?.afterElementId ?? '',
    })),
    tenantId,
    tags: request.tags,
    businessId: request.businessId ?? '',
  });
}

function definitionCounter(key: bigint, router: Router): number | undefined {
  return key === 0n ? undefined : counterInPartition(router.deploymentNumber, key);
}

/** The refusal for a key that belongs to no process. */
export function processNotFound(key: bigint): Refusal {
  return rejected('CREATE', 'NOT_FOUND', `Expected to find process definition with key '${key}', but none found`, DEFINITION_NOT_FOUND);
}
