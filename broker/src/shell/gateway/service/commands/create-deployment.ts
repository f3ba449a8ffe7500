/** The deployment of the REST API. */

import { DeployResourceRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { type Codec, commandCodec, OF_DEPLOYMENT } from '../requests/command-codec.ts';
import type { Router } from '../routing/router.ts';
import { deployResource } from './deploy-resource.ts';

/** Only REST has this answer, and it shows keys as digits in any case. */
const AS_JSON: Codec<object> = {
  write: (value) => Buffer.from(JSON.stringify(value, (_name, part: unknown) => (typeof part === 'bigint' ? String(part) : part))),
  read: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as object,
};

/** DeployResource with the answer of the REST API, which also has generic resources. */
export const createDeployment: CommandRpc<DeployResourceRequest, object> = {
  name: deployResource.name,
  operation: operations.deployResource,
  prepare: (request, context) => deployResource.prepare(request, context),
  codec: commandCodec(DeployResourceRequest, AS_JSON, { ...OF_DEPLOYMENT, name: 'rest.CreateDeployment' }),
  respond(record, partition, context, request, position) {
    // The gRPC form is called first, because it logs the warnings of the deployment.
    const response = deployResource.respond(record, partition, context, request, position);
    if (isProblem(response)) return response;
    const deployed = expectRecord(record, 'DEPLOYMENT');
    if (isProblem(deployed)) return deployed;
    return { deploymentKey: response.key, tenantId: response.tenantId, deployments: deploymentsOf(deployed.value, context.router) };
  },
};

/** Every item has one of these members; the others are null. */
const NONE = { processDefinition: null, decisionDefinition: null, decisionRequirements: null, form: null, resource: null };

function deploymentsOf(value: Value<'DEPLOYMENT'>, router: Router): readonly object[] {
  return [
    ...value.processesMetadata.map(({ bpmnProcessId, version, resourceName, tenantId, processDefinitionKey }) => ({
      ...NONE,
      processDefinition: {
        processDefinitionId: bpmnProcessId,
        processDefinitionVersion: version,
        processDefinitionKey: router.definitionKey(processDefinitionKey),
        resourceName,
        tenantId,
      },
    })),
    ...value.decisionsMetadata.map(({ decisionId, decisionName: name, version, tenantId, ...keys }) => ({
      ...NONE,
      decisionDefinition: {
        decisionDefinitionId: decisionId,
        decisionDefinitionKey: router.definitionKey(keys.decisionKey),
        name,
        version,
        decisionRequirementsId: keys.decisionRequirementsId,
        decisionRequirementsKey: router.definitionKey(keys.decisionRequirementsKey),
        tenantId,
      },
    })),
    ...value.decisionRequirementsMetadata.map(({ decisionRequirementsVersion: version, resourceName, tenantId, ...requirements }) => ({
      ...NONE,
      decisionRequirements: {
        decisionRequirementsId: requirements.decisionRequirementsId,
        decisionRequirementsName: requirements.decisionRequirementsName,
        decisionRequirementsKey: router.definitionKey(requirements.decisionRequirementsKey),
        version,
        resourceName,
        tenantId,
      },
    })),
    ...value.formMetadata.map(({ formId, version, formKey, resourceName, tenantId }) => ({
      ...NONE,
      form: { formId, version, formKey: router.definitionKey(formKey), resourceName, tenantId },
    })),
    ...value.resourceMetadata.map(({ resourceId, version, resourceKey, resourceName, tenantId }) => ({
      ...NONE,
      resource: { resourceId, version, resourceKey: router.definitionKey(resourceKey), resourceName, tenantId },
    })),
  ];
}
