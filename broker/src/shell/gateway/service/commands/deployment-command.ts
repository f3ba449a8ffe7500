/** Makes the deployment command, and the part of the response that both deploy RPCs share. */

import type { ProcessMetadata } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { deployment } from '../../../../core/protocol/values/deployment.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { type Refusal, rejected } from '../requests/refusal.ts';
import { checkedTenant } from '../requests/request-fields.ts';
import type { Router } from '../routing/router.ts';

export interface DeployedFile {
  readonly resourceName: string;
  readonly resource: Uint8Array;
}

/**
 * Returns the command for the deployment partition, or a refusal when there is nothing to deploy.
 */
export function deploymentCommand(
  resources: readonly DeployedFile[],
  tenant: string,
  method: string,
  context: GatewayContext,
  onlyChanged = false,
): AnyCommand | Refusal {
  const tenantId = checkedTenant(method, tenant, context);
  if (isProblem(tenantId)) return tenantId;
  if (resources.length === 0) return rejected('CREATE', 'INVALID_ARGUMENT', 'Expected to deploy at least one resource, but none given');
  const value = { ...deployment.codec.initial, resources, tenantId, onlyChanged };
  return { valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value };
}

/** Returns the description of a deployed process as it is sent to clients. */
export function processMetadata(metadata: Value<'DEPLOYMENT'>['processesMetadata'][number], router: Router): ProcessMetadata {
  return {
    bpmnProcessId: metadata.bpmnProcessId,
    version: metadata.version,
    processDefinitionKey: router.definitionKey(metadata.processDefinitionKey),
    resourceName: metadata.resourceName,
    tenantId: metadata.tenantId,
  };
}
