/** Calls one cluster, or several at once. A refusal names its cluster. */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { CallFailure, ChannelMethod } from '../fleet/channel.ts';
import type { Caller } from '../service/authorization/caller.ts';
import type { QueryRpc } from '../service/context/query-rpc.ts';
import type { Requester } from '../service/context/submit.ts';
import { merged } from '../service/dispatch/query-rpc.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { answersOf, gapsOf, type Replies, scatter } from '../service/routing/scatter.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';
import { missingNow, naming } from './queries/coverage.ts';

/** Why a cluster cannot be asked; undefined if it can. */
export function refusalOfCluster(cluster: ProxiedCluster): Refusal | undefined {
  const missing = missingNow(cluster);
  return missing && refuse(missing.cause === 'unavailable' ? status.UNAVAILABLE : status.FAILED_PRECONDITION, missing.reason);
}

export async function callCluster<Request, Response>(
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

export function callClusters<Request, Response>(
  clusters: readonly ProxiedCluster[],
  method: ChannelMethod<Request, Response>,
  request: Request,
  caller: Caller | undefined,
): Promise<Replies<ProxiedCluster, Response>> {
  return scatter<ProxiedCluster, Response>(clusters, (cluster) => callCluster(cluster, method, request, caller), refusalOfCluster);
}

/** Runs a query at a proxy: asks all clusters and merges their answers. */
export async function queryFleet<Request, Response extends object>(
  { operation, method, ...rpc }: QueryRpc<Request, Response>,
  request: Request,
  clusters: Clusters,
  requester: Requester,
): Promise<Response | Refusal> {
  const refusal = rpc.check?.(request, requester);
  if (refusal !== undefined) return refusal;
  const targets = clusters.all.filter(({ entry }) => operation.namesForeign || !entry.isForeign);
  const replies = await callClusters(targets, method, request, requester.caller);
  return merged(operation, replies, 'clusters', gapsOf(replies, naming)) ?? clusters.noneAvailable();
}

/**
 * Makes a change in every cluster of ours that is not lost. Resolves with the responses, or with the first refusal. `remarks`: what to add
 * to the refusal if only some clusters have made the change, depending on whether the home (the cluster that takes deployments) is among
 * them.
 */
export async function changeEveryCluster<Response>(
  clusters: Clusters,
  change: (cluster: ProxiedCluster) => Promise<Response | Refusal>,
  remarks?: { readonly withHome: string; readonly withoutHome: string },
): Promise<readonly Response[] | Refusal> {
  const targets = clusters.all.filter(({ entry }) => !entry.isForeign && entry.state !== 'lost');
  if (targets.length === 0) return clusters.noneAvailable();
  const replies = await scatter<ProxiedCluster, Response>(targets, change, ({ unavailable }) => unavailable);
  const [failed] = replies.failures;
  if (failed === undefined) return answersOf(replies);
  const { code, problem, reason } = failed.failure;
  const done = replies.answers.map(({ target }) => target.id);
  if (done.length === 0) return refuse(code, problem, reason);
  const remark =
    remarks === undefined ? '' : `. ${done.some((id) => id === clusters.list?.homeId) ? remarks.withHome : remarks.withoutHome}`;
  return refuse(code, `it has failed in cluster ${failed.target.id}, and succeeded in cluster ${done.join(' and ')}: ${problem}${remark}`);
}
