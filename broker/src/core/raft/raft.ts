/**
 * Raft as a step function: events in, effects out. No clock, no disk, no network; time comes as
 * ticks, randomness as an argument. The semantics are those of etcd's raft with asynchronous
 * storage writes. README.md says in which order effects are carried out.
 */
import { decodeConfigChange } from './config-change.ts';
import { type ConfigChange, type Configuration, changeConfiguration } from './configuration.ts';
import { campaign, isInLease, receiveVote, receiveVoteRequest, tickAsFollower, voteResponse } from './election.ts';
import { follow, receiveAppend, receiveHeartbeat, receiveSnapshot } from './following.ts';
import { RaftNode } from './node.ts';
import * as replication from './replication.ts';
import type { Batch, Entry, HardState, Packet, RaftOptions, Ready, Refusal, RestoredState, RoleState, Write } from './types.ts';

/**
 * One member of a replicated log. Every method returns at once; what is to be done is in the next
 * {@link ready}.
 */
export class Raft {
  /** The internal state, exposed for status pages, metrics and tests. */
  readonly node: RaftNode;
  #role: RoleState;
  #hardState: HardState;

  constructor(options: RaftOptions, restored: RestoredState) {
    const { id, electionTicks, heartbeatTicks } = options;
    if (!(id > 0)) throw new Error(`Expected an id of 1 or more, but it is ${id}`);
    if (!(heartbeatTicks > 0 && electionTicks > heartbeatTicks)) {
      throw new Error(`Expected 0 < heartbeatTicks < electionTicks, but they are ${heartbeatTicks} and ${electionTicks}`);
    }
    this.node = new RaftNode(options, restored);
    this.#role = this.#currentRole();
    this.#hardState = this.#currentHardState();
  }

  /** A span of time has passed; all nodes use about the same. */
  tick(): void {
    if (this.node.mismatch !== '') return;
    if (this.node.role === 'leader') replication.tickAsLeader(this.node);
    else tickAsFollower(this.node);
  }

  /**
   * A packet has arrived. Packets may be lost, doubled and reordered. False: the sender is no
   * member, and the packet is ignored.
   */
  step(packet: Packet): boolean {
    const { kind, from } = packet;
    const isResponse = kind.endsWith('Response');
    if (isResponse && this.node.progressOf(from) === undefined) return false;
    this.#step(packet);
    return true;
  }

  /** Appends records, each batch as one entry. Refused unless this node leads. */
  propose(batches: readonly Batch[]): Refusal | null {
    return replication.propose(this.node, batches);
  }

  /** Appends a change of the configuration. Refused while another one is under way. */
  proposeChange(change: ConfigChange): Refusal | null {
    return replication.proposeChange(this.node, change);
  }

  /**
   * Puts a committed change in force; called while its entry is applied. Returns the configuration,
   * to be kept with the state.
   */
  applyChange(entry: Entry): Configuration {
    const { compacted } = this.node.log;
    if (entry.last <= compacted) {
      throw new Error(`Expected a change behind the snapshot of ${compacted}, but it is at ${entry.last}`);
    }
    const changed = changeConfiguration(this.node.configuration, decodeConfigChange(entry.bytes));
    if (typeof changed === 'string') throw new Error(`Expected a change that fits the configuration, but: ${changed}`);
    return replication.switchConfiguration(this.node, changed);
  }

  /**
   * Stands for election now: a group of one need not wait, and a leader may be known to be dead.
   */
  campaign(): void {
    campaign(this.node, 'timeout');
  }

  /**
   * On a leader: hands leadership to a voter. Proposals are refused until it is done or an election
   * time-out has passed.
   */
  transferLeadership(target: number): void {
    if (this.node.role === 'leader') replication.transferLeadership(this.node, target);
  }

  /**
   * On a leader that begins long work: tells the followers to tolerate missing heartbeats for so many ticks. Its next packet ends that
   * allowance.
   */
  announceSilence(ticks: number): void {
    if (this.node.role === 'leader') replication.broadcastHeartbeat(this.node, ticks);
  }

  /**
   * On a follower: the leader is known to be dead, so its lease ends. This node then votes for
   * another one at once.
   */
  forgetLeader(): void {
    const { node } = this;
    if (node.role !== 'follower') return;
    node.leader = 0;
    node.electionElapsed = Math.max(0, node.electionElapsed);
  }

  /**
   * Asks until which index state must be applied to answer a read. The answer is in {@link
   * Ready.reads}, or never comes if this node stops leading.
   */
  read(id: number): Refusal | null {
    const { node } = this;
    if (node.role !== 'leader')
      return { kind: 'notLeader', reason: `Expected the leader, but node ${node.id} is not; it knows ${node.leader || 'none'}` };
    if (node.log.termAt(node.log.committed) !== node.term || node.reads.isFull) {
      return {
        kind: 'notReady',
        reason: 'Expected a leader that has committed an entry of its term and has room for a read, but it has not',
      };
    }
    node.reads.add({ id, index: node.log.committed });
    node.reads.acknowledge(node.id, node.reads.newest);
    node.allowedReads.push(...node.reads.takeConfirmed(node.configuration));
    if (node.reads.newest > 0) replication.broadcastHeartbeat(node);
    return null;
  }

  /** The connection to a member broke. */
  reportUnreachable(id: number): void {
    replication.reportUnreachable(this.node, id);
  }

  /** A snapshot that was sent has been taken by the member, or its transport failed. */
  reportSnapshot(id: number, isInstalled: boolean): void {
    replication.reportSnapshot(this.node, id, isInstalled);
  }

