/**
 * A cluster's end of two operator actions that a proxy passes on: writing its part of a batch operation, and reading the records of an
 * instance. It applies this cluster's access rules to the caller behind the proxy.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { BATCH_OPERATION_TYPES, keysToReserve, LARGE_BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import type { WriteBatchOperationRequest } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import { isObject } from '../../../downstream/read-model/queries/conditions.ts';
import { type BatchRecord, changeBatchState, isBatchControl, writeBatch } from '../batch-operations/batch-records.ts';
import { batchScope } from '../batch-operations/start-batch.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { InstanceRecords } from '../context/repairs.ts';
import { actorName } from '../context/repairs.ts';
import type { Requester } from '../context/submit.ts';
import { changeableInstance } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/**
 * Writes one step: the creation, items, or a change of state. Items are not checked against the rules again, because the proxy has found
 * them with a query to which the rules applied.
 */
export async function writeBatchStep(
  request: WriteBatchOperationRequest,
  context: GatewayContext,
  { caller }: Requester,
): Promise<BatchRecord | Refusal> {
  const { key, create, items, state } = request;
  const denied = caller?.grant(operations.createBatchOperation).refusal;
  if (denied !== undefined) return denied;
  const actor = actorName({ caller, actor: request.actor === '' ? undefined : request.actor });
  if (create !== undefined) {
    if (create.itemCount > LARGE_BATCH_ITEMS_MAX)
      return wrong(`this cluster takes at most ${LARGE_BATCH_ITEMS_MAX} items: choose fewer, and the others later`);
    const operationType = BATCH_OPERATION_TYPES.find((type) => type === create.type);
    if (operationType === undefined) return wrong(`this cluster knows no batch operation '${create.type}': upgrade it`);
    if (!isPlan(create.plan)) return wrong('the plan of the batch operation is not a JSON object');
    const scope = batchScope(operationType, operations.createBatchOperation, caller);
    if (isProblem(scope)) return scope;
    const head = { operationType, plan: create.plan, bpmnProcessId: create.processId, tenantId: create.tenantId, startedBy: actor ?? '' };
    return await writeBatch(context, 'CREATE', { ...head, reservedKeys: keysToReserve(create.itemCount) }, { actor });
  }
  if (!context.router.isDefinitionKey(key)) return wrong(`${key} is not the key of a batch operation of this cluster`);
  if (isBatchControl(state)) return await changeBatchState(context, key, state, request.endsStart ? undefined : actor);
  if (items.length === 0) return wrong('the request has no operation, no items and no state that can be set');
  const stray = items.find(({ place, itemKey }) => place < 0 || place >= LARGE_BATCH_ITEMS_MAX || isProblem(context.router.ofKey(itemKey)));
  if (stray !== undefined) return wrong(`item ${stray.itemKey} is not of this cluster, or its place is not below ${LARGE_BATCH_ITEMS_MAX}`);
  return await writeBatch(context, 'ADD_ITEMS', { items: items.map((item) => ({ ...item, error: '' })) }, { key });
}

export async function recordsForProxy(
  key: bigint,
  context: GatewayContext,
  requester: Requester,
  signal: AbortSignal,
): Promise<InstanceRecords | Refusal> {
  const instance =
    requester.caller?.grant(operations.instanceRecords).refusal ??
    (await changeableInstance(key, operations.getProcessInstance, context, requester));
  return isProblem<Refusal>(instance) ? instance : await context.repairs.recordsOf(instance, requester, signal);
}

function isPlan(json: string): boolean {
  try {
    return isObject(JSON.parse(json));
  } catch {
    return false;
  }
}

function wrong(problem: string): Refusal {
  return refuse(status.INVALID_ARGUMENT, problem);
}
