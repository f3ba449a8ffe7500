/** Makes a call in every cluster of ours. */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { ChannelMethod } from '../fleet/channel.ts';
import type { Caller } from '../service/authorization/caller.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';

/**
 * Resolves with the responses, ordered by cluster, or with the first refusal. Lost clusters are left out. `withoutHome`: a sentence
 * for a refusal after which other clusters have a change that the home may lack.
 */
export async function inEveryCluster<Response>(
  clusters: Clusters,
  ask: (cluster: ProxiedCluster) => Promise<Response | Refusal>,
  withoutHome?: string,
): Promise<readonly Response[] | Refusal> {
  const asked = clusters.all.filter(({ entry }) => !entry.isForeign && entry.state !== 'lost');
  if (asked.length === 0) return clusters.noneAvailable();
  const results: (Response | Refusal)[] = await Promise.all(asked.map(async (cluster) => cluster.unavailable ?? (await ask(cluster))));
  const failed = results.findIndex((result) => isProblem(result));
  const refusal = results[failed];
  if (!isProblem<Refusal>(refusal)) return results as Response[];
  const done = asked.filter((_cluster, index) => !isProblem(results[index])).map(({ id }) => id);
  if (done.length === 0) return refuse(refusal.code, refusal.problem, refusal.reason);
  const remark = withoutHome === undefined || done.some((id) => id === clusters.list?.homeId) ? '' : `. ${withoutHome}`;
  return refuse(
    refusal.code,
    `it has failed in cluster ${asked[failed]?.id}, and succeeded in cluster ${done.join(' and ')}: ${refusal.problem}${remark}`,
  );
}

/** The same for a method of the contract with one response. */
export function askEverywhere<Request, Response>(
  clusters: Clusters,
  method: ChannelMethod<Request, Response>,
  request: Request,
  caller: Caller | undefined,
): Promise<readonly Response[] | Refusal> {
  return inEveryCluster<Response>(clusters, ({ channel }) => channel.call(method, request, { caller }));
}
