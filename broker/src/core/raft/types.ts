/**
 * What goes into the raft core and what comes out of it: entries, packets, writes. Numbers and
 * bytes only.
 */
import type { Configuration } from './configuration.ts';

/**
 * One entry of the replicated log. It may cover several indexes: a batch of records is one entry,
 * and each of its records has an index. An entry is stored, sent and committed as a whole.
 */
export interface Entry {
  /** Index of the first record, 1 or more. */
  readonly first: number;
  /**
   * Index of the last record; equal to `first` when the entry holds one. The index of the entry in
   * comparisons.
   */
  readonly last: number;
  /** Term of the leader that appended it. */
  readonly term: number;
  /** `change`: the bytes are a configuration change, see `config-change.ts`. */
  readonly kind: 'records' | 'change';
  /** The content. The core never copies it and, except for a change, never reads it. */
  readonly bytes: Uint8Array;
}

/** What must survive a restart besides the entries. Term and vote are written together. */
export interface HardState {
  readonly term: number;
  /** Node that got this node's vote in the term; 0 when none did. */
  readonly vote: number;
  /** A lower bound of the commit index; it may be older than the truth. */
  readonly commit: number;
  /**
   * Term of the entry at `commit`. After a crash it tells whether the log has the entry that `commit` refers to: an entry that was to be
   * cut off must not count as committed.
   */
  readonly commitTerm: number;
}

/** Role of a node. */
export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** Role and leader as this node sees them. */
export interface RoleState {
  readonly role: Role;
  /** 0 when no leader is known. */
  readonly leader: number;
}

/** What a snapshot stands for; its content travels outside of the core. */
export interface SnapshotState {
  /** Everything up to here is in the snapshot. The last index of an entry. */
  readonly index: number;
  readonly term: number;
  /** The configuration at `index`, or a newer one. */
  readonly configuration: Configuration;
  /**
   * Index of the change that made the configuration. Changes up to here must not be applied again.
   * Default: `index`.
   */
  readonly configurationIndex?: number;
}

/** Kinds of packets between nodes. The names in brackets are those of etcd. */
export type PacketKind =
  /** Asks for a pre-vote (MsgPreVote): would this node get a vote? No state changes. */
  | 'preVote'
  | 'preVoteResponse'
  /** Asks for a vote (MsgVote). */
  | 'vote'
  | 'voteResponse'
  /** Brings entries and the commit index (MsgApp). */
  | 'append'
  | 'appendResponse'
  | 'heartbeat'
  | 'heartbeatResponse'
  /** Announces a snapshot (MsgSnap). The transport delivers it once the content has arrived. */
  | 'snapshot'
  /** Tells the receiver to stand for election at once (MsgTimeoutNow). */
  | 'timeoutNow';

/** One packet. All kinds have the same fields, so that the hot path sees one shape of object; unused fields are 0, false, null or empty. */
export interface Packet {
  readonly kind: PacketKind;
  readonly from: number;
  readonly to: number;
  /** Term of the sender; for vote requests the term it stands for. */
  readonly term: number;
  /**
   * append: index before the first entry. appendResponse: last index stored, or the index that did
   * not match. Votes: last index.
   */
  readonly index: number;
  /**
   * Term of the entry at `index`; in a rejected appendResponse the term at `hint`, in answers to
   * vote requests the term at `commit`. In a heartbeat (at `commit`) and an accepting appendResponse it is 0
   * without `checksHistory`.
   */
  readonly logTerm: number;
  readonly entries: readonly Entry[];
  /** Commit index of the sender; in a heartbeat, as far as the receiver has the entries. */
  readonly commit: number;
  /** In a heartbeat: the receiver has committed what the leader does not have. */
  readonly rejected: boolean;
  /**
   * Rejected appendResponse: the highest index at which the logs may still agree. heartbeat: ticks in which the leader may say nothing.
   * preVoteResponse: 1 if the sender has followed no leader since its start, so that its disk may be an old copy.
   */
  readonly hint: number;
  /** In vote requests: the leader has asked for this election, so voters answer even though they have a live leader. */
  readonly isTransfer: boolean;
  /** Heartbeats: number of the newest read that waits for a quorum; 0 when none does. */
  readonly read: number;
  readonly snapshot: SnapshotState | null;
}

