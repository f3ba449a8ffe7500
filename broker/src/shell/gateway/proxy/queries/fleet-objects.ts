/** Lists the externally stored payloads (objects) that any cluster of a fleet still refers to, so that a cleanup keeps them. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { RepairsService } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import { firstObjectIds, OBJECT_IDS_MAX, STATE_SEARCH_MS_MAX } from '../../../partition/replica/state/referenced-objects.ts';
import type { ObjectPage, ObjectSearch } from '../../service/context/repairs.ts';
import type { Requester } from '../../service/context/submit.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import type { Clusters } from '../clusters.ts';
import { missingNow, naming } from './coverage.ts';

/** Returns one page. A cluster that is down, lost or foreign may need any object, so it causes a refusal. */
export async function objectsOfFleet(search: ObjectSearch, clusters: Clusters, { caller }: Requester): Promise<ObjectPage | Refusal> {
  if (clusters.all.length === 0) return clusters.noneAvailable();
  const pages: ObjectPage[] = [];
  for (const cluster of clusters.all) {
    const missing = missingNow(cluster);
    if (missing !== undefined) return refuse(status.FAILED_PRECONDITION, missing.reason);
    const more = await cluster.channel.call(RepairsService.findReferencedObjects, search, { caller, timeoutMs: STATE_SEARCH_MS_MAX });
    if (isProblem<Refusal>(more)) return refuse(more.code, naming(cluster, more.problem));
    pages.push(more);
  }
  // The merged page ends where the first incomplete page ends. Otherwise the next page would skip ids of that cluster.
  const [end] = pages.flatMap((page) => (page.hasMore ? page.ids.slice(-1) : [])).sort();
  const ids = firstObjectIds(pages.flatMap((page) => page.ids).filter((id) => end === undefined || id <= end));
  return {
    ids,
    hasMore: end !== undefined || ids.length === OBJECT_IDS_MAX,
    recordedMs: BigInt(Math.min(...pages.map(({ recordedMs }) => Number(recordedMs)))),
    identities: [clusters.list?.fleetId ?? [], ...pages.map(({ identities }) => identities)].flat(),
  };
}
