/** Lists the objects of the codec that any cluster of a fleet needs. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { RepairsService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import { firstObjectIds, STATE_SEARCH_MS_MAX } from '../../../partition/replica/state/referenced-objects.ts';
import { type Refusal, refuse } from '../../service/refusal.ts';
import type { Requester } from '../../service/submit.ts';
import type { Clusters } from '../clusters.ts';
import { missingNow, naming } from './coverage.ts';

/** Returns the lowest ids above `after`. A cluster that is down, lost or foreign may need any object, so it causes a refusal. */
export async function objectsOfFleet(after: string, clusters: Clusters, { caller }: Requester): Promise<readonly string[] | Refusal> {
  if (clusters.all.length === 0) return clusters.noneAvailable();
  let ids: readonly string[] = [];
  for (const cluster of clusters.all) {
    const missing = missingNow(cluster);
    if (missing !== undefined) return refuse(status.FAILED_PRECONDITION, missing.reason);
    const more = await cluster.channel.call(RepairsService.findReferencedObjects, { after }, { caller, timeoutMs: STATE_SEARCH_MS_MAX });
    if (isProblem<Refusal>(more)) return refuse(more.code, naming(cluster, more.problem));
    ids = firstObjectIds([...ids, ...more.ids]);
  }
  return ids;
}
