/** Corrects what gossip says about brokers by the members of each partition, so that operators see who has a vote. */

import type { BrokerView, ReplicaView } from '../view/broker-view.ts';
import type { GroupMember, GroupReport } from './group-reports.ts';
import { LOST_REPLICA, notFollowing } from './replica-readiness.ts';

type Groups = ReadonlyMap<number, GroupReport>;

/**
 * Adds the members that no running broker has met; they have no address. Leaves out dead brokers that are no
 * members any more. Marks replicas that do not follow, and adds the distance of each from its leader.
 */
export function withMembers(brokers: readonly BrokerView[], groups: Groups): readonly BrokerView[] {
  const memberIds = new Set([...groups.values()].flatMap(({ members }) => members.map(({ nodeId }) => nodeId)));
  const unknown = [...memberIds]
    .filter((nodeId) => !brokers.some((broker) => broker.nodeId === nodeId))
    .map((nodeId) => ({ nodeId, host: '', internalPort: 0, gatewayAddress: '', version: '', alive: false, partitions: [] }));
  return [...brokers, ...unknown]
    .map((broker) => ({ ...broker, partitions: replicasOf(broker, groups) }))
    .filter(({ alive, partitions }) => alive || partitions.length > 0)
    .sort((left, right) => left.nodeId - right.nodeId);
}

/** Marks as unhealthy the followers that their own broker reports as not ready. `problems`: its reasons, by partition id. */
export function withProblems(broker: BrokerView, problems: ReadonlyMap<number, string> | undefined): BrokerView {
  const partitions = broker.partitions.map((replica): ReplicaView => {
    const reason = replica.role === 'follower' && replica.health === 'healthy' ? problems?.get(replica.id) : undefined;
    return reason === undefined ? replica : { ...replica, health: 'unhealthy', reason };
  });
  return { ...broker, partitions };
}

function replicasOf({ nodeId, alive, partitions }: BrokerView, groups: Groups): readonly ReplicaView[] {
  const ids = [...new Set([...partitions.map(({ id }) => id), ...groups.keys()])].sort((left, right) => left - right);
  return ids.flatMap((id): ReplicaView | readonly [] => {
    const told = partitions.find((replica) => replica.id === id);
    const group = groups.get(id);
    if (group === undefined) return told ?? [];
    // While a lost replica is replaced, the broker is in the group twice: the learner is the one that exists.
    const own = group.members.filter((member) => member.nodeId === nodeId);
    const member = own.find(({ isLearner }) => isLearner) ?? own[0];
    if (member === undefined) return alive ? (told ?? []) : [];
    const absent = { id, term: told?.term ?? 0, behindRecords: member.progress?.behindRecords, isFollowing: false };
    if (!alive)
      return { ...absent, role: member.isLearner ? 'learner' : 'inactive', health: 'dead', reason: `broker ${nodeId} does not answer` };
    if (told === undefined) return { id, term: 0, role: 'inactive', health: 'unhealthy', reason: LOST_REPLICA, isFollowing: false };
    return withProgress(told, member, group);
  });
}

function withProgress(replica: ReplicaView, { progress }: GroupMember, { committedPosition }: GroupReport): ReplicaView {
  if (progress === undefined) return replica;
  const reason = notFollowing(progress);
  if (reason === undefined)
    return { ...replica, behindRecords: progress.behindRecords, isFollowing: progress.state === 'following' || undefined };
  // If the replica's disk was restored from an older copy, the leader's record of its progress is too high.
  const lacking =
    replica.lastPosition === undefined ? undefined : Math.max(committedPosition - replica.lastPosition, progress.behindRecords ?? 0);
  const idle = { ...replica, behindRecords: lacking ?? progress.behindRecords, isFollowing: false };
  // What the replica says about itself is nearer to the cause.
  return replica.health === 'healthy' ? { ...idle, health: 'unhealthy', reason } : idle;
}
