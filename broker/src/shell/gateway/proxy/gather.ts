/** Asks several clusters, and names those that give no answer. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { ChannelMethod } from '../fleet/channel.ts';
import type { Refusal } from '../service/refusal.ts';
import type { Requester } from '../service/submit.ts';
import type { ProxiedCluster } from './clusters.ts';
import { missingNow, naming } from './queries/coverage.ts';

interface Gathered<Response> {
  readonly answers: readonly { readonly cluster: string; readonly answer: Response }[];
  readonly gaps: string[];
  /** Of the clusters that were asked, and have failed. */
  readonly failures: readonly Refusal[];
}

export function isDenial({ code }: Refusal): boolean {
  return code === status.PERMISSION_DENIED || code === status.UNAUTHENTICATED;
}

export async function gather<Request, Response extends { readonly gaps: readonly string[] }>(
  asked: readonly ProxiedCluster[],
  method: ChannelMethod<Request, Response>,
  request: Request,
  { caller }: Requester,
): Promise<Gathered<Response>> {
  const answers: { readonly cluster: string; readonly answer: Response }[] = [];
  const gaps: string[] = [];
  const failures: Refusal[] = [];
  const asking = asked.map(async (cluster) => {
    const missing = missingNow(cluster);
    if (missing !== undefined) return void gaps.push(missing.reason);
    const answer: Response | Refusal = await cluster.channel.call(method, request, { caller });
    if (isProblem<Refusal>(answer)) {
      const problem = naming(cluster, answer.problem);
      failures.push({ code: answer.code, problem });
      gaps.push(problem);
    } else {
      answers.push({ cluster: `cluster ${cluster.id}`, answer });
      gaps.push(...answer.gaps.map((gap) => naming(cluster, gap)));
    }
  });
  await Promise.all(asking);
  answers.sort((one, other) => (one.cluster < other.cluster ? -1 : 1));
  return { answers, gaps: gaps.sort(), failures };
}
