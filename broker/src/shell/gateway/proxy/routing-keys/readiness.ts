/**
 * Judges from the reports of the clusters whether one of them is ready for a message or a create with an id: it must have all deployments,
 * and for a message also the message subscriptions of the other clusters.
 */
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import type { Subject } from './subject.ts';

/** A lack of subscriptions that is younger than this may be a mere pause. Milliseconds. */
const BRIEF_LACK_MS = 1_500;

/** Whether the report of a cluster counts. That of a silent or lost cluster is out of date, and it could not send what is lacking. */
function isWitness({ health, entry }: ProxiedCluster): boolean {
  return health === 'up' && entry.state !== 'lost';
}

export function lacksDeployments({ all }: Pick<Clusters, 'all'>, { report }: ProxiedCluster): boolean {
  return report !== undefined && all.some((other) => isWitness(other) && (other.report?.revision ?? 0n) > report.revision);
}

/** Says what a cluster lacks for a command; undefined if nothing. */
export function lackOf(clusters: Pick<Clusters, 'all'>, cluster: ProxiedCluster, { kind }: Subject): string | undefined {
  if (lacksDeployments(clusters, cluster)) return 'has not received all deployments yet';
  return kind === 'creation' ? undefined : subscriptionLackOf(clusters, cluster);
}

/** Says which subscriptions a cluster lacks, or undefined. It then gets no message, which could expire before its subscription arrives. */
export function subscriptionLackOf(clusters: Pick<Clusters, 'all'>, cluster: ProxiedCluster): string | undefined {
  const sender = clusters.all.find((other) => isWitness(other) && other.report?.uninformedClusters.includes(cluster.id) === true);
  if (sender?.id === cluster.id)
    return 'was restored or promoted, and has not received the message subscriptions of all other clusters yet';
  return sender && `has not received all message subscriptions of cluster ${sender.id} yet`;
}

/**
 * Whether a cluster has only just begun to lack subscriptions. Its messages then wait for it, because another cluster could not keep their
 * order.
 */
export function lacksBriefly({ all }: Pick<Clusters, 'all'>, clusterId: number): boolean {
  const ages = all.filter(isWitness).flatMap((other) => other.uninformedMs?.(clusterId) ?? []);
  return ages.length > 0 && Math.max(...ages) < BRIEF_LACK_MS;
}

/** Says why a message that met no subscription in a cluster may have one that waits for it; undefined if it has none. */
export function doubtOf(clusters: Pick<Clusters, 'all'>, cluster: ProxiedCluster, subject: Subject): string | undefined {
  const silent = clusters.all.find(
    ({ entry, health }) => health !== 'up' && !entry.isForeign && ['active', 'draining'].includes(entry.state),
  );
  const lack = lackOf(clusters, cluster, subject);
  return silent?.unavailable?.problem ?? (lack && `cluster ${cluster.id} ${lack}`);
}
