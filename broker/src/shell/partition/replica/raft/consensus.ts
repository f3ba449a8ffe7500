/**
 * Connects the pure Raft implementation in `core/raft` to the world, for one replica. It feeds Raft with ticks and packets, and after each
 * input carries out what Raft asks for (`#pump`): sending packets, writing entries to the log, and applying committed ones.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import type { ConfigChange } from '../../../../core/raft/configuration.ts';
import { membersOf } from '../../../../core/raft/configuration.ts';
import { Raft } from '../../../../core/raft/raft.ts';
import type { Entry, EntryStorage, Packet, Refusal, SnapshotState, Write } from '../../../../core/raft/types.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { PackedEntries } from '../../log/batch.ts';
import type { Log } from '../../log/log.ts';
import { diskFailure } from '../../log/problem.ts';
import type { LogReader } from '../../log/reader.ts';
import type { Replication, ReplicationProblem } from '../leader/replication.ts';
import type { OpenPartitionProblem, ReplicaOptions } from '../open-options.ts';
import type { ReplicaParts } from '../state/log-and-state.ts';
import { LeaderHandOver } from './leader-hand-over.ts';
import { entryOf } from './raft-entries.ts';
import { MEMBERS_MAX, type Members, type RaftFile } from './raft-file.ts';
import { RaftWriter } from './raft-writer.ts';

/** Time between two ticks, in milliseconds. */
const TICK_MS = 50;
/** A leader sends a heartbeat every 100 ms. */
const HEARTBEAT_TICKS = 2;
/** Without a leader, the first election begins after 500 to 1,000 ms. */
const ELECTION_TICKS = 10;
/** The replicas have a preferred order for leading. Each one waits so many more ticks for each replica that is ahead of it. */
const PRIORITY_PENALTY_TICKS = 3;
/**
 * How long the others wait for a leader that has long work ahead: 10 s. The largest models take 2 s. Without the
 * limit, a broker that is cut off in this moment would keep its role.
 */
const SILENT_TICKS = 200;
/** Bytes that a frame of the log adds to its batch, rounded up. */
const FRAME_MARGIN_BYTES = 128;

/** Bytes of the newest entries that stay in memory for followers. */
const RECENT_BYTES = 8 * 1024 * 1024;

/** What Raft replicates for: the replica (Raft thesis 3.1, the state machine). */
export interface ConsensusListener {
  /** Called after each tick. A group of one has none. */
  ticked(): void;
  /** A snapshot is offered to another replica, which will ask for its chunks. */
  snapshotOffered(replica: number, index: number): void;
  /** Role, term or leader have changed. */
  roleChanged(): void;
  /** Applies committed entries, in order. Call {@link Consensus.applied} afterwards. */
  apply(entries: readonly Entry[]): void;
  /** Returns the newest snapshot that can be sent; null when there is none. */
  snapshotToSend(): SnapshotState | null;
  /** Puts a received snapshot in the place of log and state. */
  install(snapshot: SnapshotState): Promise<Log | OpenPartitionProblem>;
  /** Called when entries or a snapshot begin to wait for disk space, and when they have been stored. */
  waitsForSpace(isWaiting: boolean): void;
  /** The replica's data does not fit its group: it is an old copy, or from before a restore. Called after {@link failed}. */
  outdated(reason: string): void;
  /** The disk has failed. The replica says nothing more until a restart. */
  failed(reason: string): void;
}

/** A caller that waits for the commit of everything up to an index. */
interface WaitingCommit {
  readonly index: number;
  readonly resolve: (problem: ReplicationProblem | undefined) => void;
}

