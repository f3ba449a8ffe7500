/** Judges from the reports of the clusters whether one knows enough to take a command with a text. */
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import type { Subject } from './subject.ts';

/** A message that is buffered for so long can wait in its cluster for the subscriptions that are on their way. Milliseconds. */
const PATIENT_MS = 60_000;

/** Says what a cluster lacks for a command; undefined if nothing. */
export function lackOf({ all }: Pick<Clusters, 'all'>, cluster: ProxiedCluster, { kind, timeToLiveMs }: Subject): string | undefined {
  const needsSubscriptions = kind !== 'creation' && timeToLiveMs < PATIENT_MS;
  for (const { id, health, report, entry } of all) {
    // What a silent cluster has reported is out of date, and it cannot help.
    if (health !== 'up' || report === undefined || entry.state === 'lost') continue;
    if (cluster.report !== undefined && report.revision > cluster.report.revision) return 'has not received all deployments yet';
    if (needsSubscriptions && report.uninformedClusters.includes(cluster.id))
      return `has not received all message subscriptions of cluster ${id} yet`;
  }
  return undefined;
}

/** Says why a message that met no subscription in a cluster may have one that waits for it; undefined if it has none. */
export function doubtOf(clusters: Pick<Clusters, 'all'>, cluster: ProxiedCluster, subject: Subject): string | undefined {
  const silent = clusters.all.find(
    ({ entry, health }) => health !== 'up' && !entry.isForeign && ['active', 'draining'].includes(entry.state),
  );
  const lack = lackOf(clusters, cluster, subject);
  return silent?.unavailable?.problem ?? (lack && `cluster ${cluster.id} ${lack}`);
}
