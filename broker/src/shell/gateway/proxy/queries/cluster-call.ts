/** Calls one cluster for a repair. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { CallFailure, ChannelMethod } from '../../fleet/channel.ts';
import type { Caller } from '../../service/authorization/caller.ts';
import { type Refusal, refuse } from '../../service/refusal.ts';
import type { ProxiedCluster } from '../clusters.ts';
import { missingNow, naming } from './coverage.ts';

/** Why a cluster cannot take part in a repair; undefined if it can. */
export function refusalOfCluster(cluster: ProxiedCluster): Refusal | undefined {
  const missing = missingNow(cluster);
  return missing && refuse(missing.cause === 'unavailable' ? status.UNAVAILABLE : status.FAILED_PRECONDITION, missing.reason);
}

/** A refusal names the cluster. */
export async function callCluster<Request, Response extends object>(
  cluster: ProxiedCluster | Refusal,
  method: ChannelMethod<Request, Response>,
  request: Request,
  caller: Caller | undefined,
): Promise<Response | Refusal> {
  if (isProblem<Refusal>(cluster)) return cluster;
  const refusal = refusalOfCluster(cluster);
  if (refusal !== undefined) return refusal;
  const result = await cluster.channel.call(method, request, { caller });
  return isProblem<CallFailure>(result) ? refuse(result.code, naming(cluster, result.problem), result.reason) : result;
}
