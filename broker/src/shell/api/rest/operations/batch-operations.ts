/**
 * REST operations for batch operations, such as cancelling all instances that match a filter. One call selects the items from the history,
 * and the broker then works through them in the background.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { BATCH_OPERATION_TYPES, type BatchOperationType, LARGE_BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import { refusalOfScope } from '../../../gateway/service/authorization/command-limits.ts';
import { type Choice, chosenItems } from '../../../gateway/service/batch-operations/items.ts';
import { sourcePartitions } from '../../../gateway/service/batch-operations/move-plan.ts';
import { type BatchAction, batchScope, startBatch } from '../../../gateway/service/batch-operations/start-batch.ts';
import { unlessUnsealed } from '../../../gateway/service/batch-operations/unsealing.ts';
import type { BatchChange, BatchControl, BatchPlan, ChosenItems, WrittenBatch } from '../../../gateway/service/context/batch-types.ts';
import { changeableInstance, scopeOf } from '../../../gateway/service/dispatch/queries.ts';
import { type OperationName, operations } from '../../../gateway/service/operations/operations.ts';
import { POSITION_HEADER } from '../../http/position-header.ts';
import { accepted, invalidRequest } from '../../http/problem-document.ts';
import {
  type Described,
  type HistoryContext,
  type Operation,
  type RestReply,
  type RestRequest,
  readBody,
  requesterOf,
  writeJson,
} from '../operation.ts';
import { ask, asker, read, search } from '../queries/ask.ts';
import { get } from '../queries/get.ts';
import { anything, document, enumValue, flag, integer, key, list, object, optional, type Shape, text } from '../shape.ts';
import { withUniqueMembers } from '../unique-members.ts';
import { batchFilter } from './batch-filter.ts';
import { migrationChecks, operationReference } from './common-members.ts';

/** What somebody wants to do, and with what. */
interface Wanted extends BatchAction {
  readonly choice: Choice;
}

/** Selects the items that the caller may change. The selection is final: items that match later are not added. */
async function itemsOf(
  { type, plan, choice }: Wanted,
  name: OperationName,
  request: RestRequest,
  context: HistoryContext,
): Promise<ChosenItems> {
  const scope = accepted(batchScope(type, operations[name], request.caller));
  const source = type === 'MOVE_PROCESS_INSTANCE' ? await sourceOf(plan, request, context) : {};
  // An instance that has moved has history under each of its keys, and a deletion must find all of them.
  const oldKeys = type === 'DELETE_PROCESS_INSTANCE' ? 'both' : 'followed';
  const find = (chosen: Choice, within: typeof scope): Promise<ChosenItems> =>
    read(
      request,
      context,
      (readModel, options) => chosenItems(readModel, type, chosen, LARGE_BATCH_ITEMS_MAX, { ...options, ...within, ...source }),
      oldKeys,
    );
  const items = await find(choice, scope);
  const { variables = '{}' } = plan;
  if (type === 'ADD_VARIABLE')
    await read(request, context, (readModel, options) => unlessUnsealed(readModel, items, variables, { ...options, ...scope }));
  const { caller } = request;
  if (items.length > 0 || scope.visible === undefined || caller?.grant(operations.getProcessInstance).refusal !== undefined) return items;
  // Nothing may be changed. If the caller can read a matching item, report the missing permission rather than start an empty operation.
  const [seen] = await find({ ...choice, limit: 1 }, scopeOf(operations.getProcessInstance, caller));
  return accepted((seen && refusalOfScope(operations[name], caller, seen.tenantId, seen.processDefinitionId)) ?? items);
}

/** For a move between clusters: the query options that restrict the search to the source cluster. Throws if the move cannot begin. */
async function sourceOf(plan: BatchPlan, request: RestRequest, { gateway: { fleet, cluster } }: HistoryContext) {
  const clusters = fleet && accepted(await fleet.listClusters({ localOnly: false }, requesterOf(request)));
  return { partitions: accepted(sourcePartitions(plan, clusters, cluster.clusterId)), isPartial: false };
}

