/**
 * Decides whether this broker is ready for a partition: its replica has the data and votes, so another broker may be stopped.
 *
 * During a rolling upgrade a partition can be *pinned* to one build: only a replica of that build may succeed the leader.
 */
import { type Progress, SILENT_MS_MAX, STALLED_MS_MAX } from './follower-progress.ts';
import type { GroupReport, ReportingReplica } from './group-reports.ts';

/** Why a replica does not follow its leader. Undefined if it does, or if that is not known yet. */
export function notFollowing({ state }: Progress): string | undefined {
  if (state === 'silent') return `does not follow its leader: no answer for over ${SILENT_MS_MAX / 1000} s. Check its log and the network`;
  if (state === 'stalled')
    return `does not follow its leader: it lacks records and has stored none for over ${STALLED_MS_MAX / 1000} s. Check its log and its disk`;
  return undefined;
}

export const LOST_REPLICA = 'has no open replica: the broker is starting, or has lost its data and waits for a new copy';
const LEARNER = 'gets its data from the leader, and has no vote yet';
const UNREACHED = 'does not reach the leader of the partition';
const PINNED = 'waits until its leader has opened the partition to the build of this broker. Do not stop another broker before';

/** What is known of one partition. */
export interface PartitionFacts {
  readonly replica: ReportingReplica | undefined;
  readonly group: GroupReport | undefined;
  /** Whether the partition has had no leader for longer than an election takes. */
  readonly isLeaderless: boolean;
  /** Whether it has a leader that this broker has not reached for longer than an election takes. */
  readonly isCutOff: boolean;
}

/** The readiness of this broker for one partition. */
export class ReplicaReadiness {
  readonly #nodeId: number;
  /** The position to catch up with: what the leader had committed when the replica was first seen, or last began to follow again. */
  #target: { readonly replicaId: number; readonly position: number } | undefined;
  #isCaughtUp = false;
  /** Whether the members were once known, and this broker had no part. */
  #isOutsider = false;

  constructor(nodeId: number) {
    this.#nodeId = nodeId;
  }

  /** Returns why this broker is not ready. Undefined if it is, or if it is no member of the partition. */
  problem({ replica, group, isLeaderless, isCutOff }: PartitionFacts): string | undefined {
    if (replica === undefined) {
      if (group === undefined) return isLeaderless || this.#isOutsider ? undefined : UNREACHED;
      this.#isOutsider = group.members.every(({ nodeId }) => nodeId !== this.#nodeId);
      return this.#isOutsider ? undefined : LOST_REPLICA;
    }
    const { role, pin } = replica.partition.status();
    if (role === 'learner') return LEARNER;
    // The partition is pinned to another build. If this broker were ready, a rolling update could stop the last possible successor.
    if (pin?.holder === 'other') return PINNED;
    if (role === 'leader') {
      this.#isCaughtUp = true;
      return undefined;
    }
    if (group?.leader !== undefined) return this.#followerProblem(replica, group);
    if (isCutOff) this.#lostTrack();
    // An election does not make a follower unready. If there is no leader at all, the follower is as ready as it can be, unless builds are
    // mixed: then it may have missed a pin to another build.
    return this.#isCaughtUp || (isLeaderless && pin?.isMixed !== true) ? undefined : UNREACHED;
  }

  #lostTrack(): void {
    this.#isCaughtUp = false;
    this.#target = undefined;
  }

  #followerProblem({ replicaId, partition }: ReportingReplica, group: GroupReport): string | undefined {
    const { progress, isLearner } = group.members.find((member) => member.replicaId === replicaId) ?? {};
    if (progress === undefined) return 'was removed from the partition, and its replica is not deleted yet';
    if (isLearner === true) return LEARNER;
    const problem = notFollowing(progress);
    if (problem !== undefined) this.#lostTrack();
    if (problem !== undefined || this.#isCaughtUp) return problem;
    // The target is fixed once, so that a follower can reach it even under load.
    if (this.#target?.replicaId !== replicaId) this.#target = { replicaId, position: group.committedPosition };
    // If the replica's disk was restored from an older copy, the leader's record of its progress is too high.
    const { lastPosition, pin } = partition.status();
    const lacking = this.#target.position - Math.min(progress.storedPosition, lastPosition, pin?.position ?? lastPosition);
    this.#isCaughtUp = lacking <= 0 && progress.state === 'following';
    return this.#isCaughtUp ? undefined : `catches up with its leader: ${Math.max(0, lacking)} records to go`;
  }
}
