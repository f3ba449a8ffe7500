/** Runs the commands of a proxy in a *foreign* cluster, one that speaks only Zeebe's gRPC protocol, as far as that protocol has them. */
import { GatewayService, type UpdateJobTimeoutRequest } from '@millrace/proto/gateway';
import type * as v1 from '@millrace/proto/v1/commands';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Clock } from '../../../platform/clock.ts';
import { CALL_TIMEOUT_MS, type ChannelMethod } from '../../fleet/channel.ts';
import type { Caller } from '../../service/authorization/caller.ts';
import type { OfJob } from '../../service/commands/job-command.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import type { Operation } from '../../service/operations/operations.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import { durationMs } from '../../service/requests/request-fields.ts';
import type { ForeignGateway } from './foreign-gateway.ts';
import type { ForeignLeases } from './foreign-leases.ts';

export interface CommandParts {
  readonly gateway: ForeignGateway;
  readonly leases: ForeignLeases;
  readonly clock: Pick<Clock, 'nowMs'>;
}

type Result = object | Refusal;
type Adapter = (request: never, parts: CommandParts, timeoutMs: number) => Promise<Result>;

/** The methods of Zeebe's service by their names, which are also those of their commands. */
const methods = new Map(
  Object.values(GatewayService).map((method) => [method.path.split('/').at(-1), method as unknown as ChannelMethod<object, object>]),
);

/** Commands that have another form in Zeebe's protocol, by their names. */
const adapters = new Map<string, Adapter>([
  ['UpdateJobTimeout', (job: UpdateJobTimeoutRequest, { leases }) => leases.update(job)],
  // Giving a job back by failing it needs its retries, which are not known here. So its lease is cut to 1 ms instead.
  ['GiveBackJob', (job: OfJob, { leases }) => leases.update({ ...job, timeout: 1n })],
  ['ExtendLease', extendLease],
  ['v1.UpdateJob', updateJob],
  ['v1.CreateProcessInstance', createInstance],
  ['CreateProcessInstances', createItem],
]);

/** A foreign cluster cannot tell the proxy the process or the tenant of a key, so rules that name some cannot be applied. */
export function refusalOfCaller(caller: Caller | undefined, operation: Operation, clusterId: number): Refusal | undefined {
  const grant = caller?.grant(operation);
  if (grant?.limits === undefined || grant.refusal !== undefined) return grant?.refusal;
  const cause = `${caller?.name} may use ${operation.name} only for some tenants or processes, and the foreign cluster ${clusterId} cannot check that`;
  return refuse(status.PERMISSION_DENIED, `${cause}: give them a rule without such limits`);
}

/** Never rejects. */
export async function runCommand<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  caller: Caller | undefined,
  parts: CommandParts,
): Promise<Response | Refusal> {
  const denied = refusalOfCaller(caller, rpc.permissionOf?.(request) ?? rpc.operation, parts.gateway.id);
  if (denied !== undefined) return { ...denied, isUnwritten: true };
  const resultTimeout = rpc.resultTimeoutOf?.(request) ?? 0n;
  const timeoutMs = resultTimeout > 0n ? durationMs(resultTimeout) : CALL_TIMEOUT_MS;
  const adapter = adapters.get(rpc.name);
  if (adapter !== undefined) return (await adapter(request as never, parts, timeoutMs)) as Response | Refusal;
  const method = methods.get(rpc.name);
  if (method === undefined) return lacks(rpc.operation.name, parts);
  return (await parts.gateway.call(method, request as object, timeoutMs)) as Response | Refusal;
}

function lacks(what: string, { gateway }: CommandParts): Refusal {
  const cause = `cluster ${gateway.id} is foreign, and Zeebe's gRPC protocol has no ${what}`;
  return { ...refuse(status.UNIMPLEMENTED, `${cause}: call that cluster at its own address, with its own keys`), isUnwritten: true };
}

async function extendLease(job: OfJob & { readonly timeout: bigint }, { leases, clock }: CommandParts): Promise<Result> {
  if (job.timeout < 1n) return refuse(status.INVALID_ARGUMENT, `a lease of ${job.timeout} ms is too short: ask for 1 ms or more`);
  const deadlineMs = BigInt(clock.nowMs() + durationMs(job.timeout));
  const result = await leases.update(job);
  return isProblem(result) ? result : { deadlineMs };
}

async function updateJob(request: v1.UpdateJobRequest, parts: CommandParts): Promise<v1.UpdateJobResponse | Refusal> {
  const { jobKey, retries, leaseMs, operationReference, jobLeaseToken, ...others } = request;
  const job = { jobKey, operationReference, jobLeaseToken };
  const other = Object.entries(others).find(([, value]) => value !== undefined && value !== false);
  if (other !== undefined) return lacks(`${other[0]} for a job`, parts);
  if (retries === undefined && leaseMs === undefined)
    return refuse(status.INVALID_ARGUMENT, 'the update is empty: set the retries or the lease');
  const first = retries === undefined ? {} : await parts.gateway.call(GatewayService.updateJobRetries, { ...job, retries });
  const last = leaseMs === undefined || isProblem(first) ? first : await parts.leases.update({ ...job, timeout: leaseMs });
  return isProblem<Refusal>(last) ? last : { positions: [] };
}

async function createInstance(
  { instance, awaitResult, requestTimeoutMs: requestTimeout, fetchVariables }: v1.CreateProcessInstanceRequest,
  { gateway }: CommandParts,
  timeoutMs: number,
): Promise<v1.CreateProcessInstanceResponse | Refusal> {
  if (instance === undefined) return refuse(status.INVALID_ARGUMENT, 'the field "instance" is missing');
  const created = awaitResult
    ? await gateway.call(GatewayService.createProcessInstanceWithResult, { request: instance, requestTimeout, fetchVariables }, timeoutMs)
    : await gateway.call(GatewayService.createProcessInstance, instance, timeoutMs);
  return isProblem(created) ? created : { variables: '', ...created, repeated: false, positions: [] };
}

function createItem(request: v1.CreateProcessInstanceRequest, parts: CommandParts, timeoutMs: number): Promise<Result> {
  if (!request.awaitResult) return createInstance(request, parts, timeoutMs);
  return Promise.resolve(refuse(status.INVALID_ARGUMENT, 'an item of a batch cannot await its result; create that instance by itself'));
}
