/** The health of a member's replicas and of its cluster, and what of it the member needs to be ready. */

import type { Member } from '../../../cluster/member.ts';
import type { BrokerView } from '../../../cluster/view/broker-view.ts';
import { DISK_FULL_WARNING } from '../../../partition/replica/replica-health.ts';
import type { HealthComponent } from '../../../platform/health-component.ts';
import type { LocalClusterView } from './local-cluster-view.ts';
import { describeUnderReplicated, isBrokerDown, underReplicated } from './wanted-replicas.ts';

export function clusterHealth(member: Member, cluster: LocalClusterView): readonly HealthComponent[] {
  const { refusal } = member;
  const clock = member.clocks?.status().problem;
  const brokers = cluster.members();
  return [
    ...(refusal === undefined ? [] : [{ name: 'cluster', healthy: false, reason: refusal }]),
    // With a wrong clock it does not lead, but it has its data and votes.
    ...(clock === undefined ? [] : [{ name: 'clock', healthy: clock === '', isOptional: true, reason: clock }]),
    // This broker is ready without the others.
    ...brokers
      .filter(({ nodeId }) => nodeId !== member.nodeId)
      .map(({ nodeId, alive }) => ({ name: `broker ${nodeId}`, healthy: alive, isOptional: true, reason: 'does not answer' })),
    ...ownReplicas(member, cluster),
    ...missingLeaders(member),
    ...doubleLeaders(member),
    ...missingReplicas(member, cluster, brokers),
  ];
}

/** The replicas that this broker has, or should have. */
function ownReplicas({ replicas }: Member, cluster: LocalClusterView): readonly HealthComponent[] {
  const problems = cluster.replicaProblems();
  return [...new Set([...replicas.ids, ...problems.keys()])].map((id) => {
    const status = replicas.byId.get(id)?.partition.status();
    const name = `partition ${id}`;
    const problem = problems.get(id);
    if (status === undefined) return { name, healthy: false, reason: replicas.ids.includes(id) ? 'is recovering' : (problem ?? '') };
    const isLowOnDisk = status.reason.startsWith(DISK_FULL_WARNING);
    if (problem !== undefined && (status.health === 'healthy' || isLowOnDisk)) return { name, healthy: false, reason: problem };
    return {
      name,
      healthy: status.health === 'healthy',
      isDead: status.health === 'dead' && status.needsCopy !== true,
      isOptional: isLowOnDisk,
      reason: status.reason,
    };
  });
}

/** While one partition has a leader, the broker accepts some commands, so it is ready. */
function missingLeaders(member: Member): readonly HealthComponent[] {
  const { usable } = member;
  const leaderless = usable.all.filter(({ id }) => member.isLeaderless(id));
  return leaderless.map(({ id }) => ({
    name: `leader of partition ${id}`,
    healthy: false,
    isOptional: leaderless.length < usable.all.length,
    reason: 'there is none: more than half of the brokers of the partition must run and reach each other',
  }));
}

/** A broker that is one of two leaders of a partition is not ready, because its work may be lost when an operator resolves the conflict. */
function doubleLeaders(member: Member): readonly HealthComponent[] {
  return member.replicas.ids.flatMap((id) => {
    const reason = member.rivalProblem(id);
    return reason === undefined ? [] : [{ name: `leader of partition ${id}`, healthy: false, reason }];
  });
}

/** Reports partitions with too few working replicas. Such a partition works, but may stop when one more broker fails. */
function missingReplicas(member: Member, cluster: LocalClusterView, brokers: readonly BrokerView[]): readonly HealthComponent[] {
  const lacking = underReplicated(brokers, cluster.replicationFactor);
  const isDown = isBrokerDown(brokers, cluster.clusterSize);
  return member.replicas.ids.flatMap((id) => {
    const idle = brokers.flatMap(({ nodeId, partitions: replicas }) =>
      replicas.flatMap((replica) => (replica.id === id && replica.isFollowing === false ? nodeId : [])),
    );
    const reasons = [
      ...lacking.flatMap((partition) => (partition.id === id ? describeUnderReplicated(partition, isDown) : [])),
      ...(idle.length === 0 ? [] : [`the replica of broker ${idle.join(', ')} does not follow the leader: see 'millrace status'`]),
    ];
    return reasons.length === 0
      ? []
      : { name: `replicas of partition ${id}`, healthy: false, isOptional: true, reason: reasons.join('; ') };
  });
}