function headersOf({ positions }: WrittenBatch): Readonly<Record<string, string>> {
  return { [POSITION_HEADER]: positions.map(({ partitionId, position }) => `${partitionId}=${position}`).join(',') };
}

const created = object({ batchOperationKey: key, batchOperationType: enumValue(BATCH_OPERATION_TYPES) });

/** Describes one of Camunda's calls that act on the instances of a filter. */
function forInstances<Body extends { readonly filter: string }>(
  described: Described,
  type: BatchOperationType,
  body: Shape<Body>,
  planOf: (body: Body) => BatchPlan = () => ({}),
): Operation {
  return {
    ...described,
    method: 'POST',
    body: body.schema,
    answer: created.schema,
    run: async (request, bytes, context) => {
      const asked = readBody(withUniqueMembers(body), bytes);
      const choice = { instances: batchFilter<'processInstances'>(asked.filter, request, true) };
      return await begin({ type, plan: planOf(asked), choice }, described.id, request, context);
    },
  };
}

/** Begins an operation, and answers as Camunda's API does. */
async function begin(wanted: Wanted, operation: OperationName, request: RestRequest, context: HistoryContext): Promise<RestReply> {
  const items = await itemsOf(wanted, operation, request, context);
  const record = accepted(await startBatch(wanted, items, context.gateway, requesterOf(request)));
  return { headers: headersOf(record), body: writeJson({ batchOperationKey: record.batchOperationKey, batchOperationType: wanted.type }) };
}

const RESOLVE_ALL = 'resolveProcessInstanceIncidents';

const filter = { filter: document, operationReference };
const mappingInstructions = list(object({ sourceElementId: text, targetElementId: text }));

/** Cancels, suspends or resumes a batch operation, if the caller may change it. */
export async function changeBatch(
  wanted: Omit<BatchChange, 'find'>,
  name: OperationName,
  request: RestRequest,
  context: HistoryContext,
): Promise<WrittenBatch> {
  const scope = scopeOf(operations[name], request.caller);
  const find: BatchChange['find'] = (query) => ask(request, context, (readModel, options) => query(readModel, { ...options, ...scope }));
  return accepted(await context.gateway.repairs.changeBatch({ ...wanted, find }, requesterOf(request)));
}

/** Describes a call that cancels, suspends or resumes a batch operation. */
function change(described: Described, state: BatchControl): Operation {
  return {
    ...described,
    method: 'POST',
    run: async (request, _body, context): Promise<RestReply> => {
      const named = BigInt(request.path['batchOperationKey'] ?? 0);
      return { headers: headersOf(await changeBatch({ key: named, to: state }, described.id, request, context)) };
    },
  };
}

