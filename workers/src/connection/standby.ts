/** Keeps the worker from requesting jobs from a standby cluster while any other cluster is not down. */

import type { DemandLimit } from '../flow-control/demand-limit.ts';
import type { Cluster } from './cluster.ts';

/** The demand limits of a cluster's role: none unless it is a standby. */
export function standbyLimits(cluster: Pick<Cluster, 'role'>, clusters: readonly Cluster[]): readonly DemandLimit[] {
  if (cluster.role !== 'standby') return [];
  const others = clusters.filter(({ role }) => role !== 'standby');
  const isOtherUp = () => others.some(({ health }) => health.state !== 'down');
  return [{ allowance: () => (isOtherUp() ? 0 : Number.POSITIVE_INFINITY), revokesCredits: isOtherUp }];
}
