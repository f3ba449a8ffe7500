/**
 * Decides which clusters a proxy's query of the history needs, and which cannot be asked: those that are down, declared lost, or foreign
 * (they speak only Zeebe's protocol).
 */
import { CLUSTERS_MAX } from '../../../../core/protocol/fleet-list.ts';
import { PARTITIONS_PER_CLUSTER, partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { collections } from '../../../downstream/read-model/collections.ts';
import { DEFINITION_KEYS } from '../../../downstream/read-model/queries/columns.ts';
import { isObject } from '../../../downstream/read-model/queries/conditions.ts';
import type { Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import type { MissingCluster } from '../../../downstream/read-model/queries.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';

/** Keys that may be of another cluster than the item that has them. */
const SHARED_KEYS: ReadonlySet<string> = new Set([
  ...DEFINITION_KEYS,
  'batchOperationKey',
  'batchOperationId',
  'messageKey',
  'movedToKey',
  'movedFromKey',
]);

export function clusterOfPartition(number: number): number {
  return Math.floor(number / PARTITIONS_PER_CLUSTER);
}

/** Returns the id of the cluster that has issued a key. Some ids have a text behind the key. Undefined: it is no key. */
export function clusterOfKey(key: unknown): number | undefined {
  const digits = typeof key === 'string' || typeof key === 'number' ? /^\d{1,19}/.exec(String(key))?.[0] : undefined;
  return digits === undefined ? undefined : clusterOfPartition(partitionOfKey(BigInt(digits)));
}

/** Returns the only cluster that can have an answer, so that no other is needed. Undefined: any can. */
export function onlyClusterOf(query: Query): number | undefined {
  if (query.kind === 'get') return clusterOfKey(query.key);
  if (query.kind === 'statistics') return 'processInstanceKey' in query.about ? clusterOfKey(query.about.processInstanceKey) : undefined;
  if (query.kind !== 'search' || !isObject(query.search.filter)) return undefined;
  const fields: Readonly<Record<string, { readonly kind: string }>> = collections[query.collection];
  for (const [name, condition] of Object.entries(query.search.filter)) {
    if (!Object.hasOwn(fields, name) || fields[name]?.kind !== 'key' || SHARED_KEYS.has(name)) continue;
    const { $eq, $in }: Readonly<Record<string, unknown>> = isObject(condition) ? condition : { $eq: condition };
    const [only, ...others] = new Set((Array.isArray($in) && $in.length > 0 ? $in : [$eq]).map(clusterOfKey));
    if (only !== undefined && others.length === 0) return only;
  }
  return undefined;
}

/**
 * Fetches the newest list if it lacks one of these clusters. Resolves with a refusal if one is still missing, but a silent cluster may have
 * a newer list.
 */
export async function lookUpAll(clusters: Clusters, ids: readonly number[]): Promise<Refusal | undefined> {
  const unknown = [...new Set(ids)].filter((id) => id >= 0 && id < CLUSTERS_MAX && !clusters.all.some((cluster) => cluster.id === id));
  const found = await Promise.all(unknown.map((id) => clusters.lookUp(() => clusters.ofId(id))));
  return found.find((one): one is Refusal => isProblem<Refusal>(one) && one.code === status.UNAVAILABLE);
}

/** Says why a cluster is not asked at all; undefined if it is. */
export function uncovered({ id, entry }: ProxiedCluster): MissingCluster | undefined {
  const addresses = entry.addresses.join(', ');
  if (entry.isForeign)
    return { clusterId: id, cause: 'foreign', reason: `cluster ${id} is foreign, so queries do not cover it: ask it at ${addresses}` };
  if (entry.state !== 'lost') return undefined;
  return { clusterId: id, cause: 'lost', reason: `cluster ${id} is declared lost: if it is back, run 'millrace clusters activate ${id}'` };
}

/** Says why a cluster cannot be asked at present; undefined if it can. */
export function missingNow(cluster: ProxiedCluster): MissingCluster | undefined {
  const { id: clusterId, unavailable } = cluster;
  return uncovered(cluster) ?? (unavailable && { clusterId, cause: 'unavailable', reason: unavailable.problem });
}

/** Puts the id of a cluster before a problem that does not begin with it. */
export function naming({ id }: Pick<ProxiedCluster, 'id'>, problem: string): string {
  return problem.startsWith(`cluster ${id} `) ? problem : `cluster ${id}: ${problem}`;
}
