/** DeployResource: deploys processes, decisions and forms, all or none. */

import { type Deployment, DeployResourceRequest, DeployResourceResponse } from '@millrace/proto/gateway';
import { evidentMistakes } from '../../../../core/engine/bpmn/deployment/strict-deployment.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEPLOYMENT } from '../requests/command-codec.ts';
import { rejected } from '../requests/refusal.ts';
import type { Router } from '../routing/router.ts';
import { deploymentCommand, processMetadata } from './deployment-command.ts';

/**
 * The deployment partition processes it. The response lists processes, decisions, decision
 * requirements and forms, in this order.
 */
export const deployResource: CommandRpc<DeployResourceRequest, DeployResourceResponse> = {
  name: 'DeployResource',
  operation: operations.deployResource,
  codec: commandCodec(DeployResourceRequest, DeployResourceResponse, OF_DEPLOYMENT),
  prepare({ resources, tenantId, onlyChanged, strict }, context) {
    const mistakes = strict ? evidentMistakes(resources) : undefined;
    if (mistakes !== undefined) return rejected('CREATE', 'INVALID_ARGUMENT', mistakes);
    const files = resources.map(({ name, content }) => ({ resourceName: name, resource: content }));
    return deploymentCommand(files, tenantId, 'DeployResource', context, onlyChanged);
  },
  respond(record, _partition, { router, log }) {
    const deployed = expectRecord(record, 'DEPLOYMENT');
    if (isProblem(deployed)) return deployed;
    const { warnings } = deployed.value;
    for (const warning of warnings) log?.warn(warning, 'deployed, but the model asks for something that it will not get');
    return {
      key: router.definitionKey(deployed.key),
      deployments: deploymentsOf(deployed.value, router),
      tenantId: deployed.value.tenantId,
      warnings: [...warnings],
    };
  },
};

function deploymentsOf(value: Value<'DEPLOYMENT'>, router: Router): Deployment[] {
  return [
    ...value.processesMetadata.map((metadata) => ({ process: processMetadata(metadata, router) })),
    ...value.decisionsMetadata.map((metadata) => ({
      decision: {
        dmnDecisionId: metadata.decisionId,
        dmnDecisionName: metadata.decisionName,
        version: metadata.version,
        decisionKey: router.definitionKey(metadata.decisionKey),
        dmnDecisionRequirementsId: metadata.decisionRequirementsId,
        decisionRequirementsKey: router.definitionKey(metadata.decisionRequirementsKey),
        tenantId: metadata.tenantId,
      },
    })),
    ...value.decisionRequirementsMetadata.map((metadata) => ({
      decisionRequirements: {
        dmnDecisionRequirementsId: metadata.decisionRequirementsId,
        dmnDecisionRequirementsName: metadata.decisionRequirementsName,
        version: metadata.decisionRequirementsVersion,
        decisionRequirementsKey: router.definitionKey(metadata.decisionRequirementsKey),
        resourceName: metadata.resourceName,
        tenantId: metadata.tenantId,
      },
    })),
    ...value.formMetadata.map((metadata) => ({
      form: {
        formId: metadata.formId,
        version: metadata.version,
        formKey: router.definitionKey(metadata.formKey),
        resourceName: metadata.resourceName,
        tenantId: metadata.tenantId,
      },
    })),
  ];
}
