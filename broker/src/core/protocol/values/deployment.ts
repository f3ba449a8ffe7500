/** Records of what is deployed: deployments, processes, forms, other files, and their removal. */
import { bytes, definitionKey, type Field, flag, int, list, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/**
 * Describes one resource of a deployment. In JSON, Zeebe names `isDuplicate` `duplicate`; both names are written, because
 * readers of our records may use either.
 */
function metadata<const F extends Record<string, Field<unknown>> & { readonly isDuplicate: Field<boolean> }>(
  fields: F,
): ReturnType<typeof shape<F>> {
  const plain = shape(fields);
  return { ...plain, json: (value, keys) => `${plain.json(value, keys).slice(0, -1)},"duplicate":${String(value.isDuplicate)}}` };
}

const processMetadata = metadata({
  bpmnProcessId: text(),
  version: int(-1),
  processDefinitionKey: definitionKey(),
  resourceName: text(),
  checksum: text(),
  isDuplicate: flag(),
  tenantId: text('<default>'),
  deploymentKey: definitionKey(),
  versionTag: text(),
});
const decisionMetadata = metadata({
  decisionId: text(),
  decisionName: text(),
  version: int(-1),
  decisionKey: definitionKey(),
  decisionRequirementsId: text(),
  decisionRequirementsKey: definitionKey(),
  isDuplicate: flag(),
  tenantId: text('<default>'),
  deploymentKey: definitionKey(),
  versionTag: text(),
});
const decisionRequirementsMetadata = metadata({
  decisionRequirementsId: text(),
  decisionRequirementsName: text(),
  decisionRequirementsVersion: int(-1),
  decisionRequirementsKey: definitionKey(),
  namespace: text(),
  resourceName: text(),
  checksum: text(),
  isDuplicate: flag(),
  tenantId: text('<default>'),
});
const formMetadata = metadata({
  formId: text(),
  version: int(-1),
  formKey: definitionKey(),
  resourceName: text(),
  checksum: text(),
  isDuplicate: flag(),
  tenantId: text('<default>'),
  deploymentKey: definitionKey(),
  versionTag: text(),
});

const resourceMetadata = metadata({
  resourceId: text(),
  version: int(-1),
  resourceKey: definitionKey(),
  resourceName: text(),
  checksum: text(),
  isDuplicate: flag(),
  tenantId: text('<default>'),
  deploymentKey: definitionKey(),
  versionTag: text(),
});

/**
 * DEPLOYMENT: a set of resources put into the cluster in one step. Two fields are not in Zeebe. `warnings` lists what the resources use and
 * the broker will ignore. With `onlyChanged`, unchanged files keep their versions.
 */
export const deployment = valueType({
  number: 4,
  keyOwner: 'deployment',
  intents: { CREATE: 0, CREATED: 1, DISTRIBUTE: 2, DISTRIBUTED: 3, FULLY_DISTRIBUTED: 4 },
  fields: {
    resources: list(shape({ resourceName: text(), resource: bytes() })),
    processesMetadata: list(processMetadata),
    decisionsMetadata: list(decisionMetadata),
    decisionRequirementsMetadata: list(decisionRequirementsMetadata),
    formMetadata: list(formMetadata),
    tenantId: text('<default>'),
    deploymentKey: definitionKey(),
    resourceMetadata: list(resourceMetadata),
    warnings: list(shape({ resourceName: text(), elementId: text(), message: text() })),
    onlyChanged: since(3, flag()),
  },
});

/**
 * PROCESS: one version of a process definition. `duplicate` is false in every record: a file that
 * repeats the latest version writes none.
 */
export const process = valueType({
  number: 22,
  keyOwner: 'deployment',
  intents: { CREATED: 0, DELETING: 1, DELETED: 2 },
  fields: {
    bpmnProcessId: text(),
    version: int(-1),
    processDefinitionKey: definitionKey(),
    resourceName: text(),
    checksum: text(),
    resource: bytes(),
    tenantId: text('<default>'),
    deploymentKey: definitionKey(),
    versionTag: text(),
    duplicate: flag(),
  },
});

/**
 * FORM: one version of a form. `duplicate` is false in every record: a file that repeats the latest
 * version writes none.
 */
export const form = valueType({
  number: 36,
  keyOwner: 'deployment',
  intents: { CREATED: 0, DELETED: 1 },
  fields: {
    formId: text(),
    version: int(-1),
    formKey: definitionKey(),
    resourceName: text(),
    checksum: text(),
    resource: bytes(),
    tenantId: text('<default>'),
    deploymentKey: definitionKey(),
    versionTag: text(),
    duplicate: flag(),
  },
});

/**
 * RESOURCE: one version of a file that jobs link to, such as the script of a robot. `duplicate` is
 * false in every record: a file that repeats the latest version writes none.
 */
export const resource = valueType({
  number: 44,
  keyOwner: 'deployment',
  intents: { CREATED: 0, DELETED: 1 },
  fields: {
    resourceId: text(),
    version: int(-1),
    resourceKey: definitionKey(),
    resourceName: text(),
    checksum: text(),
    resource: bytes(),
    tenantId: text('<default>'),
    deploymentKey: definitionKey(),
    versionTag: text(),
    duplicate: flag(),
  },
});

/** RESOURCE_DELETION: a process version, decision requirements graph, form or linked file taken out of the cluster. */
export const resourceDeletion = valueType({
  number: 32,
  keyOwner: 'deployment',
  intents: { DELETE: 0, DELETING: 1, DELETED: 2 },
  fields: { resourceKey: definitionKey(), tenantId: text('<default>') },
});
