/** The components that the health endpoints list, and which of them a broker needs to be ready. */
import type { Exporting } from './exporting.ts';
import type { MemberPartitions } from './member-partitions.ts';
import type { ClusterView } from './shell/gateway/gateway-context.ts';
import { describeUnderReplicated, isBrokerDown, underReplicated } from './shell/gateway/wanted-replicas.ts';
import type { Component } from './shell/management/page-request.ts';

/** A partition without a leader for so long is reported. An election takes less. Milliseconds. */
const LEADERLESS_MS = 5_000;

/** The parts of a broker whose health is reported. */
export interface HealthSources {
  readonly phase: 'starting' | 'running' | 'stopping';
  readonly cluster: ClusterView;
  readonly partitions: MemberPartitions;
  readonly exporting: Exporting | undefined;
}

export function healthComponents({ phase, cluster, partitions, exporting }: HealthSources): readonly Component[] {
  const refusal = partitions.member?.peers.refusal;
  return [
    { name: 'gateway', healthy: phase === 'running', reason: `is ${phase}` },
    ...(refusal === undefined ? [] : [{ name: 'cluster', healthy: false, reason: refusal }]),
    // This broker is ready without the others.
    ...(partitions.member?.otherBrokers() ?? []).map(({ nodeId, alive }) => ({
      name: `broker ${nodeId}`,
      healthy: alive,
      isOptional: true,
      reason: 'does not answer',
    })),
    ...partitions.localIds.map((id) => partitionComponent(partitions, id)),
    ...missingLeaders(partitions),
    ...doubleLeaders(partitions),
    ...missingReplicas(partitions, cluster),
    ...(exporting?.components() ?? []),
  ];
}

function partitionComponent({ local }: MemberPartitions, id: number): Component {
  const status = local.find((partition) => partition.id === id)?.status();
  const name = `partition ${id}`;
  return status === undefined
    ? { name, healthy: false, reason: 'is recovering' }
    : { name, healthy: status.health === 'healthy', isDead: status.health === 'dead', reason: status.reason };
}

/** While one partition has a leader, the broker accepts some commands, so it is ready. */
function missingLeaders({ usable, member }: MemberPartitions): readonly Component[] {
  const leaderless = usable.all.filter(({ id }) => member !== undefined && member.topology.leaderlessMs(id) >= LEADERLESS_MS);
  return leaderless.map(({ id }) => ({
    name: `leader of partition ${id}`,
    healthy: false,
    isOptional: leaderless.length < usable.all.length,
    reason: 'there is none: more than half of the brokers of the partition must run and reach each other',
  }));
}

/** The broker is not ready for work that is lost when an operator ends this. */
function doubleLeaders({ localIds, member }: MemberPartitions): readonly Component[] {
  return localIds.flatMap((id) => {
    const reason = member?.topology.rivalProblem(id);
    return reason === undefined ? [] : [{ name: `leader of partition ${id}`, healthy: false, reason }];
  });
}

/** Such a partition works, and may stop when one more broker fails. */
function missingReplicas({ localIds }: MemberPartitions, { brokers, clusterSize, replicationFactor }: ClusterView): readonly Component[] {
  const lacking = underReplicated(brokers(), replicationFactor).filter(({ id }) => localIds.includes(id));
  return lacking.map((partition) => ({
    name: `replicas of partition ${partition.id}`,
    healthy: false,
    isOptional: true,
    reason: describeUnderReplicated(partition, isBrokerDown(brokers(), clusterSize)),
  }));
}