/** Something for the disk. Writes are carried out in order; several may be under way. */
export interface Write {
  /** To be stored with the entries, or null when nothing of it changed. */
  readonly hardState: HardState | null;
  /**
   * To be installed in place of the whole log and state, before the entries are appended; or null.
   */
  readonly snapshot: SnapshotState | null;
  /** To be appended. Whatever the disk has at or above the first index is cut off before. */
  readonly entries: readonly Entry[];
  /** False: only the commit index changed, and the write may stay in the page cache. */
  readonly mustSync: boolean;
  /**
   * Packets that promise what this write holds, some to this node itself. They must not leave
   * before all writes up to this one are durable.
   */
  readonly responses: readonly Packet[];
  /** Term in which the write was handed out. */
  readonly term: number;
  /**
   * Last entry of the log when the write was handed out; 0 when all of the log was durable already.
   */
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** A read that may go on: the state of any node that has applied `index` is new enough. */
export interface ReadAllowed {
  readonly id: number;
  readonly index: number;
}

/** What is to be done now. See README.md for the order. */
export interface Ready {
  /** Null when nothing changed. */
  readonly role: RoleState | null;
  /** Null when there is nothing to store. */
  readonly write: Write | null;
  /** To be sent at once, also while writes are under way. */
  readonly packets: readonly Packet[];
  /** To be applied, in order. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadAllowed[];
}

/** Records to append as one entry; see {@link Entry}. */
export interface Batch {
  readonly first: number;
  readonly last: number;
  readonly bytes: Uint8Array;
}

/**
 * Why a proposal was not taken. Nothing was appended; the caller may try again, here or at the
 * leader.
 */
export interface Refusal {
  readonly kind: 'notLeader' | 'transferring' | 'notReady' | 'full' | 'outOfOrder' | 'changePending' | 'invalidChange';
  readonly reason: string;
}

/** Where the core reads entries that it no longer holds in memory. */
export interface EntryStorage {
  /**
   * Entries from the one that covers `from` up to the one that covers `to`, at least one, and no
   * more once `bytesMax` is reached. Null when they are not at hand yet: the core asks again later.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] | null;
  /** The newest snapshot that can be sent, or null when there is none for now. */
  snapshot(): SnapshotState | null;
}

/** A term and where it begins in the log. */
export interface TermStart {
  readonly index: number;
  readonly term: number;
}

/** What a restart found on disk. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The configuration at `applied`. */
  readonly configuration: Configuration;
  /** Everything up to here is in the caller's state. At least `compacted`. */
  readonly applied: number;
  /** Last index that is no longer in the log; 0 if nothing was compacted. */
  readonly compacted: number;
  /** Last index in the log; `compacted` when it is empty. */
  readonly lastIndex: number;
  /**
   * The terms of `compacted` and of all that follows, in order. Empty for an empty log without a
   * snapshot.
   */
  readonly terms: readonly TermStart[];
}

/** Settings of one node. */
export interface RaftOptions {
  /** 1 or more. */
  readonly id: number;
  /** Ticks without a leader before an election, at least; up to twice as many are drawn. */
  readonly electionTicks: number;
  /** Ticks between heartbeats; fewer than `electionTicks`. */
  readonly heartbeatTicks: number;
  /**
   * Ticks added to each election time-out. The node that shall lead has 0, the others more. Needs
   * pre-votes. Default 0.
   */
  readonly priorityPenaltyTicks?: number;
  /** Draws a whole number from 0 to `below` - 1. */
  readonly random: (below: number) => number;
  readonly storage: EntryStorage;
  /** Most bytes of entries in one packet, at least one entry. Default 1 MiB. */
  readonly packetBytesMax?: number;
  /** Most append packets under way to one follower. Default 256. */
  readonly inflightPacketsMax?: number;
  /** Most bytes under way to one follower. Default 16 MiB. */
  readonly inflightBytesMax?: number;
  /**
   * Most bytes that are appended and not applied on the leader; more is refused. Default 64 MiB.
   */
  readonly unappliedBytesMax?: number;
  /** Most bytes handed out to be applied at a time. Default 16 MiB. */
  readonly applyingBytesMax?: number;
  /** Bytes of stored entries that stay in memory for followers. Default 8 MiB. */
  readonly recentBytesMax?: number;
  /**
   * Hands out committed entries that this node has not stored yet: for callers that store before
   * they apply. Default false.
   */
  readonly appliesBeforeStored?: boolean;
  /**
   * Each commit leaves with a packet of its own. Otherwise followers learn of it with the next entries, or
   * at the next tick: half as many packets while entries keep coming. Default true, as in etcd.
   */
  readonly tellsCommitsAtOnce?: boolean;
  /** Looks for nodes whose disk has gone back in time; see `history.ts`. Default false, as in etcd. */
  readonly checksHistory?: boolean;
  /** Asks for pre-votes first (Raft thesis 9.6). Default true; off in tests only. */
  readonly preVote?: boolean;
  /**
   * The leader steps down without a quorum, and voters that hear a leader ignore candidates.
   * Default true; off in tests only.
   */
  readonly checkQuorum?: boolean;
  /**
   * A leader that is no longer a voter steps down when that is applied. Default true; off in tests
   * only.
   */
  readonly stepsDownOnRemoval?: boolean;
}