/** The consensus of one replica. It runs until {@link close}. */
export class Consensus implements Replication {
  readonly handOver: LeaderHandOver;
  readonly #listener: ConsensusListener;
  readonly #timers: Timers;
  readonly #group: ReplicaOptions;
  readonly #file: RaftFile;
  readonly #raft: Raft;
  readonly #id: number;
  readonly #writer: RaftWriter;
  /** Stored entries stay in memory for followers. Without any, that would only cost memory. */
  readonly #keepsEntries: boolean;
  #reader: LogReader | undefined;
  #isPumping = false;
  #unstoredChanges = 0;
  #commits: WaitingCommit[] = [];
  /** Callers that wait for a majority to confirm the lead, in the order of their reads. */
  readonly #confirmations: WaitingCommit['resolve'][] = [];
  /** Committed and durable here, so it was handed out to be applied. */
  #committedPosition: number;
  /** Listeners of commits, and whether each wants events to be committed without delay. */
  readonly #readers = new Map<() => void, boolean>();
  #cancelTick: Cancel | undefined;
  #state: 'open' | 'failed' | 'closed' = 'open';
  #failure: ReplicationProblem | undefined;

  constructor(platform: Platform, { group, file, data }: ReplicaParts, listener: ConsensusListener) {
    const { log, terms, store } = data;
    const priority = Math.max(0, group.firstMembers.indexOf(file.record.id));
    this.#listener = listener;
    this.#timers = platform.timers;
    this.#group = group;
    this.#file = file;
    this.#writer = new RaftWriter(log, {
      file,
      timers: platform.timers,
      install: (snapshot) => this.#install(snapshot),
      stored: (write) => this.#stored(write),
      groupStored: () => this.#pump(),
      waitsForSpace: (isWaiting) => listener.waitsForSpace(isWaiting),
      failed: (problem) => this.#fail(problem),
    });
    const compacted = log.firstPosition - 1;
    const applied = Math.max(compacted, this.#batchEndUpTo(store.committedPosition));
    this.#committedPosition = applied;
    const storage: EntryStorage = {
      entries: (from, to, bytesMax) => this.#read(from, to, bytesMax),
      snapshot: () => listener.snapshotToSend(),
    };
    const { members, id } = file.record;
    this.#id = id;
    this.#keepsEntries = membersOf(members.configuration).length !== 1;
    // Logs of earlier versions have no file for the term.
    const hardState = { ...file.record.hardState, term: Math.max(file.record.hardState.term, log.lastTerm) };
    this.#raft = new Raft(
      {
        id,
        electionTicks: Math.round(ELECTION_TICKS * (group.timeoutFactor ?? 1)),
        heartbeatTicks: HEARTBEAT_TICKS,
        priorityPenaltyTicks: priority * PRIORITY_PENALTY_TICKS,
        random: (below) => platform.random.integer(below),
        storage,
        // No limit is needed: the leader's loop limits each batch, and waits for its commit.
        unappliedBytesMax: Number.POSITIVE_INFINITY,
        tellsCommitsAtOnce: false,
        checksHistory: true,
        recentBytesMax: this.#keepsEntries ? RECENT_BYTES : 0,
      },
      { hardState, configuration: members.configuration, applied, compacted, lastIndex: log.lastPosition, terms },
    );
    this.handOver = new LeaderHandOver(this.#raft, id, group, priority);
  }

  /** Begins to take part. A replica without others leads at once. */
  start(): void {
    if (this.isAlone) this.#raft.campaign();
    this.#setTick();
    this.#pump();
    this.#writer.sync();
  }

  get isLeader(): boolean {
    return this.#raft.node.role === 'leader';
  }

  get role(): 'leader' | 'follower' | 'learner' {
    if (this.isLeader) return 'leader';
    return this.#raft.node.progressOf(this.#id)?.isLearner === false ? 'follower' : 'learner';
  }

  get term(): number {
    return this.#raft.node.term;
  }

  /** Number of the replica that leads; 0 when none is known. */
  get leader(): number {
    return this.#raft.node.leader;
  }

  /** Everything up to here is committed, and durable on this broker. */
  get committedPosition(): number {
    return this.#committedPosition;
  }

  /**
   * Whether this replica leads, and its state has all that earlier leaders have committed (Raft
   * thesis 6.4). Only then it may process commands.
   */
  get mayProcess(): boolean {
    const { role, term, log, transferTarget } = this.#raft.node;
    // During a transfer Raft refuses entries. That would end the loop for good, also if the transfer fails.
    return role === 'leader' && transferTarget === 0 && log.applied === log.lastIndex && log.termAt(log.applied) === term;
  }

  get batchBytes(): number {
    return this.#writer.log.segmentFrameBytes - FRAME_MARGIN_BYTES;
  }

  announceSilence(): void {
    this.#raft.announceSilence(SILENT_TICKS);
    this.#group.announceSilence?.(SILENT_TICKS * TICK_MS);
    this.#pump();
  }

  append(batch: PackedEntries): ReplicationProblem | undefined {
    const problem = this.#failure ?? this.#writer.log.reserve(batch.body.length);
    if (problem !== undefined) return problem;
    const { firstPosition: first, count, body } = batch;
    const bytes = this.#needsEntryLater ? body.slice() : body;
    const refusal = this.#raft.propose([{ first, last: first + count - 1, bytes }]);
    if (refusal !== null) return refusalProblem(refusal);
    this.#pump();
    return undefined;
  }

  commit(): Promise<ReplicationProblem | undefined> {
    const index = this.#raft.node.log.lastIndex;
    if (this.#failure !== undefined) return Promise.resolve(this.#failure);
    if (!this.isLeader) return Promise.resolve(deposed);
    if (index <= this.#committedPosition) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#commits.push({ index, resolve });
      this.#writer.sync();
    });
  }

  confirmLead(): Promise<ReplicationProblem | undefined> {
    if (this.#state !== 'open') return Promise.resolve(this.#failure ?? deposed);
    const refusal = this.#raft.read(0);
    if (refusal !== null) return Promise.resolve(refusalProblem(refusal));
    return new Promise((resolve) => {
      this.#confirmations.push(resolve);
      this.#pump();
    });
  }

  /** A packet of another replica has arrived. */
  receive(packet: Packet): void {
    if (this.#state !== 'open' || packet.to !== this.#id) return;
    this.#raft.step(packet);
    const { mismatch } = this.#raft.node;
    if (mismatch !== '') {
      this.#fail({ kind: 'corrupt', problem: `the data of this replica does not fit its partition: ${mismatch}` });
      return this.#listener.outdated(mismatch);
    }
    this.#pump();
    this.#writer.sync();
  }

  /** Everything up to here is in the state. */
  applied(index: number): void {
    this.#raft.applied(index);
    const leadsAlone = !this.isLeader && this.isAlone;
    // A replica does not stand for election before it has applied the committed changes of the members. One
    // that is alone has no ticks that would try again.
    if (leadsAlone) this.#raft.campaign();
    this.#pump();
    if (leadsAlone) this.#writer.sync();
  }

  /** Puts a committed change of the members in force, and remembers it. */
  applyChange(entry: Entry): void {
    const file = this.#file;
    if (entry.last <= file.record.members.index) return;
    const configuration = this.#raft.applyChange(entry);
    this.#unstoredChanges++;
    void file.store({ members: { index: entry.last, configuration } }).then(
      () => this.#unstoredChanges--,
      (error: unknown) => this.#fail(diskFailure('store the members', error)),
    );
    this.#setTick();
    this.#listener.roleChanged();
  }

  /**
   * Whether the members are durable as of the newest change. Before that, no state after the change
   * may be stored, because a restart would not see the change again.
   */
  get areMembersStored(): boolean {
    return this.#unstoredChanges === 0;
  }

  /** Proposes a change of the members. Its entry takes the next position. */
  proposeChange(change: ConfigChange): Refusal | null {
    if (change.members.some(({ kind }) => kind === 'addLearner') && this.handOver.others.length + 1 >= MEMBERS_MAX)
      return { kind: 'invalidChange', reason: `the partition has ${MEMBERS_MAX} replicas already, and no more are possible` };
    const refusal = this.#raft.proposeChange(change);
    this.#pump();
    return refusal;
  }

  /** Hands leadership to another replica. Until it has taken over, batches are refused. */
  transferTo(id: number): void {
    this.#raft.transferLeadership(id);
    this.#pump();
  }

  /** The process of another replica has ended. If it led, an election begins without the usual time-out. */
  replicaEnded(id: number): void {
    if (this.#state !== 'open') return;
    this.handOver.replicaEnded(id);
    this.#pump();
  }

  /** Raft's metadata (index, term, members) for a snapshot of the state at a position; null if the log no longer has that term. */
  snapshotAt(statePosition: number): SnapshotState | null {
    const index = this.#batchEndUpTo(statePosition);
    const { configuration, index: configurationIndex } = this.#file.record.members;
    const term = this.#raft.node.log.termAt(index);
    return term < 0 ? null : { index, term, configuration, configurationIndex };
  }

  /** The transfer of a snapshot has ended, or was given up. */
  snapshotEnded(replica: number): void {
    if (this.#state !== 'open') return;
    this.#raft.reportSnapshot(replica, false);
    this.#pump();
  }

  /** The log was deleted up to its first position. */
  logDeleted(): void {
    this.#raft.compacted(this.#writer.log.firstPosition - 1);
  }

  /**
   * Calls the listener whenever more is committed, and returns its removal. Unless it `acceptsDelay`, the leader commits events without
   * delay.
   */
  onCommit(listener: () => void, acceptsDelay: boolean): () => void {
    this.#readers.set(listener, !acceptsDelay);
    return () => this.#readers.delete(listener);
  }

  get isAwaited(): boolean {
    for (const isUrgent of this.#readers.values()) if (isUrgent) return true;
    return false;
  }

  /** The members of the group, and the index of the change that made them so. */
  get members(): Members {
    return this.#file.record.members;
  }

  /** Stops. Resolves when nothing is written any more. */
  async close(): Promise<void> {
    this.#state = 'closed';
    this.#writer.stop();
    this.#cancelTick?.();
    this.#settleCommits(deposed);
    this.#reader?.close();
    const { term, vote, log } = this.#raft.node;
    const commit = this.#committedPosition;
    const file = this.#file;
    // Term and vote are stored already, and the commit index is learned again from the others.
    if (this.#failure === undefined)
      await file.store({ hardState: { term, vote, commit, commitTerm: log.termAt(commit) } }).catch(() => undefined);
    file.close();
  }

  /** Whether a snapshot that was accepted is not in place yet. */
  get isInstalling(): boolean {
    return this.#raft.node.log.snapshot !== null;
  }

  /** Whether the group has no other replica. */
  get isAlone(): boolean {
    const { members } = this.#raft.node;
    return members.length === 1 && members[0]?.id === this.#id;
  }

  /**
   * Whether the next entry's bytes must be copied, because they are read after {@link append}, when the leader's loop reuses their memory.
   * Without followers they go into the log at once, and Raft forgets them before a change of the members is in force.
   */
  get #needsEntryLater(): boolean {
    return this.#keepsEntries || this.#raft.node.members.length > 1 || this.#writer.isHeldUp;
  }

  /** A group of one needs no heartbeats, so it costs nothing while nobody uses it. */
  #setTick(): void {
    if (this.#cancelTick !== undefined || this.isAlone) return;
    this.#cancelTick = this.#timers.schedule(TICK_MS, () => {
      this.#cancelTick = undefined;
      if (this.#state !== 'open') return;
      this.#tick();
      this.#setTick();
    });
  }

  #tick(): void {
    this.#raft.tick();
    this.handOver.tick();
    this.#pump();
    this.#writer.sync();
    this.#listener.ticked();
  }

  #send(packet: Packet): void {
    if (packet.snapshot !== null) this.#listener.snapshotOffered(packet.to, packet.snapshot.index);
    this.#group.send(packet.to, packet);
  }

  /** Carries out what Raft asks for. */
  #pump(): void {
    if (this.#isPumping || this.#state !== 'open') return;
    this.#isPumping = true;
    while (this.#raft.hasReady) {
      const { role, write, packets, committed, reads } = this.#raft.ready();
      if (role !== null) {
        if (role.role !== 'leader') this.#settleCommits(deposed);
        this.#listener.roleChanged();
      }
      if (reads.length > 0) for (const resolve of this.#confirmations.splice(0, reads.length)) resolve(undefined);
      for (const packet of packets) this.#send(packet);
      if (write !== null) this.#writer.add(write);
      const last = committed.at(-1)?.last;
      if (last === undefined) continue;
      this.#committedPosition = last;
      this.#listener.apply(committed);
      this.#commitsReached();
    }
    this.#isPumping = false;
  }

  #commitsReached(): void {
    while ((this.#commits[0]?.index ?? Number.POSITIVE_INFINITY) <= this.#committedPosition) this.#commits.shift()?.resolve(undefined);
    if (this.#readers.size > 0) for (const listener of [...this.#readers.keys()]) listener();
  }

  #settleCommits(problem: ReplicationProblem): void {
    for (const { resolve } of this.#commits.splice(0)) resolve(problem);
    for (const resolve of this.#confirmations.splice(0)) resolve(problem);
  }

  async #install(snapshot: SnapshotState): Promise<Log | OpenPartitionProblem> {
    this.#reader?.close();
    this.#reader = undefined;
    const log = await this.#listener.install(snapshot);
    if (!isProblem(log)) this.#committedPosition = snapshot.index;
    return log;
  }

  #stored(write: Write): void {
    this.#raft.stored(write);
    for (const response of write.responses) if (response.to !== this.#id) this.#send(response);
  }

  #fail(problem: ReplicationProblem): void {
    if (this.#state !== 'open') return;
    this.#state = 'failed';
    this.#writer.stop();
    this.#failure = problem;
    this.#cancelTick?.();
    this.#settleCommits(problem);
    this.#listener.failed(problem.problem);
  }

  /** Reads entries that Raft no longer holds in memory. */
  #read(from: number, to: number, bytesMax: number): readonly Entry[] | null {
    if (this.#reader?.nextPosition !== from) {
      this.#reader?.close();
      this.#reader = this.#writer.log.readFrom(from);
    }
    const read = this.#reader.next(bytesMax);
    if (read === undefined) return null;
    if (isProblem(read)) {
      // Until the deletion has ended, Raft does not know that these entries are gone.
      if (read.kind !== 'refused') this.#fail(read);
      return null;
    }
    return read.batches.map(entryOf).filter(({ first }) => first <= to);
  }

  /** The last position of a batch that is not above `position`. */
  #batchEndUpTo(position: number): number {
    if (position < this.#writer.log.firstPosition) return this.#writer.log.firstPosition - 1;
    if (position >= this.#writer.log.lastPosition) return this.#writer.log.lastPosition;
    const reader = this.#writer.log.readFrom(position);
    const read = reader.next(1);
    reader.close();
    const batch = read === undefined || isProblem(read) ? undefined : read.batches[0];
    if (batch === undefined) return this.#writer.log.firstPosition - 1;
    return batch.lastPosition === position ? position : batch.firstPosition - 1;
  }
}

const deposed: ReplicationProblem = { kind: 'deposed', problem: 'another broker leads the partition' };

function refusalProblem({ kind, reason }: Refusal): ReplicationProblem {
  return kind === 'outOfOrder' ? { kind: 'refused', problem: reason } : { kind: 'deposed', problem: reason };
}
