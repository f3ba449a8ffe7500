/** The gRPC service millrace.v1.Resources: searches deployed decisions, forms and other files in the history, and returns their content. */
import * as wire from '@millrace/proto/v1/resources';
import { service } from '../grpc/service.ts';
import { startForm } from '../rest/queries/definitions.ts';
import { deployedFile } from '../rest/queries/get.ts';
import { historyCall } from './history-call.ts';
import { TypedCollection } from './typed-collection.ts';

export const resourcesService = service(wire.ResourcesService, {
  searchDecisionDefinitions: new TypedCollection<wire.DecisionDefinitionInfo>('decisionDefinitions', wire.DecisionDefinitionInfo).search,
  searchDecisionRequirements: new TypedCollection<wire.DecisionRequirementsInfo>('decisionRequirements', wire.DecisionRequirementsInfo)
    .search,
  searchForms: new TypedCollection<wire.FormInfo>('forms', wire.FormInfo).search,
  searchResources: new TypedCollection<wire.ResourceInfo>('resources', wire.ResourceInfo).search,
  // `'all'` waits until the history of every partition is current, because in a fleet the key of a deployed file may be another cluster's.
  getResourceContent: historyCall(
    () => 'all',
    async ({ resourceKey }: wire.GetResourceContentRequest, ...call) => {
      const { resourceName, content } = await deployedFile(String(resourceKey), ...call);
      return { resourceName, content: Buffer.from(content) };
    },
  ),
  getStartProcessForm: historyCall<wire.GetStartProcessFormRequest, wire.GetStartProcessFormResponse>(
    () => 'all',
    async ({ processDefinitionKey }, ...call) => (await startForm(String(processDefinitionKey), ...call)) ?? {},
  ),
});
