/** Creates instances: one that is safe to repeat, or many at once. */

import {
  CreateProcessInstanceRequest,
  CreateProcessInstanceResponse,
  type CreateProcessInstancesRequest,
  type CreateProcessInstancesResponse,
  type CreateProcessInstancesResult,
} from '@millrace/proto/v1/commands';
import type { PositionToken } from '@millrace/proto/v1/position';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { processInstanceCreation } from '../../../../core/protocol/values/process-instance.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { turn } from '../../../platform/event-loop.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext, ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { CommandBatch } from '../dispatch/command-batch.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { callDigestOf } from '../requests/input-digest.ts';
import { positionToken } from '../requests/position-token.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';
import { isRepeat, requestIdRefusal } from '../requests/request-id.ts';
import { itemDetails } from '../requests/status-details.ts';
import { creationValue } from './creation-value.ts';

/** The name in the metrics of the call that creates many instances. */
export const CREATE_INSTANCES_NAME = 'v1.CreateProcessInstances';
/** The refusal while every partition is overloaded. */
export const ALL_FULL = refuse(status.RESOURCE_EXHAUSTED, 'every partition has too much work; retry later');
/** Most instances in one call. */
export const ITEMS_MAX = 1000;
/** Instances that are submitted before other work gets a turn. A full call would block for up to 60 ms until V8 has optimized the code. */
const ITEMS_PER_TURN = 250;

type Creation = CommandRpc<CreateProcessInstanceRequest, CreateProcessInstanceResponse>;

export const createInstance: Creation = {
  name: 'v1.CreateProcessInstance',
  operation: operations.createProcessInstance,
  codec: commandCodec(CreateProcessInstanceRequest, CreateProcessInstanceResponse, OF_DEFINITIONS),
  routingKeyOf,
  resultTimeoutOf: ({ awaitResult, requestTimeoutMs }) => (awaitResult ? requestTimeoutMs : undefined),
  prepare,
  respond: (record, partition, context, _request, position) => responseOf(record, partition, context, [positionToken(partition, position)]),
};

/** One of many instances. The response to the batch has the positions. */
export const createItem: Creation = {
  name: 'CreateProcessInstances',
  operation: operations.createProcessInstances,
  codec: commandCodec(CreateProcessInstanceRequest, CreateProcessInstanceResponse, OF_DEFINITIONS),
  routingKeyOf,
  prepare: (request, context) =>
    request.awaitResult
      ? refuse(status.INVALID_ARGUMENT, 'an item of a batch cannot await its result; create that instance by itself')
      : prepare(request, context),
  respond: (record, partition, context) => responseOf(record, partition, context, []),
};

/** The id decides the partition: only one instance with a business id may run, and a repeated request must meet the first one. */
function routingKeyOf({ instance, requestId }: CreateProcessInstanceRequest): string {
  return instance?.businessId || requestId;
}

function prepare(
  { instance, requestId, awaitResult, fetchVariables }: CreateProcessInstanceRequest,
  context: GatewayContext,
): AnyCommand | Refusal {
  if (instance === undefined) return refuse(status.INVALID_ARGUMENT, 'the field "instance" is missing');
  const tooLong = requestIdRefusal(requestId);
  if (tooLong !== undefined) return tooLong;
  const creation = creationValue(instance, context, 'CreateProcessInstance');
  if (isProblem(creation)) return creation;
  const operation = operationReferenceOf(instance.operationReference);
  if (isProblem(operation)) return operation;
  const value = processInstanceCreation.codec.copy(creation);
  value.requestId = requestId;
  value.inputDigest = callDigestOf(requestId, value.bpmnProcessId || String(value.processDefinitionKey), value.variables);
  value.fetchVariables = fetchVariables;
  const intent = awaitResult ? 'CREATE_WITH_AWAITING_RESULT' : 'CREATE';
  return { valueType: 'PROCESS_INSTANCE_CREATION', intent, key: -1, value, ...operation };
}

function responseOf(
  record: AnyRecord,
  partition: Partition,
  { router }: GatewayContext,
  positions: PositionToken[],
): CreateProcessInstanceResponse | Refusal {
  if (record.valueType !== 'PROCESS_INSTANCE_CREATION' && record.valueType !== 'PROCESS_INSTANCE_RESULT')
    return refuse(status.INTERNAL, `internal error: the command was answered with a record of ${record.valueType}`);
  const { value } = record;
  return {
    processDefinitionKey: router.definitionKey(value.processDefinitionKey),
    bpmnProcessId: value.bpmnProcessId,
    version: value.version,
    processInstanceKey: wireKey(partition.number, value.processInstanceKey),
    tenantId: value.tenantId,
    variables: record.valueType === 'PROCESS_INSTANCE_RESULT' ? value.variables : '',
    repeated: isRepeat(record),
    positions,
  };
}

/** Creates many instances. Each of them can fail on its own. */
export function createInstances(
  { items }: CreateProcessInstancesRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<CreateProcessInstancesResponse | Refusal> {
  return countedItems(CREATE_INSTANCES_NAME, items.length, context, async () => {
    const { results, positions } = await submitItems(createItem, items, context, requester);
    return { results: results.map(resultOf), positions };
  });
}

/** Runs a call with so many items, unless they are none or too many, and counts it in the metrics under `name`. */
export async function countedItems<Response>(
  name: string,
  count: number,
  { metrics, clock }: ServiceContext,
  run: () => Promise<Response>,
): Promise<Response | Refusal> {
  if (count === 0 || count > ITEMS_MAX) {
    metrics.method(name).ended(status.INVALID_ARGUMENT, 0);
    return refuse(status.INVALID_ARGUMENT, `${count} items: send 1 to ${ITEMS_MAX}`);
  }
  const startedMs = clock.monotonicMs();
  const response = await run();
  metrics.method(name).ended(status.OK, clock.monotonicMs() - startedMs);
  return response;
}

/** Submits commands that begin instances as one batch. */
export function submitItems<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  items: readonly Request[],
  context: ServiceContext,
  requester: Requester,
): Promise<{ readonly results: readonly (Response | Refusal)[]; readonly positions: PositionToken[] }> {
  return new Promise((resolve, reject) => {
    const batch = new CommandBatch<Response>(items.length, context, requester, (results, positions) => resolve({ results, positions }));
    addItems(batch, rpc, items, context).catch(reject);
  });
}

async function addItems<Request, Response>(
  batch: CommandBatch<Response>,
  rpc: CommandRpc<Request, Response>,
  items: readonly Request[],
  context: ServiceContext,
): Promise<void> {
  let added = 0;
  for (const item of items) {
    // When all partitions are full, the rest is refused at once. Yielding for each such call would delay the partitions' own turns.
    if (context.isFull()) break;
    if (added > 0 && added % ITEMS_PER_TURN === 0) await turn();
    batch.add(rpc, item);
    added++;
  }
  for (; added < items.length; added++) batch.addRefused(ALL_FULL);
}

function resultOf(result: CreateProcessInstanceResponse | Refusal): CreateProcessInstancesResult {
  return isProblem(result)
    ? { code: result.code, message: result.problem, ...itemDetails(result) }
    : { code: status.OK, message: '', instance: result };
}