/** Camunda's calls. */
export const batchOperations: readonly Operation[] = [
  forInstances(
    {
      id: 'cancelProcessInstancesBatchOperation',
      path: '/process-instances/cancellation',
      summary: 'Cancels all running instances that match a filter.',
    },
    'CANCEL_PROCESS_INSTANCE',
    object(filter),
  ),
  forInstances(
    {
      id: 'suspendProcessInstancesBatchOperation',
      path: '/process-instances/suspension',
      summary: 'Suspends all active instances that match a filter.',
    },
    'SUSPEND_PROCESS_INSTANCE',
    object(filter),
  ),
  forInstances(
    {
      id: 'resumeProcessInstancesBatchOperation',
      path: '/process-instances/resumption',
      summary: 'Resumes all suspended instances that match a filter.',
    },
    'RESUME_PROCESS_INSTANCE',
    object(filter),
  ),
  forInstances(
    {
      id: 'resolveIncidentsBatchOperation',
      path: '/process-instances/incident-resolution',
      summary: 'Tries the failed steps of all instances that match a filter again.',
    },
    'RESOLVE_INCIDENT',
    object(filter),
  ),
  {
    id: RESOLVE_ALL,
    method: 'POST',
    path: '/process-instances/{processInstanceKey}/incident-resolution',
    summary: 'Tries the failed steps of an instance, and of all that it called, again.',
    answer: created.schema,
    run: async (request, _body, context) => {
      const named = BigInt(request.path['processInstanceKey'] ?? 0);
      const found = await changeableInstance(named, operations[RESOLVE_ALL], context.gateway, requesterOf(request));
      // The key's partition may be gone while the instance has moved elsewhere, so look it up in the history, following moves.
      const isAbsent = isProblem(found) && (found.code === status.NOT_FOUND || found.code === status.INVALID_ARGUMENT);
      if (isAbsent) await asker(request, context, 'followed').get('processInstances', String(named));
      else accepted(found);
      const processInstanceKey = String(named);
      return await begin(
        { type: 'RESOLVE_INCIDENT', plan: {}, choice: { instances: { processInstanceKey } } },
        RESOLVE_ALL,
        request,
        context,
      );
    },
  },
  forInstances(
    {
      id: 'deleteProcessInstancesBatchOperation',
      path: '/process-instances/deletion',
      summary: 'Deletes all finished instances that match a filter from the history.',
    },
    'DELETE_PROCESS_INSTANCE',
    object(filter),
  ),
  forInstances(
    {
      id: 'migrateProcessInstancesBatchOperation',
      path: '/process-instances/migration',
      summary: 'Migrates all running instances that match a filter to another process definition.',
    },
    'MIGRATE_PROCESS_INSTANCE',
    object({ ...filter, migrationPlan: object({ targetProcessDefinitionKey: key, mappingInstructions, ...migrationChecks }) }),
    ({ migrationPlan: plan }) => ({ ...plan, targetProcessDefinitionKey: String(plan.targetProcessDefinitionKey) }),
  ),
  forInstances(
    {
      id: 'modifyProcessInstancesBatchOperation',
      path: '/process-instances/modification',
      summary: 'Moves all running instances that match a filter from some elements to others.',
    },
    'MODIFY_PROCESS_INSTANCE',
    object({ ...filter, moveInstructions: mappingInstructions }),
    ({ moveInstructions }) => ({ moveInstructions }),
  ),
  change(
    {
      id: 'cancelBatchOperation',
      path: '/batch-operations/{batchOperationKey}/cancellation',
      summary: 'Cancels a batch operation.',
    },
    'CANCELED',
  ),
  change(
    { id: 'suspendBatchOperation', path: '/batch-operations/{batchOperationKey}/suspension', summary: 'Pauses a batch operation.' },
    'SUSPENDED',
  ),
  change(
    {
      id: 'resumeBatchOperation',
      path: '/batch-operations/{batchOperationKey}/resumption',
      summary: 'Resumes a paused batch operation.',
    },
    'ACTIVE',
  ),
  search({
    id: 'searchBatchOperations',
    path: '/batch-operations/search',
    summary: 'Searches batch operations.',
    collection: 'batchOperations',
    without: ['plan', 'processDefinitionId'],
  }),
  get({
    id: 'getBatchOperation',
    path: '/batch-operations/{batchOperationKey}',
    summary: 'Returns a batch operation and its progress.',
    collection: 'batchOperations',
    without: ['plan', 'processDefinitionId'],
  }),
  search({
    id: 'searchBatchOperationItems',
    path: '/batch-operation-items/search',
    summary: 'Searches the items of batch operations, and what became of them.',
    collection: 'batchOperationItems',
    without: ['itemIndex'],
  }),
];

const MOVE_MEMBERS = ['sourceClusterId', 'targetClusterId', 'allowsSignals', 'isDryRun', 'withMessages'] as const;

