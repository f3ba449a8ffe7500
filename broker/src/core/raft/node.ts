/**
 * The state of one Raft node, and the transitions between its roles. When a transition happens is decided in `election.ts`, `following.ts`
 * and `replication.ts`.
 */
import { type Changed, type Configuration, membersOf } from './configuration.ts';
import { Progress } from './progress.ts';
import { RaftLog } from './raft-log.ts';
import { Reads } from './reads.ts';
import type { Entry, Packet, PacketKind, RaftOptions, ReadAllowed, RestoredState, Role, SnapshotState } from './types.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Defaults of the settings that need not be given; see {@link RaftOptions}. */
const DEFAULTS = {
  priorityPenaltyTicks: 0,
  packetBytesMax: MIB,
  inflightPacketsMax: 256,
  inflightBytesMax: 16 * MIB,
  unappliedBytesMax: 64 * MIB,
  applyingBytesMax: 16 * MIB,
  recentBytesMax: 8 * MIB,
  appliesBeforeStored: false,
  tellsCommitsAtOnce: true,
  checksHistory: false,
  preVote: true,
  checkQuorum: true,
  stepsDownOnRemoval: true,
};

const NO_ENTRIES: readonly Entry[] = [];

/** A packet that is being written. */
type Draft = { -readonly [Member in keyof Packet]: Packet[Member] };

export class RaftNode {
  readonly id: number;
  readonly settings: Required<RaftOptions>;
  readonly log: RaftLog;
  term: number;
  /** Node that got this node's vote in this term; 0 when none did. */
  vote: number;
  role: Role = 'follower';
  /** 0 when no leader is known. */
  leader = 0;
  /** The last leader that this node has followed or been since its start; 0 before the first. */
  lastLeader = 0;
  /** A node that has granted this one its pre-vote may run on an old copy of its disk, and so may have forgotten terms. */
  hasForgetfulVoter = false;
  /** Why the data of this node does not fit its group; empty while it does. Once this is set, the node takes no further part. */
  mismatch = '';
  configuration: Configuration;
  /** All members, this node included, in ascending order of their ids. */
  members: readonly Progress[] = [];
  /** Answers to this node as a candidate. */
  readonly votes = new Map<number, boolean>();
  /**
   * Ticks since the last sign of a leader or the last election; on a leader, since the last check
   * of the quorum.
   */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** The caller lets this node stand for election. It votes in any case. */
  mayStand = true;
  /** Ticks without a leader after which this node stands for election. */
  electionTimeout = 0;
  /** Member that is to take over, 0 when none is. */
  transferTarget = 0;
  /** No configuration change is proposed before everything up to here is applied. */
  changeIndex = 0;
  /** Bytes that this leader appended and that are not applied. */
  unappliedBytes = 0;
  reads = new Reads();
  /** Reads that may go on. */
  allowedReads: ReadAllowed[] = [];
  /** Packets that may leave at once. */
  packets: Packet[] = [];
  /** Packets that promise something and wait until it is durable. */
  responses: Packet[] = [];

  constructor(options: RaftOptions, restored: RestoredState) {
    this.id = options.id;
    this.settings = { ...DEFAULTS, ...options };
    this.log = new RaftLog(options.storage, this.settings, restored);
    this.term = restored.hardState.term;
    this.vote = restored.hardState.vote;
    this.configuration = restored.configuration;
    this.setConfiguration(restored.configuration, new Set());
    this.becomeFollower(this.term, 0);
  }

  /** What is known of a member; undefined when it is none. */
  progressOf(id: number): Progress | undefined {
    // Groups are small, and this is faster than a map.
    for (const member of this.members) if (member.id === id) return member;
    return undefined;
  }

  /**
   * A packet from this node in its term; the caller sets the members that the kind uses, and then
   * sends it.
   */
  packet(kind: PacketKind, to: number): Draft {
    return {
      kind,
      from: this.id,
      to,
      term: this.term,
      index: 0,
      logTerm: 0,
      entries: NO_ENTRIES,
      commit: 0,
      rejected: false,
      hint: 0,
      isTransfer: false,
      read: 0,
      snapshot: null,
    };
  }

  becomeFollower(term: number, leader: number): void {
    this.#reset(term);
    this.role = 'follower';
    this.leader = leader;
  }

  /**
   * Nothing durable changes: a node that cannot win must not disturb the others by a higher term.
   */
  becomePreCandidate(): void {
    this.votes.clear();
    this.hasForgetfulVoter = false;
    this.role = 'preCandidate';
    this.leader = 0;
  }

  becomeCandidate(termStep: number): void {
    this.#reset(this.term + termStep);
    this.hasForgetfulVoter = false;
    this.role = 'candidate';
    this.vote = this.id;
  }

  becomeLeader(): void {
    this.#reset(this.term);
    this.role = 'leader';
    this.leader = this.id;
    this.lastLeader = this.id;
    const own = this.progressOf(this.id);
    own?.becomeReplicate();
    if (own) own.isActive = true;
    // The unapplied entries may contain a configuration change of an earlier leader. Assuming so is cheaper than searching for one.
    this.changeIndex = this.log.lastIndex;
  }

  /** All members have everything up to here, as far as this node knows. */
  get sharedIndex(): number {
    let index = this.log.committed;
    if (this.role === 'leader') for (const { id, match } of this.members) if (id !== this.id && match < index) index = match;
    return index;
  }

  /** Whether its disk may be an old copy: no leader has told it the term since its start. */
  get mayHaveForgotten(): boolean {
    return this.settings.checksHistory && this.lastLeader === 0;
  }

  /** Whether this node may stand for election. */
  get isPromotable(): boolean {
    const own = this.progressOf(this.id);
    return this.mayStand && own !== undefined && !own.isLearner && this.log.snapshot === null;
  }

  /** Puts a configuration in force. What is known of members that stay is kept. */
  setConfiguration(configuration: Configuration, removed: Changed['removed']): void {
    this.configuration = configuration;
    // A new member is sent the last index again on purpose: its answer shows whether the logs agree. It starts as active, so that the next
    // quorum check does not count it as lost.
    const next = Math.max(this.log.lastIndex, 1);
    this.members = membersOf(configuration).map((id) => {
      const isLearner = configuration.learners.includes(id);
      const known = removed.has(id) ? undefined : this.progressOf(id);
      if (known) known.isLearner = isLearner;
      return known ?? new Progress(id, next, this.settings, isLearner, true);
    });
  }

  /** Everything up to a snapshot is gone from the log, and all members are as in the snapshot. */
  restore(snapshot: SnapshotState): void {
    this.log.restore(snapshot);
    this.members = [];
    this.setConfiguration(snapshot.configuration, new Set());
  }

  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = 0;
    }
    const { electionTicks, priorityPenaltyTicks, random } = this.settings;
    this.leader = 0;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.electionTimeout = electionTicks + priorityPenaltyTicks + random(electionTicks);
    this.transferTarget = 0;
    this.votes.clear();
    const { lastIndex } = this.log;
    this.members = this.members.map(({ id, isLearner }) => {
      const member = new Progress(id, lastIndex + 1, this.settings, isLearner, false);
      if (id === this.id) member.match = lastIndex;
      return member;
    });
    this.changeIndex = 0;
    this.unappliedBytes = 0;
    this.reads = new Reads();
  }
}
