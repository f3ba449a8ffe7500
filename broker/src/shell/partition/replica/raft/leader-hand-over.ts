/** Decides who leads next when that need not wait for an election time-out: the leader gives up, or its process has ended. */
import { isInLease } from '../../../../core/raft/election.ts';
import type { Raft } from '../../../../core/raft/raft.ts';
import type { ReplicaOptions } from '../open-options.ts';
import type { standingOf } from '../replica-state.ts';
import { nodeIdOf } from './replica-id.ts';

/** After the process of the leader has ended, this replica tries so often to take its place, once a tick. */
const TAKEOVER_TRIES = 8;
/** An election that has begun meanwhile gets so many ticks: each vote waits for a disk. */
const VOTING_TICKS = 6;
/**
 * A replica with a wrong clock stands for election after so many ticks without a leader: 3 s. It may be the only one
 * with the newest entries. It then brings another one up to date, and hands over.
 */
const OUTVOTED_TICKS = 60;

/** Another replica of the group, as the leader knows it. */
export interface OtherReplica {
  readonly id: number;
  /** It gets the log and has no vote. */
  readonly isLearner: boolean;
  /** It has answered lately. */
  readonly isActive: boolean;
  /** It needs a restart. It may still store the log and vote, so Raft does not know it. */
  readonly hasFailed: boolean;
  /** Its clock or its time zone differs from the majority's, so it should not lead. */
  readonly isOutvoted?: boolean;
  /** Records that it does not have yet. */
  readonly lagRecords: number;
  /** Last position that it has confirmed as durable. */
  readonly storedPosition: number;
}

/** The last leader that a replica has followed. */
export interface LastLeader {
  /** 0: none. */
  readonly id: number;
  /** Whether that was within an election time-out. */
  readonly isRecent: boolean;
}

/** Whether the lead can be handed to a replica. */
export function canLead({ isLearner, isActive, hasFailed, isOutvoted }: OtherReplica): boolean {
  return isActive && !isLearner && !hasFailed && isOutvoted !== true;
}

type Standing = ReturnType<typeof standingOf>;

/** The hand-over as one replica sees it. Its caller carries out what Raft asks for afterwards. */
export class LeaderHandOver {
  readonly #raft: Raft;
  readonly #id: number;
  readonly #group: ReplicaOptions;
  /** Place in the order in which the replicas should lead. 0 is the first choice. */
  readonly #priority: number;
  #standing: Standing = 'stands';
  #leaderlessTicks = 0;
  /**
   * Whether this replica may lead although its clock is wrong ("outvoted" by the majority). In a rolling upgrade, it may be the only one
   * with the build that must process the former leader's last commands.
   */
  holdsPin = false;
  /** The replica whose process has ended, and the term that it led. */
  #takeover = { from: 0, term: 0, triesLeft: 0 };

  constructor(raft: Raft, id: number, group: ReplicaOptions, priority: number) {
    this.#raft = raft;
    this.#id = id;
    this.#group = group;
    this.#priority = priority;
  }

  /** The other replicas as the leader knows them. */
  get others(): readonly OtherReplica[] {
    const { members, log } = this.#raft.node;
    return members
      .filter(({ id }) => id !== this.#id)
      .map(({ id, match, isLearner, isActive }) => ({
        id,
        isLearner,
        isActive,
        hasFailed: this.#group.hasFailed(id),
        isOutvoted: this.#isOutvoted(id),
        lagRecords: Math.max(0, log.lastIndex - match),
        storedPosition: match,
      }));
  }

  /** The other replicas that can lead now, the one with the most records first. */
  get successors(): readonly OtherReplica[] {
    return this.others.filter(canLead).sort((a, b) => a.lagRecords - b.lagRecords);
  }

  get lastLeader(): LastLeader {
    return { id: this.#raft.node.lastLeader, isRecent: isInLease(this.#raft.node) };
  }

  /** Whether this leader must hand over, because its time is wrong and another replica can lead. */
  get mustYield(): boolean {
    return this.#isOutvoted(this.#id) && this.successors.length > 0;
  }

  /** A replica that does not stand for election still stores the log and votes. */
  setStanding(standing: Standing): void {
    this.#standing = standing;
    this.#updateStanding();
  }

  /** The process of another replica has ended. If it led, its place is free at once. */
  replicaEnded(id: number): void {
    const { node } = this.#raft;
    this.#raft.reportUnreachable(id);
    if (node.leader === id) this.#takeover = { from: id, term: node.term, triesLeft: TAKEOVER_TRIES };
  }

  /** Must be called after each tick of Raft. */
  tick(): void {
    this.#leaderlessTicks = this.#raft.node.leader === 0 ? this.#leaderlessTicks + 1 : 0;
    this.#updateStanding();
    // A failed replica keeps trying to hand over until another one has taken the lead.
    if (this.#standing === 'resigned' && this.#raft.node.transferTarget === 0) this.#giveUp();
    if (this.#takeover.triesLeft > 0) this.#takeOver();
  }

  #isOutvoted(id: number): boolean {
    return this.#group.time?.isOutvoted(nodeIdOf(id)) === true;
  }

  #updateStanding(): void {
    const { node } = this.#raft;
    const waitsForOthers = node.members.length > 1 && this.#isOutvoted(this.#id) && this.#leaderlessTicks < OUTVOTED_TICKS;
    node.mayStand = this.#standing === 'stands' && (!waitsForOthers || this.holdsPin);
  }

  /**
   * Hands over after this replica has failed. If no healthy successor exists, any active voter will do: one whose store has failed can
   * still process commands.
   */
  #giveUp(): void {
    const next = this.successors[0] ?? this.others.find(({ isActive, isLearner }) => isActive && !isLearner);
    this.#raft.transferLeadership(next?.id ?? 0);
  }

  /**
   * The process of the leader has ended, so nobody need wait for it. The first choice begins: if all
   * began in the same tick, the votes could be split. For the same reason, nobody disturbs an election.
   */
  #takeOver(): void {
    const { node } = this.#raft;
    const { from, term, triesLeft } = this.#takeover;
    // A packet that the old leader sent before its end may have arrived meanwhile.
    if (node.leader === from) this.#raft.forgetLeader();
    const hasNewLeader = node.leader !== 0;
    if (!hasNewLeader && node.term > term && node.electionElapsed < VOTING_TICKS) return;
    this.#takeover = { from, term, triesLeft: hasNewLeader ? 0 : triesLeft - 1 };
    if (!hasNewLeader && TAKEOVER_TRIES - triesLeft >= this.#priority) this.#raft.campaign();
  }
}
