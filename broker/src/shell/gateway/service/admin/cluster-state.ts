/** The state of the cluster as operators read it. */

import type { MemberBuild } from '../../../cluster/upgrade/feature-level.ts';
import type { MessageMove } from '../../../partition/replica/partition-list.ts';
import type { BrokerView, TopologyView } from '../context/gateway-context.ts';
import { type ZoneRisk, zoneRisks } from './zone-risks.ts';

export interface ClusterState
  extends Pick<TopologyView, 'clusterId' | 'identity' | 'nodeId' | 'clusterSize' | 'partitionCount' | 'replicationFactor' | 'version'> {
  readonly brokers: readonly BrokerView[];
  readonly messageMove: MessageMove | undefined;
  readonly zoneRisks: readonly ZoneRisk[];
  readonly featureLevel: number;
  /** Ordered by member. */
  readonly builds: MemberBuild[];
}

/** Returns the cluster with all brokers, the positions of their replicas, and messages that move to added partitions. */
export async function clusterState(cluster: TopologyView): Promise<ClusterState> {
  const [brokers, messageMove] = await Promise.all([cluster.askBrokers(), cluster.messageMove?.()]);
  // The counts are read afterwards, because the answers of the brokers can change them.
  const { clusterId, identity, nodeId, clusterSize, partitionCount, replicationFactor, version } = cluster;
  const featureLevel = cluster.upgrade?.level ?? 0;
  const builds = (cluster.upgrade?.builds() ?? []).toSorted((left, right) =>
    left.member.localeCompare(right.member, 'en', { numeric: true }),
  );
  return {
    clusterId,
    identity,
    nodeId,
    clusterSize,
    partitionCount,
    replicationFactor,
    version,
    brokers,
    zoneRisks: zoneRisks(brokers, replicationFactor),
    messageMove,
    featureLevel,
    builds,
  };
}