const ownBody = object({
  type: enumValue(BATCH_OPERATION_TYPES),
  instances: optional(document),
  incidents: optional(document),
  /** Selects exactly these incidents, in place of a filter. */
  incidentKeys: optional(list(key)),
  /** Most items; the first ones that match are taken. */
  limit: optional(integer),
  plan: optional(
    object({
      label: optional(text),
      rate: optional(integer),
      retries: optional(integer),
      targetProcessDefinitionKey: optional(key),
      mappingInstructions: optional(mappingInstructions),
      ...migrationChecks,
      moveInstructions: optional(mappingInstructions),
      variables: optional(anything),
      sourceClusterId: optional(integer),
      targetClusterId: optional(integer),
      allowsSignals: optional(flag),
      isDryRun: optional(flag),
      withMessages: optional(flag),
    }),
  ),
  isPreview: optional(flag),
  /** A preview also lists the keys of its items, unless they are too many. */
  withKeys: optional(flag),
});

/** Millrace's own call. Unlike Camunda's, it can also select incidents, set variables, and preview the number of items. */
export const ownBatchOperations: readonly Operation[] = [
  {
    id: 'createBatchOperation',
    method: 'POST',
    path: '/batch-operations',
    summary: 'Acts on all instances or incidents that match a filter. With isPreview, only counts them.',
    body: ownBody.schema,
    answer: { type: 'object' },
    run: async (request, bytes, context) => {
      const { record, ...found } = await createBatch(bytes, request, context);
      return { ...(record && { headers: headersOf(record) }), body: writeJson({ batchOperationKey: record?.batchOperationKey, ...found }) };
    },
  },
];

/** A preview lists its keys only up to this many items. With the keys, the caller can then act on exactly those items. */
const PREVIEW_KEYS_MAX = 5_000;

/** Begins the operation that a JSON body describes. A preview has no record. */
export async function createBatch(
  bytes: Uint8Array,
  request: RestRequest,
  context: HistoryContext,
): Promise<{ readonly total: number; readonly record?: WrittenBatch; readonly itemKeys?: readonly string[] }> {
  const { type, instances, incidents, incidentKeys, limit, plan = {}, isPreview, withKeys } = readBody(withUniqueMembers(ownBody), bytes);
  if ([instances, incidents, incidentKeys].filter((chosen) => chosen !== undefined).length !== 1)
    throw invalidRequest("use one of 'instances', 'incidents' and 'incidentKeys'");
  if (instances === undefined && type !== 'RESOLVE_INCIDENT')
    throw invalidRequest(`'incidents' and 'incidentKeys' are only for RESOLVE_INCIDENT, not for ${type}`);
  // A cancellation that ignored `isDryRun` or `sourceClusterId` would do harm.
  const stray = type === 'MOVE_PROCESS_INSTANCE' ? undefined : MOVE_MEMBERS.find((name) => (plan as BatchPlan)[name] !== undefined);
  if (stray !== undefined) throw invalidRequest(`'plan.${stray}' is only for MOVE_PROCESS_INSTANCE, not for ${type}`);
  if (limit !== undefined && limit < 0) throw invalidRequest(`'limit' is ${limit}: use a number from 0 on`);
  const { rate = 1 } = plan as BatchPlan;
  if (rate < 1) throw invalidRequest(`'plan.rate' is ${rate}: use at least 1 item per second, or leave it out`);
  const choice = {
    instances: instances === undefined ? undefined : batchFilter<'processInstances'>(instances, request),
    incidents: incidents === undefined ? undefined : batchFilter<'incidents'>(incidents, request),
    incidentKeys: incidentKeys?.map(String),
    limit,
  };
  const wanted = { type, choice, plan: JSON.parse(writeJson(plan)) as BatchPlan };
  const items = await itemsOf(wanted, 'createBatchOperation', request, context);
  const listsKeys = withKeys === true && items.length <= PREVIEW_KEYS_MAX;
  if (isPreview) return { total: items.length, ...(listsKeys && { itemKeys: Array.from(items, ({ itemKey }) => itemKey) }) };
  return { total: items.length, record: accepted(await startBatch(wanted, items, context.gateway, requesterOf(request))) };
}
