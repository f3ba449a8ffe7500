/** What `millrace admin balance` cannot achieve, although it succeeds. */
import type { ClusterState } from '@millrace/client';
import { describeZoneRisk } from '../shell/gateway/service/admin/zone-risks.ts';

/**
 * `state` is the cluster before the balance, which removes the replicas of brokers that are down. `without` lists the brokers that the
 * operator has excluded.
 */
export function balanceWarnings(state: ClusterState, without: readonly number[]): readonly string[] {
  const { brokers, clusterSize, zoneRisks = [] } = state;
  if (clusterSize === 1 && brokers.length === 1)
    return [
      'this is a single broker, so there is one replica. For a cluster, restart it with --cluster-size, --contact-points and --replication-factor',
    ];
  const absent = brokers.filter(({ alive, nodeId }) => !alive && !without.includes(nodeId));
  const isIncomplete = absent.length > 0 || brokers.length + without.length < clusterSize;
  return [
    ...(isIncomplete ? ["the plan leaves out the brokers that are down: run 'millrace admin balance' again when they are back"] : []),
    ...zoneRisks.filter(({ isAvoidable }) => !isAvoidable).map(describeZoneRisk),
  ];
}