  /** Whether {@link ready} would bring something. */
  get hasReady(): boolean {
    const { node } = this;
    if (node.packets.length > 0 || node.responses.length > 0 || node.log.hasWork || node.allowedReads.length > 0) return true;
    return this.#isRoleNew || this.#isHardStateNew;
  }

  /** What is to be done now. Each thing is handed out once. */
  ready(): Ready {
    const { node } = this;
    const role = this.#isRoleNew ? this.#currentRole() : null;
    if (role) this.#role = role;
    const write = this.#takeWrite();
    const { packets, allowedReads: reads } = node;
    node.packets = [];
    node.allowedReads = [];
    return { role, write, packets, committed: node.log.takeCommitted(node.sharedIndex), reads };
  }

  /**
   * A write and all before it are durable. Its responses to other nodes may leave now; those to
   * this node are taken here.
   */
  stored(write: Write): void {
    const { node } = this;
    for (const response of write.responses) if (response.to === node.id) this.#step(response);
    // A later term may have put other entries in their place, which are not durable.
    if (write.lastIndex > 0 && write.term === node.term) node.log.storedTo(write.lastIndex, write.lastTerm);
    if (write.snapshot === null) return;
    node.log.installed(write.snapshot.index);
    this.applied(write.snapshot.index);
  }

  /** All entries up to here are applied. */
  applied(index: number): void {
    const { node } = this;
    node.unappliedBytes = Math.max(0, node.unappliedBytes - node.log.appliedTo(index));
    replication.leaveJointIfDue(node);
  }

  /**
   * The caller has deleted the log up to here: the last index of an entry that is applied and
   * durable.
   */
  compacted(index: number): void {
    this.node.log.compactTo(index);
  }

  #step(packet: Packet): void {
    const { node } = this;
    if (node.mismatch !== '') return;
    if (packet.term > node.term && !this.#takeNewerTerm(packet)) return;
    if (packet.term < node.term) return this.#answerOlderTerm(packet);
    switch (packet.kind) {
      case 'preVote':
      case 'vote':
        return receiveVoteRequest(node, packet.kind, packet);
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        return this.#receiveFromLeader(packet);
      case 'timeoutNow':
        return node.role === 'follower' ? campaign(node, 'transfer') : undefined;
      case 'preVoteResponse':
      case 'voteResponse':
        return receiveVote(node, packet);
      case 'appendResponse':
      case 'heartbeatResponse':
        return node.role === 'leader' ? replication.receiveAsLeader(node, packet) : undefined;
    }
  }

  /** False when the packet is ignored. */
  #takeNewerTerm(packet: Packet): boolean {
    const { node } = this;
    const { kind, term, from } = packet;
    const asksForVote = kind === 'vote' || kind === 'preVote';
    if (asksForVote && !packet.isTransfer && isInLease(node)) return false;
    // Pre-votes speak of a term that nobody is in yet.
    if (kind === 'preVote' || (kind === 'preVoteResponse' && !packet.rejected)) return true;
    const isFromLeader = kind === 'append' || kind === 'heartbeat' || kind === 'snapshot';
    node.becomeFollower(term, isFromLeader ? from : 0);
    return true;
  }

  #answerOlderTerm({ kind, from }: Packet): void {
    const { node } = this;
    const { preVote, checkQuorum } = node.settings;
    if ((kind === 'append' || kind === 'heartbeat') && (preVote || checkQuorum)) {
      // This node was cut off and has a higher term. Its vote requests are ignored while the others have a leader, so it could never
      // rejoin. The response tells the leader of the higher term, which forces a new election.
      node.responses.push(node.packet('appendResponse', from));
    } else if (kind === 'preVote') {
      const response = voteResponse(node, 'preVote', from);
      response.rejected = true;
      node.responses.push(response);
    }
  }

  #receiveFromLeader(packet: Packet): void {
    const { node } = this;
    if (node.role === 'leader') return;
    follow(node, packet.from);
    if (packet.kind === 'append') receiveAppend(node, packet);
    else if (packet.kind === 'heartbeat') receiveHeartbeat(node, packet);
    else if (packet.snapshot !== null) receiveSnapshot(node, packet.from, packet.snapshot);
  }

  #takeWrite(): Write | null {
    const { node } = this;
    const { log, responses } = node;
    const before = this.#hardState;
    const hardState = this.#isHardStateNew ? this.#currentHardState() : null;
    const entries = log.takeUnstored();
    const snapshot = log.takeSnapshot();
    if (hardState === null && entries.length === 0 && snapshot === null && responses.length === 0) return null;
    if (hardState) this.#hardState = hardState;
    node.responses = [];
    return {
      hardState,
      snapshot,
      entries,
      mustSync: entries.length > 0 || before.term !== node.term || before.vote !== node.vote,
      responses,
      term: node.term,
      lastIndex: log.hasUnstored ? log.lastIndex : 0,
      lastTerm: log.hasUnstored ? log.lastTerm : 0,
    };
  }

  get #isRoleNew(): boolean {
    return this.#role.role !== this.node.role || this.#role.leader !== this.node.leader;
  }

  get #isHardStateNew(): boolean {
    const { term, vote, commit } = this.#hardState;
    return term !== this.node.term || vote !== this.node.vote || commit !== this.node.log.committed;
  }

  #currentRole(): RoleState {
    return { role: this.node.role, leader: this.node.leader };
  }

  #currentHardState(): HardState {
    const { term, vote, log } = this.node;
    return { term, vote, commit: log.committed, commitTerm: log.termAt(log.committed) };
  }
}
