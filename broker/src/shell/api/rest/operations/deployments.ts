/** Deploys files, and deletes what was deployed. */

import type { DeployResourceRequest } from '@millrace/proto/gateway';
import { createDeployment } from '../../../gateway/service/commands/create-deployment.ts';
import { deleteResource } from '../../../gateway/service/commands/delete-resource.ts';
import { invalidRequest } from '../../http/problem-document.ts';
import { type FormPart, readForm } from '../multipart.ts';
import { command, type Operation, positionHeaders, requesterOf, runRpc, writeJson } from '../operation.ts';
import { flag, integer, key, list, nullable, object, optional, text } from '../shape.ts';
import { operationReference, referenceOf } from './common-members.ts';

const processDefinition = object({
  processDefinitionId: text,
  processDefinitionVersion: integer,
  processDefinitionKey: key,
  resourceName: text,
  tenantId: text,
});
const decisionDefinition = object({
  decisionDefinitionId: text,
  decisionDefinitionKey: key,
  name: text,
  version: integer,
  decisionRequirementsId: text,
  decisionRequirementsKey: key,
  tenantId: text,
});
const decisionRequirements = object({
  decisionRequirementsId: text,
  decisionRequirementsName: text,
  decisionRequirementsKey: key,
  version: integer,
  resourceName: text,
  tenantId: text,
});
const form = object({ formId: text, version: integer, formKey: key, resourceName: text, tenantId: text });
const resource = object({ resourceId: text, version: integer, resourceKey: key, resourceName: text, tenantId: text });

const answer = object({
  deploymentKey: key,
  tenantId: text,
  deployments: list(
    object({
      processDefinition: nullable(processDefinition),
      decisionDefinition: nullable(decisionDefinition),
      decisionRequirements: nullable(decisionRequirements),
      form: nullable(form),
      resource: nullable(resource),
    }),
  ),
});

function deployRequest(parts: readonly FormPart[]): DeployResourceRequest {
  const resources: DeployResourceRequest['resources'] = [];
  let tenantId = '';
  let strict = false;
  for (const { name, fileName, content } of parts) {
    if (name === 'tenantId') tenantId = content.toString('utf8').trim();
    else if (name === 'strict') strict = flagOf(content.toString('utf8').trim());
    else if (name !== 'resources') throw invalidRequest(`the form has an unknown part '${name}': use resources and tenantId`);
    else if (fileName === undefined)
      throw invalidRequest("a part 'resources' has no file name: the broker needs it to know what the file is");
    else resources.push({ name: fileName, content });
  }
  return { resources, tenantId, strict };
}

function flagOf(part: string): boolean {
  if (part !== 'true' && part !== 'false') throw invalidRequest(`the part 'strict' is '${part}': use true or false`);
  return part === 'true';
}

export const deploymentOperations: readonly Operation[] = [
  {
    id: 'createDeployment',
    serves: createDeployment.operation,
    method: 'POST',
    path: '/deployments',
    summary: 'Deploys processes, decisions, forms and other files, all or none.',
    bodyType: 'multipart/form-data',
    body: {
      type: 'object',
      properties: {
        resources: { type: 'array', items: { type: 'string', format: 'binary' } },
        tenantId: { type: 'string' },
        strict: { type: 'boolean' },
      },
      required: ['resources'],
    },
    answer: answer.schema,
    run: async (request, body, context) => {
      const form = readForm(body, request.header('content-type') ?? '');
      const { response, written } = await runRpc(createDeployment, deployRequest(form), context, requesterOf(request));
      return { headers: positionHeaders(written), body: writeJson(response) };
    },
  },
  command({
    id: 'deleteResource',
    method: 'POST',
    path: '/resources/{resourceKey}/deletion',
    summary: 'Deletes a process definition, decision requirements, a form or another file.',
    rpc: deleteResource,
    body: object({ operationReference, deleteHistory: optional(flag) }),
    request: ({ deleteHistory, ...rest }, { resourceKey = 0n }) => ({ resourceKey, deleteHistory, ...referenceOf(rest) }),
    answer: object({ resourceKey: key, batchOperation: nullable(object({ batchOperationKey: text, batchOperationType: text })) }).schema,
    reply: ({ resourceKey }) => ({ resourceKey, batchOperation: null }),
  }),
];
