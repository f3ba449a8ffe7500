/** Enqueues jobs: one, or many at once. */
import {
  EnqueueJobRequest,
  EnqueueJobResponse,
  type EnqueueJobsRequest,
  type EnqueueJobsResponse,
  type EnqueueJobsResult,
  type JobOptions as WireOptions,
} from '@millrace/proto/v1/jobs';
import type { PositionToken } from '@millrace/proto/v1/position';
import { BUSINESS_ID_MAX } from '../../../../core/engine/lifecycle/start.ts';
import { jobProcessId, jobTypeProblem } from '../../../../core/protocol/job-definition.ts';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { type JobOptions, jobOptions, jobOptionsProblem } from '../../../../core/protocol/values/job-options.ts';
import { processInstanceCreation } from '../../../../core/protocol/values/process-instance.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { commandCodec } from '../command-codec.ts';
import { type CommandRpc, expectRecord } from '../command-rpc.ts';
import { countedItems, submitItems } from '../commands/create-instances.ts';
import { requestIdRefusal } from '../commands/request-id.ts';
import type { GatewayContext, ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { positionToken } from '../position-token.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { checkedTenant, checkedVariables, durationMs } from '../request-fields.ts';
import { itemDetails } from '../status-details.ts';
import { type Requester, submitCommand } from '../submit.ts';
import { ensureJobDefinition, lacksJobDefinition } from './job-definitions.ts';

type Enqueue = CommandRpc<EnqueueJobRequest, EnqueueJobResponse>;

/** Most jobs that share a request id. They all go to one partition. */
const PARTS_MAX = 100;

const codec = commandCodec(EnqueueJobRequest, EnqueueJobResponse);
const textOf = ({ id, requestId }: EnqueueJobRequest): string => id || requestId;

export const enqueueOne: Enqueue = {
  name: 'EnqueueJob',
  operation: operations.enqueueJob,
  codec,
  textOf,
  prepare,
  respond: (record, partition, _context, _request, position) => responseOf(record, partition, [positionToken(partition, position)]),
};

/** One of many jobs. The response to the batch has the positions. */
export const enqueueItem: Enqueue = {
  name: 'EnqueueJobs',
  operation: operations.enqueueJobs,
  codec,
  textOf,
  prepare,
  respond: (record, partition) => responseOf(record, partition, []),
};

/** Enqueues a job, and deploys the definition of its type if that is missing. */
export async function enqueueJob(
  request: EnqueueJobRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<EnqueueJobResponse | Refusal> {
  const result = await submitCommand(enqueueOne, request, context, requester);
  if (!lacksJobDefinition(result)) return marked(result);
  return (
    (await ensureJobDefinition(context, request.type, request.tenantId)) ??
    marked(await submitCommand(enqueueOne, request, context, requester))
  );
}

/** Enqueues many jobs. Each of them can fail on its own. */
export function enqueueJobs(
  { items }: EnqueueJobsRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<EnqueueJobsResponse | Refusal> {
  return countedItems(enqueueItem.name, items.length, context, async () => {
    const first = await submitItems(enqueueItem, items, context, requester);
    if (!first.results.some(lacksJobDefinition)) return { results: first.results.map(resultOf), positions: first.positions };
    const results = [...first.results];
    const lacking = items.flatMap((item, index) => (lacksJobDefinition(results[index]) ? [{ item, index }] : []));
    const refusals = await Promise.all(lacking.map(({ item }) => ensureJobDefinition(context, item.type, item.tenantId)));
    const ready = lacking.filter((_, at) => refusals[at] === undefined);
    const again = ready.map(({ item }) => item);
    const second = await submitItems(enqueueItem, again, context, requester);
    for (const [at, { index }] of lacking.entries()) if (refusals[at] !== undefined) results[index] = refusals[at];
    for (const [at, { index }] of ready.entries()) results[index] = second.results[at] as EnqueueJobResponse | Refusal;
    const positions = new Map([...first.positions, ...second.positions].map((token) => [token.partitionId, token]));
    return { results: results.map(resultOf), positions: [...positions.values()] };
  });
}

/** Completes the options with their defaults. `jobOptionsProblem` checks them. */
export function jobOptionsOf(options: WireOptions | undefined): JobOptions {
  const { initial } = jobOptions;
  if (options === undefined) return initial;
  const { attempts = initial.attempts, priority } = options;
  const [from, to] = [options.backoffFromMs, options.backoffToMs].map((ms) => (ms === undefined ? undefined : durationMs(ms)));
  const backoffFromMs = from ?? Math.min(initial.backoffFromMs, to ?? initial.backoffFromMs);
  return jobOptions.complete({ attempts, priority, backoffFromMs, backoffToMs: to ?? Math.max(initial.backoffToMs, backoffFromMs) });
}

function prepare(request: EnqueueJobRequest, context: GatewayContext): AnyCommand | Refusal {
  const { type, id, requestPart } = request;
  const typeProblem = jobTypeProblem(type);
  if (typeProblem !== undefined) return refuse(status.INVALID_ARGUMENT, typeProblem);
  // Jobs with an id go to many partitions, so each has a row of its own.
  const requestId = id === '' || request.requestId === '' ? request.requestId : `${request.requestId}\n${requestPart}`;
  const bpmnProcessId = jobProcessId(type);
  const enqueued = optionsOf(request, bpmnProcessId);
  const problem = jobOptionsProblem(enqueued) ?? idProblem(request);
  if (problem !== undefined) return refuse(status.INVALID_ARGUMENT, problem);
  const variables = requestIdRefusal(request.requestId) ?? checkedVariables(request.variables);
  if (isProblem(variables)) return variables;
  const tenantId = checkedTenant('EnqueueJob', request.tenantId, context);
  if (isProblem(tenantId)) return tenantId;
  const value = processInstanceCreation.codec.complete({ bpmnProcessId, variables, tenantId, businessId: id, requestId, enqueued });
  return { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'ENQUEUE', key: -1, value };
}

function optionsOf(request: EnqueueJobRequest, processId: string): JobOptions {
  const { id, delayMs, debounceMs, keepIdMs } = request;
  const all = jobOptions.copy(jobOptionsOf(request.options));
  if (delayMs !== 0n) all.delayMs = durationMs(delayMs);
  if (debounceMs !== 0n) all.debounceMs = durationMs(debounceMs);
  if (keepIdMs !== undefined) all.keepIdMs = durationMs(keepIdMs);
  if (id !== '') all.idScope = processId;
  else if (request.requestId !== '') all.requestPart = request.requestPart + 1;
  return all;
}

function idProblem({ id, debounceMs, requestPart }: EnqueueJobRequest): string | undefined {
  if (requestPart < 0 || requestPart >= PARTS_MAX) return `Expected a request part from 0 to ${PARTS_MAX - 1}, but it is ${requestPart}`;
  if (id.length > BUSINESS_ID_MAX) return `Expected an id of at most ${BUSINESS_ID_MAX} characters, but it has ${id.length}`;
  return id === '' && debounceMs > 0n ? 'Expected an id that says which calls the debounce joins, but there is none' : undefined;
}

function responseOf(record: AnyRecord, partition: Partition, positions: PositionToken[]): EnqueueJobResponse | Refusal {
  const creation = expectRecord(record, 'PROCESS_INSTANCE_CREATION');
  if (isProblem(creation)) return creation;
  const { intent, value } = creation;
  const repeated = intent === 'JOINED';
  return {
    processInstanceKey: value.enqueued.runKey >= 0n ? value.enqueued.runKey : wireKey(partition.number, value.processInstanceKey),
    repeated,
    positions,
  };
}

/** A request id binds a job to one partition and cluster. With this reason, an SDK may draw another id, which leads elsewhere. */
function marked(result: EnqueueJobResponse | Refusal): EnqueueJobResponse | Refusal {
  const isUnwritten = isProblem(result) && result.code === status.UNAVAILABLE && result.isUnwritten === true;
  return isUnwritten ? { ...result, reason: { name: 'NOT_WRITTEN' } } : result;
}

function resultOf(answer: EnqueueJobResponse | Refusal): EnqueueJobsResult {
  const result = marked(answer);
  return isProblem(result)
    ? { code: result.code, message: result.problem, ...itemDetails(result) }
    : { code: status.OK, message: '', run: result };
}
