/**
 * Changes of the group of a partition, as its leader makes them: a replica joins, or is removed. Each
 * request does one step, and whoever asks repeats it. So a change goes on after a restart, and at the
 * next leader.
 */
import type { State } from '../../../core/engine/state/state.ts';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { MemberChange } from '../../../core/raft/configuration.ts';
import type { OtherReplica } from '../../partition/replica/raft/leader-hand-over.ts';
import type { Members } from '../../partition/replica/raft/raft-file.ts';
import { nodeIdOf } from '../../partition/replica/raft/replica-id.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';
import type { ResponseOf } from '../peers/requests.ts';
import { type PartitionPlan, planOf } from '../plan/partition-plan.ts';

/** A replica gets a vote when it lacks no more records than this. */
const LAG_RECORDS_MAX = 10_000;

/** What the leader needs of its replica. */
export interface LeadingReplica {
  readonly replicaId: number;
  readonly partition: { status(): { readonly role: string } };
  members(): Members;
  others(): readonly OtherReplica[];
  state(): State;
  changeMember(change: MemberChange): Promise<Problem | undefined>;
  handOver(): Promise<void>;
}

/** The replicas of a partition, as the leader knows them. */
export interface Group {
  /** Position of the change that made them the members. */
  readonly index: number;
  readonly replicas: readonly { readonly id: number; readonly isLearner: boolean }[];
  /** The positions that the leader's exporters have reached, by exporter name. The next leader continues from there. */
  readonly exported: Readonly<Record<string, number>>;
  /** How partitions were added last. Only partition 1 knows it. */
  readonly plan?: PartitionPlan | undefined;
}

/** The answer to a request for a step. */
export interface Step {
  /** Whether nothing is left to do. */
  readonly isDone: boolean;
  /** Why the change is refused, however often it is asked for. */
  readonly refusal?: string;
}

/** What a request for a step names. `id`: the replica that joins, or the broker that leaves. */
export interface GroupRequest {
  readonly partitionId: number;
  readonly id: number;
  /** Fewest voters that may stay when a broker leaves. */
  readonly stayingMin: number;
}

/** The requests that the leader of a partition answers. */
export type GroupRequestName = 'group' | 'join' | 'leave';

const more: Step = { isDone: false };
const done: Step = { isDone: true };

/** Answers requests about the groups that this broker leads. `replicaOf` returns its replica. */
export function answerGroupChanges(
  requests: PeerRequests,
  replicaOf: (partitionId: number) => LeadingReplica | undefined,
  exportedPositions: (partitionId: number) => Group['exported'],
): void {
  const answer = <Name extends GroupRequestName>(
    name: Name,
    handle: (leader: LeadingReplica, request: GroupRequest) => Promise<ResponseOf<Name> | Problem>,
  ): void =>
    requests.answer(name, async (_from, request) => {
      const replica = replicaOf(request.partitionId);
      if (replica?.partition.status().role !== 'leader') return { problem: `this broker does not lead partition ${request.partitionId}` };
      return handle(replica, request);
    });
  answer('group', async (leader, { partitionId }) => groupOf(leader, partitionId, exportedPositions(partitionId)));
  answer('join', joinStep);
  answer('leave', leaveStep);
}

function groupOf(leader: LeadingReplica, partitionId: number, exported: Group['exported']): Group {
  const own = { id: leader.replicaId, isLearner: false };
  return {
    index: leader.members().index,
    replicas: [own, ...leader.others().map(({ id, isLearner }) => ({ id, isLearner }))],
    exported,
    plan: partitionId === 1 ? planOf(leader.state()) : undefined,
  };
}

/** Takes the next step to make a replica a voter. It replaces any other replica of the same broker, whose disk must have been lost. */
async function joinStep(leader: LeadingReplica, { id }: GroupRequest): Promise<Step | Problem> {
  const others = leader.others();
  const own = others.find((other) => other.id === id);
  const lost = others.find((other) => other.id !== id && nodeIdOf(other.id) === nodeIdOf(id));
  if (own === undefined) return (await leader.changeMember({ kind: 'addLearner', id })) ?? more;
  if (own.isLearner) {
    if (!own.isActive || own.lagRecords > LAG_RECORDS_MAX) return more;
    // The lost replica is removed first. With both as voters, a group of three would need three votes of four, and would not survive
    // another failure.
    if (lost !== undefined) return (await leader.changeMember({ kind: 'remove', id: lost.id })) ?? more;
    return (await leader.changeMember({ kind: 'addVoter', id })) ?? more;
  }
  if (lost === undefined) return done;
  return (await leader.changeMember({ kind: 'remove', id: lost.id })) ?? more;
}

/** Removes the replica of a broker. A leader that shall leave hands leadership over first. */
async function leaveStep(leader: LeadingReplica, { partitionId, id: nodeId, stayingMin }: GroupRequest): Promise<Step | Problem> {
  const others = leader.others();
  const isOwn = nodeIdOf(leader.replicaId) === nodeId;
  const leaving = others.find(({ id }) => nodeIdOf(id) === nodeId);
  if (!isOwn && leaving === undefined) return done;
  const staying = others.filter(({ id, isLearner }) => !isLearner && nodeIdOf(id) !== nodeId);
  const voters = staying.length + (isOwn ? 0 : 1);
  if (voters < stayingMin)
    return {
      isDone: false,
      refusal: `without broker ${nodeId}, partition ${partitionId} would have ${voters} of ${stayingMin} replicas: another one was removed meanwhile`,
    };
  const active = staying.filter(({ isActive }) => isActive).length + (isOwn ? 0 : 1);
  if (active * 2 <= voters)
    return { problem: `without broker ${nodeId}, only ${active} of ${voters} replicas would work, and the partition needs more than half` };
  if (leaving !== undefined) return (await leader.changeMember({ kind: 'remove', id: leaving.id })) ?? more;
  await leader.handOver();
  return more;
}

declare module '../peers/requests.ts' {
  interface Exchanges {
    group: Exchange<GroupRequest, Group>;
    join: Exchange<GroupRequest, Step>;
    leave: Exchange<GroupRequest, Step>;
    historyIsCopied: Exchange<OfPartition, Step>;
  }
}
