/** Enqueues jobs: one, or many at once. */
import {
  EnqueueJobRequest,
  EnqueueJobResponse,
  type EnqueueJobsRequest,
  type EnqueueJobsResponse,
  type EnqueueJobsResult,
} from '@millrace/proto/v1/jobs';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { commandCodec } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { countedItems, submitItems } from '../commands/create-instances.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { positionToken } from '../position-token.ts';
import type { Refusal } from '../refusal.ts';
import { clearHolder, isHeldElsewhere } from '../runs/run-commands.ts';
import { itemDetails } from '../status-details.ts';
import { type Requester, submitCommand } from '../submit.ts';
import { enqueueCommand, responseOf, textOf } from './enqueue-command.ts';
import { ensureJobDefinition, lacksJobDefinition } from './job-definitions.ts';

type Enqueue = CommandRpc<EnqueueJobRequest, EnqueueJobResponse>;

const codec = commandCodec(EnqueueJobRequest, EnqueueJobResponse);

export const enqueueOne: Enqueue = {
  name: 'EnqueueJob',
  operation: operations.enqueueJob,
  codec,
  textOf,
  prepare: enqueueCommand,
  respond: (record, partition, _context, _request, position) => responseOf(record, partition, [positionToken(partition, position)]),
};

/** One of many jobs. The response to the batch has the positions. */
export const enqueueItem: Enqueue = {
  name: 'EnqueueJobs',
  operation: operations.enqueueJobs,
  codec,
  textOf,
  prepare: enqueueCommand,
  respond: (record, partition) => responseOf(record, partition, []),
};

/** Enqueues a job, and deploys the definition of its type if that is missing. */
export async function enqueueJob(
  request: EnqueueJobRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<EnqueueJobResponse | Refusal> {
  const result = await submitCommand(enqueueOne, request, context, requester);
  if (isHeldElsewhere(result)) return marked(await afterHolder(result, request, context, requester));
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

/** Sends a job again that was refused with HELD_ELSEWHERE, once the run that has its id is out of the way. */
async function afterHolder(
  refusal: Refusal,
  request: EnqueueJobRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<EnqueueJobResponse | Refusal> {
  return (await clearHolder(refusal, request, context, requester)) ?? (await submitCommand(enqueueOne, request, context, requester));
}

/** A request id binds a job to one partition and cluster. With this reason, an SDK may draw another id, which leads elsewhere. */
function marked(result: EnqueueJobResponse | Refusal): EnqueueJobResponse | Refusal {
  // The SDKs then send the job again by itself.
  if (isHeldElsewhere(result)) return { ...result, code: status.UNAVAILABLE, reason: { name: 'NOT_WRITTEN' } };
  const isUnwritten = isProblem(result) && result.code === status.UNAVAILABLE && result.isUnwritten === true;
  return isUnwritten ? { ...result, reason: { name: 'NOT_WRITTEN' } } : result;
}

function resultOf(answer: EnqueueJobResponse | Refusal): EnqueueJobsResult {
  const result = marked(answer);
  return isProblem(result)
    ? { code: result.code, message: result.problem, ...itemDetails(result) }
    : { code: status.OK, message: '', run: result };
}
