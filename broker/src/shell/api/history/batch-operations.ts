/**
 * The gRPC service millrace.v1.BatchOperations, which acts on many instances or incidents by calling the code of the REST API. Behind a
 * proxy, an operation has parts in several clusters, so each call first waits until the history of all partitions is current (`'all'`).
 */
import * as wire from '@millrace/proto/v1/batch_operations';
import type { BatchControl } from '../../gateway/service/context/batch-types.ts';
import type { OperationName } from '../../gateway/service/operations/operations.ts';
import { checkedVariables } from '../../gateway/service/requests/request-fields.ts';
import { service } from '../grpc/service.ts';
import { accepted, invalidRequest } from '../http/problem-document.ts';
import { JsonText, writeJson } from '../rest/operation.ts';
import { changeBatch, createBatch } from '../rest/operations/batch-operations.ts';
import { expectUniqueMembers } from '../rest/unique-members.ts';
import { type HistoryMethod, historyCall } from './history-call.ts';
import { incidents, processInstances } from './searches.ts';
import { enumValueOf, TypedCollection } from './typed-collection.ts';

const batches = new TypedCollection<wire.BatchOperationInfo>('batchOperations', wire.BatchOperationInfo, {
  batchOperationType: wire.BatchType,
  state: wire.BatchOperationState,
});
const items = new TypedCollection<wire.BatchItemInfo>('batchOperationItems', wire.BatchItemInfo, { state: wire.BatchItemState });

/** Returns the body of the same request to the REST API. */
function bodyOf(request: wire.CreateBatchOperationRequest): Uint8Array {
  const { type, instances, incidents: failures, limit, isPreview, variables, ...plan } = request;
  const choice = { instances: instances && processInstances.filterOf(instances), incidents: failures && incidents.filterOf(failures) };
  const [filter, other] = Object.values(choice).filter((one) => one !== undefined);
  if (filter === undefined || other !== undefined) throw invalidRequest("set either 'instances' or 'incidents'");
  expectUniqueMembers((instances ?? failures)?.conditions ?? '');
  // Clients fill in their tenant, which must not turn an empty filter into one that selects everything.
  if (Object.keys(filter).every((name) => name === 'tenantId'))
    throw invalidRequest('the filter has no condition, and would select everything: to act on all, name their state');
  const document = variables === '' ? undefined : new JsonText(accepted(checkedVariables(variables)));
  return Buffer.from(
    writeJson({ type: enumValueOf(wire.BatchType, type, 'type'), ...choice, limit, isPreview, plan: { ...plan, variables: document } }),
  );
}

function change(name: OperationName, to: BatchControl): HistoryMethod<wire.CancelBatchOperationRequest, wire.CancelBatchOperationResponse> {
  return historyCall(
    () => 'all',
    async ({ batchOperationKey: key }, ...call) => {
      await changeBatch({ key, to }, name, ...call);
      return {};
    },
  );
}

export const batchOperationsService = service(wire.BatchOperationsService, {
  createBatchOperation: historyCall(
    () => 'all',
    async (request: wire.CreateBatchOperationRequest, ...call) => {
      const { total, record } = await createBatch(bodyOf(request), ...call);
      return { batchOperationKey: record?.batchOperationKey, total };
    },
  ),
  getBatchOperation: historyCall(
    () => 'all',
    async ({ batchOperationKey }: wire.GetBatchOperationRequest, ...call) => ({
      batchOperation: await batches.get(batchOperationKey, ...call),
    }),
  ),
  cancelBatchOperation: change('cancelBatchOperation', 'CANCELED'),
  suspendBatchOperation: change('suspendBatchOperation', 'SUSPENDED'),
  resumeBatchOperation: change('resumeBatchOperation', 'ACTIVE'),
  searchBatchOperations: batches.search,
  searchBatchOperationItems: items.search,
});
