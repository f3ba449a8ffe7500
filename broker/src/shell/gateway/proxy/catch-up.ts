/**
 * A cluster that the proxy could not reach may have missed suspensions and job limits. It gets them from the *home*, the cluster that takes
 * deployments, together with the home's revision number. So the proxy takes no jobs from the cluster until it reports that revision, unless
 * the home is not there to send it.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { sleep, until } from '../../platform/timers.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import { PROBE_MS } from './cluster-health.ts';
import type { ClusterRoute, ProxyParts } from './cluster-route.ts';

/** Longest wait, ms. Without a limit, a broken link between two clusters would stop all jobs of one of them. */
export const CATCH_UP_MS_MAX = 10_000;

interface Fleet {
  readonly all: readonly ClusterRoute[];
  home(): ClusterRoute | Refusal;
  refresh(): Promise<void>;
}

/** Resolves with true when the proxy may take jobs from the cluster, and with false if the cluster has failed again. */
export async function catchUp(cluster: ClusterRoute, fleet: Fleet, { clock, timers, log }: ProxyParts): Promise<boolean> {
  const { outages } = cluster.counts;
  const endMs = clock.monotonicMs() + CATCH_UP_MS_MAX;
  // A cluster that has not answered yet may be the home, or know a newer one.
  await until(timers, () => fleet.all.every(({ isJudged, entry }) => isJudged || entry.isForeign), CATCH_UP_MS_MAX);
  for (let wasBehind = false; ; wasBehind = true) {
    await fleet.refresh();
    if (!cluster.hasLeaders || cluster.counts.outages !== outages) return false;
    const home = fleet.home();
    if (isProblem<Refusal>(home) || !isBehind(cluster, home, wasBehind)) return true;
    if (!home.hasLeaders || clock.monotonicMs() >= endMs) break;
    await sleep(timers, PROBE_MS);
  }
  log.warn(
    { cluster: cluster.id },
    'a cluster has not caught up with the home, and may send suspended jobs or exceed limits: `millrace clusters` shows why',
  );
  return true;
}

/**
 * A report leaves out partitions without a leader. They count as behind only if others were behind before, so that an election delays no
 * job.
 */
function isBehind({ id, report, entry }: ClusterRoute, home: ClusterRoute, wasBehind: boolean): boolean {
  if (home.id === id || entry.state === 'lost') return false;
  if (report === undefined || home.report === undefined) return home.hasLeaders;
  return report.revision < home.report.revision || (wasBehind && report.silentPartitions.length > 0);
}
