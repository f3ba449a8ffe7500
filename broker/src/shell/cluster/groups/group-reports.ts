/** What a replica reports about the members of its partition. The members are those of Raft, not those that gossip knows. */
import { membersOf } from '../../../core/raft/configuration.ts';
import type { PartitionStatus } from '../../partition/replica/partition.ts';
import type { OtherReplica } from '../../partition/replica/raft/leader-hand-over.ts';
import type { Members } from '../../partition/replica/raft/raft-file.ts';
import { nodeIdOf } from '../../partition/replica/raft/replica-id.ts';
import { FollowerProgress, type Progress } from './follower-progress.ts';

/** A replica of this broker. */
export interface ReportingReplica {
  readonly replicaId: number;
  readonly partition: { status(): Pick<PartitionStatus, 'id' | 'role' | 'term' | 'committedPosition' | 'lastPosition' | 'pin'> };
  members(): Members;
  others(): readonly OtherReplica[];
}

export interface GroupMember {
  readonly replicaId: number;
  readonly nodeId: number;
  readonly isLearner: boolean;
  /** Undefined unless the leader reports. */
  readonly progress?: Progress | undefined;
}

export interface GroupReport {
  readonly partitionId: number;
  /** Node id of the broker that reports, if it leads. */
  readonly leader?: number | undefined;
  readonly term: number;
  /** Position of the change that made them the members. */
  readonly index: number;
  readonly committedPosition: number;
  readonly members: readonly GroupMember[];
}

/** Returns the best report for each partition: that of the newest leader, or else the one with the newest members. */
export function bestReports(reports: readonly GroupReport[]): ReadonlyMap<number, GroupReport> {
  const rank = ({ leader, term }: GroupReport): number => (leader === undefined ? -1 : term);
  const ranked = reports.toSorted(
    (left, right) => left.partitionId - right.partitionId || rank(left) - rank(right) || left.index - right.index,
  );
  return new Map(ranked.map((report) => [report.partitionId, report]));
}

/** The reports of the replicas of this broker. */
export class LocalReports {
  readonly #replicas: () => readonly ReportingReplica[];
  /** By the id of each partition that this broker leads. */
  #led = new Map<number, { readonly term: number; readonly followers: FollowerProgress }>();

  constructor(replicas: () => readonly ReportingReplica[]) {
    this.#replicas = replicas;
  }

  /** See {@link FollowerProgress.sample}. */
  sample(): void {
    const leading = this.#replicas().flatMap((replica) => {
      const { id, role, term } = replica.partition.status();
      if (role !== 'leader') return [];
      const followers = this.#followersOf(id, term);
      followers.sample(replica.others());
      return [[id, { term, followers }] as const];
    });
    this.#led = new Map(leading);
  }

  /** A replica that joins does not know the members yet, and has no report. */
  all(): readonly GroupReport[] {
    return this.#replicas()
      .map((replica) => this.#reportOf(replica))
      .filter(({ members }) => members.length > 0);
  }

  #followersOf(partitionId: number, term: number): FollowerProgress {
    const led = this.#led.get(partitionId);
    return led?.term === term ? led.followers : new FollowerProgress();
  }

  #reportOf(replica: ReportingReplica): GroupReport {
    const { id: partitionId, role, term, committedPosition, lastPosition } = replica.partition.status();
    const { index, configuration } = replica.members();
    const member = (replicaId: number, isLearner: boolean, progress?: Progress): GroupMember => ({
      replicaId,
      nodeId: nodeIdOf(replicaId),
      isLearner,
      progress,
    });
    const report = { partitionId, term, index, committedPosition };
    if (role !== 'leader')
      return { ...report, members: membersOf(configuration).map((id) => member(id, configuration.learners.includes(id))) };
    const followers = this.#followersOf(partitionId, term);
    const own = member(replica.replicaId, false, { state: 'following', storedPosition: lastPosition, behindRecords: 0 });
    const others = replica.others().map((other) => member(other.id, other.isLearner, followers.of(other)));
    return { ...report, leader: own.nodeId, members: [own, ...others] };
  }
}

interface GroupReports {
  readonly groups: readonly GroupReport[];
  /** Why replicas of the broker are not ready, by partition id. */
  readonly problems: readonly (readonly [number, string])[];
}

declare module '../peers/requests.ts' {
  interface Exchanges {
    groupReports: Exchange<Empty, GroupReports>;
  }
}
